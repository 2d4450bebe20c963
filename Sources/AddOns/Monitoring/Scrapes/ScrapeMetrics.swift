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
    targets = registry.gauge("prometheus_sd_discovered_targets", help: "Targets that are scraped.")
    overLimit = counter("exceeded_sample_limit_total", "Scrapes that had too many samples.")
    outOfOrder = counter("sample_out_of_order_total", "Samples that were no later than the last.")
    outOfBounds = counter("sample_out_of_bounds_total", "Samples that were too far from now.")
  }

  func count(_ report: Scraper.Report) {
    if case .tooManySamples = report.failure { overLimit.increment() }
    outOfOrder.increment(by: UInt64(report.outOfOrderCount))
    outOfBounds.increment(by: UInt64(report.outOfBoundsCount))
  }
}
