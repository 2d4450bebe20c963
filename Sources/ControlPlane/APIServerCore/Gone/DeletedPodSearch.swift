import Base
import HTTP
import JSON
import Objects
import PodHistory
import ReconcilerKit
import Registry

/// Serves the records of deleted pods. They are stored on the nodes, so each request queries the
/// node agents.
///
///     GET /apis/history.keelson.dev/v1/gonepods
///     GET /apis/history.keelson.dev/v1/namespaces/<namespace>/gonepods[/<name>]
enum DeletedPodSearch {
  static func handlesResource(_ requested: RequestInfo.ResourceRequest) -> Bool {
    requested.group == DeletedPodQuery.group && requested.version == "v1"
      && requested.plural == "gonepods"
  }

  /// Returns the permission that a search requires, which is the permission to read pod logs.
  static func requiredPermission(in namespace: String, name: String) -> AccessAttributes {
    let logs = AccessAttributes.ResourceAttributes(
      plural: "pods", subresource: "log", namespace: namespace, name: name)
    return AccessAttributes(verb: "get", .resource(logs))
  }

  static func handleRequest(
    _ exchange: RequestState, _ requested: RequestInfo.ResourceRequest, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    guard requested.subresource.isEmpty, requested.name.isEmpty || !requested.namespace.isEmpty
    else {
      throw .noSuchPath
    }
    guard [.get, .list].contains(exchange.info.verb) else { throw .methodNotAllowed }
    guard exchange.isFresh else { return .refresh }
    let query = try query(exchange, requested, serving)
    let nodes = serving.view.objects(.node).filter(retainsDeletedPods)
    guard case .callAgents(let calls)? = exchange.pendingShellRequest,
      case .shell(.called(let outcomes))? = exchange.lastResult
    else { return .callShell(.callAgents(nodes.compactMap { agentRequest(to: $0, query) })) }

    var bodies: [String: Bytes] = [:]
    for case (let call, .responded(let response)) in zip(calls, outcomes) {
      bodies[call.node] = response.body
    }
    var list = DeletedPodList(
      merging: nodes.map { ($0.meta.name, bodies[$0.meta.name]) }, to: query)
    if !query.name.isEmpty {
      for (index, pod) in list.pods.enumerated() {
        list.pods[index].mergeEvents(storedEvents(about: pod, in: serving.view))
      }
    }
    let fields: HeaderFields = [
      "content-type": "application/json", "cache-control": "no-cache, private",
    ]
    return .respond(APIResponse(.ok, fields, body: Bytes(list.json.text())))
  }

  /// A user who has permission only in the namespace cannot see the pods of an earlier namespace
  /// with the same name.
  private static func query(
    _ exchange: RequestState, _ requested: RequestInfo.ResourceRequest, _ serving: ServerContext
  ) throws(APIStatus) -> DeletedPodQuery {
    guard let user = exchange.user else { preconditionFailure("the request is authenticated") }
    var query: DeletedPodQuery
    do {
      query = try DeletedPodQuery(namespace: requested.namespace, name: requested.name) {
        exchange.info.target[$0]
      }
    } catch {
      throw .badRequest(error.message)
    }
    let clusterWide = requiredPermission(in: "", name: requested.name)
    if serving.access.allows(user, clusterWide) { return query }
    // The namespace may have been replaced since the request was authorized.
    try Authorization.requirePermission(
      user, may: requiredPermission(in: requested.namespace, name: requested.name), serving)
    guard let namespace = serving.view[ObjectKey(.namespace, name: requested.namespace)] else {
      throw APIStatus(.notFound(.namespace, name: requested.namespace))
    }
    query.namespaceUID = namespace.meta.uid
    return query
  }

  private static func retainsDeletedPods(_ node: StoredObject) -> Bool {
    let runtime = CoreV1.Node(node).status.nodeInfo.containerRuntimeVersion
    return PodLocator.agentAddress(of: node) != nil && !runtime.hasPrefix("hollow")
  }

  private static func agentRequest(to node: StoredObject, _ query: DeletedPodQuery)
    -> NodeAgentRequest?
  {
    guard node.node?.isReady == true, let (address, port) = PodLocator.agentAddress(of: node) else {
      return nil
    }
    return NodeAgentRequest(
      node: node.meta.name, address: address, port: port, method: "GET", target: query.agentTarget)
  }

  /// Returns the pod's events from the store, because a node does not receive the events of the
  /// scheduler and the controllers.
  private static func storedEvents(about pod: DeletedPod, in view: ClusterView) -> [DeletedPod
    .Event]
  {
    view.events(about: pod.name, in: pod.namespace)
      .filter { CoreV1.Event($0).involvedObject.uid == pod.uid }
      .compactMap { DeletedPod.Event(.object($0.json)) }
  }
}
