/// Passes `GET /api/v1/nodes/<node>/proxy/<page>` on to the node's agent, for a few pages.
///
/// Kubernetes passes every path on, so that the right to read a node's metrics is enough to run
/// commands in its pods. Here it is not.
enum NodeProxy {
  private static let pages = [
    "healthz", "metrics", "metrics/cadvisor", "metrics/resource", "stats/summary", "metrics/proxy",
    "metrics/dns", "metrics/scheduler", "metrics/controller-manager",
  ]

  static func verdict(
    _ exchange: Exchange, _ asked: RequestInfo.ResourceRequest, _ serving: Serving
  ) throws(APIStatus) -> Verdict {
    let page = asked.rest.joined(separator: "/")
    guard asked.namespace.isEmpty, !asked.isWatchPath, pages.contains(page) else {
      throw .noSuchPath
    }
    guard exchange.request.method == "GET" else { throw .methodNotAllowed }
    let (address, port) = try PodLocation.agent(of: asked.name, for: "metrics", in: serving.view)
    return .forward(
      AgentRequest(
        node: asked.name, address: address, port: port, method: "GET", target: "/\(page)"))
  }
}
