import PromQL

extension ScrapeTarget {
  /// Returns the target for a host's metrics, with the job and instance of kube-prometheus.
  static func nodeExporter(on node: String, every interval: Duration) -> ScrapeTarget {
    var settings = ScrapeSettings(interval: interval)
    // Dashboards find a node's instance by `nodename`, but a node need not be named after its host.
    settings.metricRelabelings = unameRelabelings
    return ScrapeTarget(
      pool: "node-exporter",
      source: .apiServer(path: "/api/v1/nodes/\(node)/proxy/metrics/node-exporter"),
      labels: ["job": "node-exporter", "instance": node, "node": node], settings: settings)
  }

  private static let unameRelabelings = [
    copyingUnameLabel("nodename", to: "hostname"), copyingUnameLabel("node", to: "nodename"),
  ]

  private static func copyingUnameLabel(_ source: String, to target: String) -> Relabeling {
    do {
      var step = try Relabeling(.replace, regex: "node_uname_info;(.*)")
      (step.sourceLabels, step.targetLabel) = ([Labels.metricName, source], target)
      return step
    } catch {
      preconditionFailure("the pattern is valid: \(error)")
    }
  }
}
