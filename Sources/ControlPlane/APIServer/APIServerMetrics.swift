import Base
import EventLoop

/// The Prometheus metrics of one API server.
final class APIServerMetrics {
  let registry = MetricsRegistry()
  let requests: RequestMetrics
  let stepSeconds: Histogram
  let unreadableKeys: Gauge
  private let revision: Gauge
  private let watches: Gauge

  init() {
    requests = RequestMetrics(registry)
    stepSeconds = registry.histogram(
      "keelson_apiserver_step_seconds",
      help: "Duration of one event loop iteration that handles requests and store events.")
    revision = registry.gauge(
      "keelson_apiserver_cache_revision", help: "Latest store revision applied to the watch cache.")
    watches = registry.gauge("keelson_apiserver_watches", help: "Number of open watches.")
    unreadableKeys = registry.gauge(
      "keelson_apiserver_unreadable_keys",
      help: "Number of keys under /registry/ that cannot be decoded.")
    registry.addProcessMetrics()
  }

  func render(revision: Int64, watches: Int) -> String {
    self.revision.set(revision)
    self.watches.set(watches)
    return registry.render()
  }
}
