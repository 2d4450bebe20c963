import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// Serves `metrics.k8s.io`, the resource usage of nodes and pods, for which Kubernetes needs
/// metrics-server. Nothing is stored: each request queries the relevant node agents.
enum ResourceMetrics {
  static func handleRequest(
    _ exchange: RequestState, _ requested: RequestInfo.ResourceRequest, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let resource = ResourceTable.metrics.resource(
      group: requested.group, version: requested.version, plural: requested.plural)
    guard let kind = resource?.kind, requested.subresource.isEmpty,
      requested.namespace.isEmpty ? !kind.isNamespaced || requested.name.isEmpty : kind.isNamespaced
    else { throw .noSuchPath }
    let isList = exchange.info.verb == .list
    guard isList || exchange.info.verb == .get else { throw .methodNotAllowed }
    let representation = try ResponseFormat(exchange, of: isList ? .list : .object)
    guard exchange.isFresh else { return .refresh }
    let subjects = try selectedObjects(
      kind.isNamespaced ? .pod : .node, requested, exchange.info.target, in: serving.view)
    guard case .shell(.usage(let usage))? = exchange.lastResult else {
      return .callShell(.usage(agentRequests(of: subjects, in: serving.view)))
    }
    let items = subjects.compactMap { subject in
      // Use only the usage that the pod's own node reports, because a node is not trusted to report
      // on other pods.
      usage[nodeName(of: subject)].flatMap { NodeOrPodMetrics(subject, on: $0, now: serving.now) }
    }
    if !isList, items.isEmpty { throw metricsNotFound(kind, requested) }
    let document = MetricsDocument(kind: kind, representation: representation)
    let json = isList ? document.listJSON(items) : document.objectJSON(items[0])
    return .respond(representation.response(.ok, json: Bytes(json.text())))
  }

  private static func selectedObjects(
    _ kind: Kind, _ requested: RequestInfo.ResourceRequest, _ target: APIRequestTarget,
    in view: ClusterView
  ) throws(APIStatus) -> [StoredObject] {
    guard requested.name.isEmpty else {
      guard let object = view[ObjectKey(kind, namespace: requested.namespace, name: requested.name)]
      else { throw APIStatus(.notFound(kind, name: requested.name)) }
      return [object]
    }
    let selector = try ListOptions(target, of: kind, isWatch: false).selector
    return view.objects(kind, in: requested.namespace.isEmpty ? nil : requested.namespace)
      .filter { selector.matches($0) && $0.pod?.isTerminal != true }
  }

  private static func nodeName(of subject: StoredObject) -> String {
    subject.pod?.node ?? subject.meta.name
  }

  /// Returns a usage request for the agent on the node of each given pod or node. Skips nodes that
  /// are not ready or whose agent has no port.
  private static func agentRequests(of subjects: [StoredObject], in view: ClusterView)
    -> [NodeAgentRequest]
  {
    Set(subjects.map(nodeName)).sorted().compactMap { name in
      guard let node = view[ObjectKey(.node, name: name)], node.node?.isReady == true,
        let (address, port) = PodLocator.agentAddress(of: node)
      else { return nil }
      return NodeAgentRequest(
        node: name, address: address, port: port, method: "GET", target: "/usage/\(name)")
    }
  }

  /// Returns a NotFound error like metrics-server's, which names the resource by its kind and a pod
  /// with its namespace.
  private static func metricsNotFound(_ kind: Kind, _ requested: RequestInfo.ResourceRequest)
    -> APIStatus
  {
    let named = Kind(
      group: kind.group, version: kind.version, name: kind.name, plural: kind.name.lowercased(),
      isNamespaced: kind.isNamespaced)
    let name = kind.isNamespaced ? "\(requested.namespace)/\(requested.name)" : requested.name
    return APIStatus(.notFound(named, name: name))
  }
}
