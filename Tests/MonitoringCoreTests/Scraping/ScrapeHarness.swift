import Base
import MonitoringCore
import PromQL

/// A scraper of the job `web`, and the store that it writes to.
final class ScrapeHarness {
  var scraper: Scraper
  var store: SeriesStore
  private(set) var now: Int64 = 1_800_000_000_000

  init(seriesMax: Int = 100_000, _ configure: (inout ScrapeSettings) -> Void = { _ in }) {
    var (settings, limits) = (ScrapeSettings(interval: .seconds(1)), SeriesStorageLimits())
    configure(&settings)
    limits.seriesMax = seriesMax
    let labels: Labels = ["job": "web"]
    scraper = Scraper(
      .init(pool: "web", source: .builtIn("web"), labels: labels, settings: settings))
    store = SeriesStore(StorageRecovery(), limits: limits)
  }

  @discardableResult
  func scrape(_ page: Bytes, isOpenMetrics: Bool = false) -> Scraper.ScrapeReport {
    now += 1000
    let page = ScrapeResponse(page, isOpenMetrics: isOpenMetrics)
    return scraper.storeScrapeResult(
      .success(page), at: now, took: .milliseconds(3), into: &store.writer)
  }

  func series(_ name: String) throws -> [Labels: [Sample]] {
    var found: [Labels: [Sample]] = [:]
    let matcher = try LabelMatcher(Labels.metricName, .equals, name)
    let snapshot = store.snapshot { _, _ in Bytes() }
    try snapshot.forEachSeries(matching: [matcher], in: 0 ... .max) { found[$0] = $1 }
    return found
  }

  /// Returns the values of a metric that has one series. Nil represents a stale marker.
  func values(_ name: String) throws -> [Double?] {
    try series(name).values.joined().map { $0.isStale ? nil : $0.value }
  }
}
