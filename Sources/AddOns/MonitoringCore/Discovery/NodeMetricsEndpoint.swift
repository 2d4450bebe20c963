import PromQL

/// A metrics endpoint of the node agents, which the monitor reads through the API server.
public struct NodeMetricsEndpoint: Sendable {
  private let job: String
  private let path: String
  /// The label of the nodes that serve the endpoint, or nil for all nodes.
  private let nodeLabel: String?
  private var metricRelabelings: [Relabeling] = []

  public init(job: String, path: String, nodeLabel: String? = nil) {
    self.job = job
    self.path = path
    self.nodeLabel = nodeLabel
  }

  /// The node agent's endpoints. The kube-prometheus dashboards distinguish them by the label
  /// `metrics_path`.
  static let ofAgents = [
    NodeMetricsEndpoint(job: "kubelet", path: "/metrics"),
    NodeMetricsEndpoint(job: "kubelet", path: "/metrics/cadvisor"), resources,
  ]

  /// The `/metrics/resource` endpoint without its container series. cAdvisor's endpoint has the
  /// same series, so sums would count them twice.
  private static var resources: NodeMetricsEndpoint {
    var page = NodeMetricsEndpoint(job: "kubelet", path: "/metrics/resource")
    do {
      var step = try Relabeling(.drop, regex: "container_.*")
      step.sourceLabels = [Labels.metricName]
      page.metricRelabelings = [step]
    } catch {
      preconditionFailure("the pattern is valid: \(error)")
    }
    return page
  }

  func target(on node: ClusterObject, every interval: Duration) -> ScrapeTarget? {
    if let nodeLabel, node.labels[nodeLabel] == nil { return nil }
    var settings = ScrapeSettings(interval: interval)
    settings.honorsLabels = true
    settings.metricRelabelings = metricRelabelings
    return ScrapeTarget(
      pool: job, source: .apiServer(path: "/api/v1/nodes/\(node.name)/proxy\(path)"),
      labels: ["job": job, "instance": node.name, "node": node.name, "metrics_path": path],
      settings: settings)
  }
}
