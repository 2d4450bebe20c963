/// A verb on a subresource of the agent's Node, such as `get` on `nodes/metrics`.
public struct NodePermission: Hashable, Sendable {
  let verb: String
  let subresource: String

  /// Returns the permissions, any one of which authorizes the request. `path` contains the segments
  /// by which the request is routed. The mapping follows "Kubelet authentication/authorization" in
  /// the Kubernetes documentation.
  public static func sufficientPermissions(isGet: Bool, path: [String]) -> [NodePermission] {
    var verb = isGet ? "get" : "create"
    var subresources = ["proxy"]
    switch path.first {
    case "metrics": subresources = ["metrics"]
    case "stats", "usage": subresources = ["stats"]
    case "logs": subresources = ["log"]
    case "pods", "runningpods": subresources = ["pods", "proxy"]
    case "healthz": subresources = ["healthz", "proxy"]
    case "configz": subresources = ["configz", "proxy"]
    // A WebSocket handshake is a GET request, but read access must not allow these operations.
    case "exec", "attach", "portForward", "network": verb = "create"
    default: break
    }
    return subresources.map { NodePermission(verb: verb, subresource: $0) }
  }
}
