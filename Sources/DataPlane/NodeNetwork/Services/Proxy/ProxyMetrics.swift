import EventLoop

/// The figures that a proxy gives Prometheus, under kube-proxy's names where it has them.
struct ProxyMetrics {
  let registry = MetricsRegistry()
  let writeSeconds: Histogram
  let lastWrite: Gauge
  let failures: Counter
  let repairs: Counter
  let frontends: Gauge
  let revision: Gauge

  init(mode: String) {
    writeSeconds = registry.histogram(
      "kubeproxy_sync_proxy_rules_duration_seconds", help: "Time of one write or check of the rules"
    )
    lastWrite = registry.gauge(
      "kubeproxy_sync_proxy_rules_last_timestamp_seconds", help: "When one last succeeded")
    failures = registry.counter(
      "keelson_proxy_failures_total", help: "Writes and checks that the kernel refused")
    repairs = registry.counter(
      "keelson_proxy_drift_repairs_total", help: "Times that changes by others were undone")
    frontends = registry.gauge(
      "keelson_proxy_frontends", help: "Addresses, protocols and ports that lead to Services")
    revision = registry.gauge(
      "keelson_proxy_revision", help: "The kernel holds everything up to this revision")
    registry.gauge("keelson_proxy_info", help: "The back end", labels: ["mode": mode]).set(1)
    registry.addProcessMetrics()
  }
}
