import EventLoop
import MonitoringCore

/// The monitor's metrics about its scrapes, under Prometheus' names.
struct ScrapeMetrics {
  let targets: Gauge
  private let overLimit: Counter
  private let outOfOrder: Counter
  private let outOfBounds: Counter

  init(_ registry: MetricsRegistry) {
    func counter(_ name: String, _ help: String) -> Counter {
      registry.counter("prometheus_target_scrapes_" + name, help: help)
    }
    targets = registry.gauge("prometheus_sd_discovered_targets", help: "Number of scrape targets.")
    overLimit = counter("exceeded_sample_limit_total", "Scrapes that exceeded the sample limit.")
    outOfOrder = counter("sample_out_of_order_total", "Samples rejected as out of order.")
    outOfBounds = counter("sample_out_of_bounds_total", "Samples rejected as too old or too new.")
  }

  func record(_ report: Scraper.ScrapeReport) {
    if case .tooManySamples = report.failure { overLimit.increment() }
    outOfOrder.increment(by: UInt64(report.outOfOrderCount))
    outOfBounds.increment(by: UInt64(report.outOfBoundsCount))
  }
}
