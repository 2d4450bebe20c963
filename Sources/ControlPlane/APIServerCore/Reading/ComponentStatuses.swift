import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import ReconcilerKit

/// Serves `componentstatuses`, the health of the control plane components. They are not stored, but
/// computed for each request.
///
/// kube-apiserver probes a port of each component on its own host. Here components can run
/// anywhere, and each is a leader election candidate while it runs. One read of the candidates
/// shows which components are running, and that the store is healthy.
enum ComponentStatuses {
  fileprivate struct Component {
    let name: String
    /// Nil if the component is healthy.
    let failure: String?
  }

  static func handleRequest(
    _ exchange: inout RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    guard let requested = exchange.info.resource, let kind = requested.resource?.kind,
      requested.namespace.isEmpty, requested.subresource.isEmpty
    else { throw .noSuchPath }
    let isList = exchange.info.verb == .list
    let representation = try ResponseFormat(exchange, of: isList ? .list : .object)
    let options = try ListOptions(exchange.info.target, of: kind, isWatch: false)
    let components: [Component]
    switch exchange.lastResult {
    case .range(let response): components = self.components(response)
    case .storeFailed(let reason):
      // Every component gets the store's error, although some may be healthy.
      let names = ["scheduler", "controller-manager", "etcd-0"]
      components = names.map { Component(name: $0, failure: reason) }
    case .compacted, .shell, .committed, nil:
      exchange.probesStore = true
      var request = RangeRequest(prefix: KeyCollection.candidates.prefix)
      request.keysOnly = true
      return .read(request)
    }
    let states = components.map { $0.object(kind) }.filter(options.selector.matches)
      .compactMap(ObjectAtRevision.init)
    guard isList else {
      guard let state = states.first(where: { $0.key.name == requested.name }) else {
        return .respond(Self.notFound(requested.name).response)
      }
      return .respond(representation.response(.ok, state, as: kind, now: serving.now))
    }
    let scope = ListWatchScope(kind, namespace: nil, options.selector)
    return .list(
      ListStream(
        ListParameters(scope: scope, representation: representation, limit: 0),
        .states(states[...]),
        ListMetadata(revision: 0), now: serving.now))
  }

  /// Unlike other NotFound errors, this one uses the singular resource name.
  private static func notFound(_ name: String) -> APIStatus {
    let kind = Kind(
      group: "", version: "v1", name: "ComponentStatus", plural: "componentstatus",
      isNamespaced: false)
    return APIStatus(.notFound(kind, name: name))
  }

  private static func components(_ response: RangeResponse) -> [Component] {
    var elections: Set<String> = []
    for kv in response.kvs {
      if case .candidate(let election, _)? = StoreKey(kv.key) { elections.insert(election) }
    }
    func failureMessage(_ isRunning: Bool) -> String? {
      isRunning ? nil : "no instance has joined leader election"
    }
    return [
      Component(name: "scheduler", failure: failureMessage(elections.contains("scheduler"))),
      Component(
        name: "controller-manager",
        failure: failureMessage(elections.contains { $0 != "scheduler" })),
      Component(name: "etcd-0", failure: nil),
    ]
  }

}

extension ComponentStatuses.Component {
  func object(_ kind: Kind) -> StoredObject {
    let condition: JSONValue = [
      "type": "Healthy", "status": failure == nil ? "True" : "False",
      "message": .string(failure ?? "ok"),
    ]
    let json = JSONObject([
      .init(name: "metadata", value: ["name": .string(name)]),
      .init(name: "conditions", value: [condition]),
    ])
    return StoredObject(
      key: .object(ObjectKey(kind, name: name)), json: json, createRevision: 0, modRevision: 0)
  }
}
