import HTTP
import Objects
import ReconcilerKit
import Registry

/// The subresources through which a client connects to a pod. The API server authorizes the request
/// and finds the node agent, which implements the protocols.
enum PodConnectSubresource: String {
  case exec, attach, portforward

  /// The query parameter names for the streams of `exec` and `attach`, in client requests and in
  /// agent requests.
  private static let streamFlags: [(client: String, agent: String)] = [
    ("stdin", "input"), ("stdout", "output"), ("stderr", "error"), ("tty", "tty"),
  ]

  /// The parameters of the query with their types, for OpenAPI.
  var parameters: [(name: String, type: String)] {
    let shared = [("container", "string")] + Self.streamFlags.map { ($0.client, "boolean") }
    switch self {
    case .exec: return [("command", "string")] + shared
    case .attach: return shared
    case .portforward: return [("ports", "integer")]
    }
  }

  func handleRequest(
    _ exchange: RequestState, _ requested: RequestInfo.ResourceRequest, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    guard !requested.namespace.isEmpty, requested.rest.isEmpty, !requested.isWatchPath else {
      throw .noSuchPath
    }
    let request = exchange.request
    guard request.method == "GET" || request.method == "POST" else { throw .methodNotAllowed }
    // A session is long-lived, so it must not start on a permission that was just revoked.
    guard exchange.isFresh else { return .refresh }
    try Self.authorize(exchange, serving)
    guard
      let pod = serving.view[ObjectKey(.pod, namespace: requested.namespace, name: requested.name)]
    else { throw APIStatus(.notFound(.pod, name: requested.name)) }
    let target = try agentTarget(for: exchange.info.target, pod, in: serving.view)
    guard let node = pod.pod?.node, !node.isEmpty else {
      throw .badRequest("pod \(requested.name) does not have a host assigned")
    }
    let agent = try PodLocator.agent(
      of: node, for: "exec, attach or port-forward requests", in: serving.view)
    guard !request.fields.upgrades.isEmpty else { throw .badRequest("Upgrade request required") }
    return .forward(
      NodeAgentRequest(
        node: node, address: agent.address, port: agent.port, method: request.method, target: target
      )
      .withHandshake(of: request))
  }

  /// Requires the `create` verb. A WebSocket starts with GET, and read permission must not allow
  /// running commands.
  private static func authorize(_ exchange: RequestState, _ serving: ServerContext)
    throws(APIStatus)
  {
    guard let user = exchange.user else { preconditionFailure("the request is authenticated") }
    guard !user.isMaster else { return }
    let target = Authorization.attributes(of: exchange.info).target
    try Authorization.requirePermission(
      user, may: AccessAttributes(verb: "create", target), serving)
  }

  private func agentTarget(
    for requested: APIRequestTarget, _ pod: StoredObject, in view: ClusterView
  )
    throws(APIStatus) -> String
  {
    let name = "\(pod.meta.namespace)/\(pod.meta.name)"
    var query = URLQuery()
    if self == .portforward {
      for ports in requested.values(of: "ports") { query.append("port", ports) }
      return "/portForward/\(name)\(query.encoded)"
    }
    let container = try PodLocator.resolveContainer(requested["container"] ?? "", of: pod)
    let command = self == .exec ? requested.values(of: "command") : []
    do {
      try NamespaceOptInAdmission.checkUserOverride(
        command: command, inContainer: container, of: pod, in: view)
    } catch { throw APIStatus(error) }
    for argument in command { query.append("command", argument) }
    for flag in Self.streamFlags where requested.booleanParameter(flag.client) == true {
      query.append(flag.agent, "1")
    }
    return "/\(rawValue)/\(name)/\(container)\(query.encoded)"
  }
}
