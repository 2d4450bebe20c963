import EventLoop

/// The proxy's Prometheus metrics. They use kube-proxy's names where an equivalent exists.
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
      "kubeproxy_sync_proxy_rules_duration_seconds",
      help: "Duration of one sync of the proxy rules, in seconds")
    lastWrite = registry.gauge(
      "kubeproxy_sync_proxy_rules_last_timestamp_seconds",
      help: "Time of the last successful sync of the proxy rules")
    failures = registry.counter(
      "keelson_proxy_failures_total", help: "Number of failed syncs of the proxy rules")
    repairs = registry.counter(
      "keelson_proxy_drift_repairs_total",
      help: "Number of times that external changes to the rules were reverted")
    frontends = registry.gauge(
      "keelson_proxy_frontends", help: "Number of Service address, protocol and port combinations")
    revision = registry.gauge(
      "keelson_proxy_revision", help: "Latest store revision applied to the kernel")
    registry.gauge("keelson_proxy_info", help: "The proxy mode in use", labels: ["mode": mode])
      .set(1)
    registry.addProcessMetrics()
  }
}
