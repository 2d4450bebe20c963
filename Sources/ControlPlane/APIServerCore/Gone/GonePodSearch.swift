import Base
import HTTP
import JSON
import Objects
import PodHistory
import ReconcilerKit
import Registry

/// Serves the pods that are gone. They lie on the nodes, so each request asks the agents.
///
///     GET /apis/history.keelson.dev/v1/gonepods
///     GET /apis/history.keelson.dev/v1/namespaces/<namespace>/gonepods[/<name>]
enum GonePodSearch {
  static func serves(_ asked: RequestInfo.ResourceRequest) -> Bool {
    asked.group == GoneQuery.group && asked.version == "v1" && asked.plural == "gonepods"
  }

  /// Returns the right that a search needs, which is the right to the logs of the living pods.
  static func right(in namespace: String, name: String) -> AccessAttributes {
    let logs = AccessAttributes.Resource(
      plural: "pods", subresource: "log", namespace: namespace, name: name)
    return AccessAttributes(verb: "get", .resource(logs))
  }

  static func verdict(
    _ exchange: Exchange, _ asked: RequestInfo.ResourceRequest, _ serving: Serving
  ) throws(APIStatus) -> Verdict {
    guard asked.subresource.isEmpty, asked.name.isEmpty || !asked.namespace.isEmpty else {
      throw .noSuchPath
    }
    guard [.get, .list].contains(exchange.info.verb) else { throw .methodNotAllowed }
    guard exchange.isFresh else { return .refresh }
    let query = try query(exchange, asked, serving)
    let nodes = serving.view.objects(.node).filter(keepsPods)
    guard case .callAgents(let calls)? = exchange.asked,
      case .shell(.called(let outcomes))? = exchange.answer
    else { return .ask(.callAgents(nodes.compactMap { call(to: $0, query) })) }

    var bodies: [String: Bytes] = [:]
    for case (let call, .answered(let response)) in zip(calls, outcomes) {
      bodies[call.node] = response.body
    }
    var list = GoneList(joining: nodes.map { ($0.meta.name, bodies[$0.meta.name]) }, to: query)
    if !query.name.isEmpty {
      for (index, pod) in list.pods.enumerated() {
        list.pods[index].add(storedEvents(about: pod, in: serving.view))
      }
    }
    let fields: HeaderFields = [
      "content-type": "application/json", "cache-control": "no-cache, private",
    ]
    return .respond(APIResponse(.ok, fields, body: Bytes(list.json.text())))
  }

  /// A right that was granted within a namespace does not reach an earlier one of the same name.
  private static func query(
    _ exchange: Exchange, _ asked: RequestInfo.ResourceRequest, _ serving: Serving
  ) throws(APIStatus) -> GoneQuery {
    guard let user = exchange.user else { preconditionFailure("who asks is known by now") }
    var query: GoneQuery
    do {
      query = try GoneQuery(namespace: asked.namespace, name: asked.name) {
        exchange.info.target[$0]
      }
    } catch {
      throw .badRequest(error.message)
    }
    let everywhere = right(in: "", name: asked.name)
    if user.isMaster || serving.access.reason(user, may: everywhere) != nil { return query }
    // The namespace may have been replaced since the request was authorized.
    try Authorization.check(user, may: right(in: asked.namespace, name: asked.name), serving)
    guard let namespace = serving.view[ObjectKey(.namespace, name: asked.namespace)] else {
      throw APIStatus(.notFound(.namespace, name: asked.namespace))
    }
    query.namespaceUID = namespace.meta.uid
    return query
  }

  private static func keepsPods(_ node: StoredObject) -> Bool {
    let runtime = node.json["status"]?["nodeInfo"]?["containerRuntimeVersion"]?.string
    return PodLocation.agent(of: node) != nil && runtime?.hasPrefix("hollow") != true
  }

  private static func call(to node: StoredObject, _ query: GoneQuery) -> AgentRequest? {
    guard node.node?.isReady == true, let (address, port) = PodLocation.agent(of: node) else {
      return nil
    }
    return AgentRequest(
      node: node.meta.name, address: address, port: port, method: "GET", target: query.agentTarget)
  }

  /// A node does not hear of the events of the scheduler and the controllers.
  private static func storedEvents(about pod: GonePod, in view: ClusterView) -> [GonePod.Event] {
    view.events(about: pod.name, in: pod.namespace)
      .filter { $0.json["involvedObject"]?["uid"]?.string == pod.uid }
      .compactMap { GonePod.Event(.object($0.json)) }
  }
}
