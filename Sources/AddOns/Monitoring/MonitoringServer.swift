import Base
public import EventLoop
public import KubeClient
public import Linux
import MonitoringCore
import PromQL

/// Scrapes targets, stores their samples, and serves the Prometheus API. It runs on one event loop,
/// and offloads queries, discovery and disk I/O to other threads.
///
///     ClusterWatch --targets--> ScrapePool --samples--> SeriesStoreRunner --> PrometheusAPIServer
///                                                       '--snapshots, samples-- RulerRunner
public final class MonitoringServer {
  private let storage: SeriesStoreRunner
  private let pool: ScrapePool
  private let port: PrometheusAPIServer
  private var cluster: ClusterWatch?
  private var ruler: RulerRunner?

  /// The time within which every target is discovered and scraped once after a start.
  private static let firstScrapesDuration = Duration.seconds(15)

  /// Starts immediately. Without a client, only the static targets are scraped.
  public init(_ settings: MonitorSettings, client: APIClient?, loop: EventLoop, logger: Logger)
    throws
  {
    let registry = MetricsRegistry()
    registry.addProcessMetrics()
    registry.gauge(
      "prometheus_build_info", help: "The version of Keelson that runs the monitor.",
      labels: ["version": "keelson-" + ProductVersion.text]
    ).set(1)
    storage = try SeriesStoreRunner(settings, registry: registry, loop: loop, logger: logger)
    pool = try ScrapePool(
      storage: storage, registry: registry, client: client, loop: loop, logger: logger)
    port = try PrometheusAPIServer(
      settings, storage: storage, registry: registry, loop: loop, logger: logger)
    let externalURL = settings.externalURL ?? port.localURL
    registerTargetHandlers()
    registerStatusHandlers(settings, externalURL: externalURL)

    let own = builtInTarget(job: "prometheus", every: settings.interval) { completion in
      completion(.success(ScrapeResponse(Bytes(registry.render()))))
    }
    let fixed = settings.staticTargets + [own] + clusterStatusTargets(settings, loop: loop)
    pool.setTargets(fixed)
    try markEndedSeriesStale(loop: loop)
    guard let client else { return }
    port.tokens = TokenReviewer(client: client, loop: loop)
    let cluster = try ClusterWatch(settings, client: client, loop: loop, logger: logger)
    let state = builtInTarget(
      job: "kube-state-metrics", every: settings.interval, cluster.renderStateMetrics)
    cluster.start { [pool, port] discovery in
      pool.setTargets(fixed + [state] + discovery.targets)
      port.nodeAddresses = discovery.nodeAddresses
    }
    pool.onProblem = { [weak cluster] in cluster?.report([$0]) }
    self.cluster = cluster
    ruler = try RulerRunner(
      directory: settings.directory, externalURL: externalURL, storage: storage, client: client,
      loop: loop, logger: logger)
    ruler?.registerHandlers(on: port)
  }

  /// The addresses on which the API is served, with the port that the kernel chose where 0 was
  /// requested.
  public var addresses: [SocketAddress] { port.addresses }

  /// Stops all work, and runs the loop until the samples are on disk.
  public func stop() {
    ruler?.stop()
    cluster?.stop()
    pool.stop()
    port.close()
    storage.close()
  }

  /// Ends the series of the previous process that the first scrapes do not continue. Otherwise they
  /// would keep alerts active for the lookback period.
  private func markEndedSeriesStale(loop: EventLoop) throws {
    let (start, worker) = (Machine.wallTime().milliseconds, try WorkerPool(threads: 1))
    _ = loop.schedule(after: Self.firstScrapesDuration) { [storage] in
      let snapshot = storage.snapshot()
      loop.runInBackground(to: worker) {
        (try? snapshot.seriesEnded(at: start)) ?? []
      } completion: { ended in
        withExtendedLifetime(worker) {}
        for labels in ended {
          var series = SeriesHandle(labels, ignoresLimit: true)
          _ = storage.withWriter {
            $0.append(Sample(time: start, value: Sample.staleMarker), to: &series)
          }
        }
      }
    }
  }

  private func registerTargetHandlers() {
    let pages = { [pool] in TargetsAPIResponses(pool.scrapers, parameters: $0) }
    port.handlers["/api/v1/targets"] = { pages($0).targets }
    port.handlers["/api/v1/metadata"] = { pages($0).metadata }
    port.handlers["/api/v1/targets/metadata"] = { parameters in
      let selector = parameters.first { $0.0 == "match_target" }?.1 ?? ""
      let matchers = selector.isEmpty ? [] : try Query.matchers(ofSelector: selector)
      return pages(parameters).metadata(ofTargets: matchers)
    }
  }

  private func registerStatusHandlers(_ settings: MonitorSettings, externalURL: String) {
    let status = StatusEndpoints(
      start: Machine.wallTime(), interval: settings.interval, retention: settings.limits.retention,
      bytesMax: settings.limits.bytesMax, externalURL: externalURL)
    port.handlers["/api/v1/status/config"] = { _ in status.configuration }
    port.handlers["/api/v1/status/flags"] = { _ in status.flags }
    port.handlers["/api/v1/status/runtimeinfo"] = { _ in status.runtime }
  }

  /// Returns the scrape target for the metrics of `keelson status`, if they are enabled. Its
  /// interval is at least 15 s, because each scrape starts a process and queries all hosts.
  private func clusterStatusTargets(_ settings: MonitorSettings, loop: EventLoop) -> [ScrapeTarget]
  {
    guard let check = settings.clusterStatus else { return [] }
    let interval = max(settings.interval, .seconds(15))
    let target = builtInTarget(job: "keelson-status", every: interval) { completion in
      let completion = LoopBound(completion, on: loop)
      Task(executorPreference: loop) {
        let outcome: MetricsFetcher.Outcome
        do {
          outcome = .success(ScrapeResponse(try await check()))
        } catch {
          outcome = .failure(.requestFailed(reason: "\(error)"))
        }
        loop.submit { completion.value(outcome) }
      }
    }
    return [target]
  }

  private func builtInTarget(
    job: String, every interval: Duration, _ page: @escaping MetricsFetcher.BuiltIn
  ) -> ScrapeTarget {
    pool.fetcher.builtInPages[job] = page
    var settings = ScrapeSettings(interval: interval)
    settings.limitsSamples = false
    return ScrapeTarget(
      pool: job, source: .builtIn(job), labels: ["job": job, "instance": "monitor"],
      settings: settings)
  }
}
