import Base
import EventLoop
import KubeClient
import Linux
import MonitoringCore

/// Scrapes each target on its schedule. A target has at most one scrape in progress.
final class ScrapePool {
  let fetcher: MetricsFetcher
  /// Called when a target or a namespace starts to exceed a series limit.
  var onProblem: (DiscoveryProblem) -> Void = { _ in }
  private var running: [ScrapeTarget.Identity: ScrapeLoop] = [:]
  private let metrics: ScrapeMetrics
  private let storage: SeriesStoreRunner
  private let loop: EventLoop
  private let logger: Logger

  private final class ScrapeLoop {
    var scraper: Scraper
    let schedule: ScrapeSchedule
    var timer: LoopTimer?
    var connection: TargetConnection?
    var isStopped = false

    init(_ target: ScrapeTarget) {
      scraper = Scraper(target)
      schedule = ScrapeSchedule(target)
    }
  }

  init(
    storage: SeriesStoreRunner, registry: MetricsRegistry, client: APIClient?, loop: EventLoop,
    logger: Logger
  ) throws(Errno) {
    fetcher = try MetricsFetcher(client: client, loop: loop)
    metrics = ScrapeMetrics(registry)
    self.storage = storage
    self.loop = loop
    self.logger = logger
  }

  var scrapers: [Scraper] { running.values.map(\.scraper) }
  private var now: Int64 { Machine.wallTime().milliseconds }

  /// Replaces the targets. If two have the same source and labels, the first is used.
  func setTargets(_ targets: [ScrapeTarget]) {
    let desired = Dictionary(targets.map { ($0.identity, $0) }) { first, _ in first }
    for (identity, old) in running where desired[identity] != old.scraper.target {
      stop(old)
      storage.withWriter { old.scraper.markAllStale(at: now, into: &$0) }
      running[identity] = nil
    }
    for (identity, target) in desired where running[identity] == nil {
      let new = ScrapeLoop(target)
      running[identity] = new
      scheduleScrape(new, at: new.schedule.firstScrapeTime(after: now))
    }
    metrics.targets.set(running.count)
    fetcher.removeTLSContexts(except: Set(targets.map(\.settings.tls)))
  }

  /// Stops all scrapes. No series is marked as stale, so that graphs have no gap after a quick
  /// restart.
  func stop() {
    for target in running.values { stop(target) }
  }

  private func stop(_ target: ScrapeLoop) {
    target.isStopped = true
    target.connection?.close()
    if let timer = target.timer { loop.cancel(timer) }
  }

  private func scheduleScrape(_ target: ScrapeLoop, at planned: Int64) {
    target.timer = loop.schedule(after: .milliseconds(max(0, planned - now))) { [self] in
      let (time, start) = (target.schedule.sampleTime(planned: planned, now: now), Machine.now())
      fetcher.fetch(target.scraper.target, over: &target.connection) { [self] outcome in
        guard !target.isStopped else { return }
        store(outcome, of: target, at: time, took: Machine.now() - start)
        scheduleScrape(target, at: target.schedule.nextScrapeTime(after: time, now: now))
      }
    }
  }

  private func store(
    _ outcome: MetricsFetcher.Outcome, of target: ScrapeLoop, at time: Int64, took: Duration
  ) {
    let last = target.scraper.lastScrape
    let report = storage.withWriter {
      target.scraper.storeScrapeResult(outcome, at: time, took: took, into: &$0)
    }
    metrics.record(report)
    let source = target.scraper.target.source
    switch (last?.failure, report.failure) {
    case (nil, let failure?): logger.warn("target is down", ["target": source, "reason": failure])
    case (_?, nil): logger.info("target is up", ["target": source])
    default: break
    }
    if let failure = report.failure, failure != last?.failure,
      let problem = target.scraper.target.seriesLimitProblem(for: failure)
    {
      onProblem(problem)
    }
    for namespace in report.fullNamespaces.subtracting(last?.fullNamespaces ?? []).sorted() {
      onProblem(.tooManySeries(in: namespace))
    }
    if report.rejectedCount > 0, last?.rejectedCount ?? 0 == 0 {
      logger.warn(
        "dropped samples with duplicate or out-of-range timestamps",
        ["target": source, "count": report.rejectedCount])
    }
  }
}
