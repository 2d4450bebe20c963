import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Registry
import Testing

/// API objects in the model store, all in the namespace `team`.
extension ComponentHarness {
  static func withNamespaces() throws -> ComponentHarness {
    let harness = ComponentHarness()
    for name in ["default", "kube-system", "team"] { try harness.create(.namespace, name) }
    return harness
  }

  static let podSpec: JSONValue = [
    "containers": [["name": "c", "image": "i", "resources": ["requests": ["cpu": "1"]]]]
  ]

  static func key(_ kind: Kind, _ name: String) -> StoreKey {
    .object(ObjectKey(kind, namespace: kind.isNamespaced ? "team" : "", name: name))
  }

  func object(_ kind: Kind, _ name: String) throws -> StoredObject {
    try StoredObject(decoding: #require(store.keys[Self.key(kind, name).bytes]))
  }

  func has(_ key: StoreKey) -> Bool { store.keys[key.bytes] != nil }

  func objects(_ kind: Kind) -> [StoredObject] {
    store.keys(under: kind.collection.prefix).compactMap { try? StoredObject(decoding: $0) }
  }

  func events(_ reason: JSONValue) -> [JSONObject] {
    objects(.event).map(\.json).filter { $0["reason"] == reason }
  }

  func write(_ intent: WriteIntent) throws {
    var context = PlanContext(now: moment.wall, random: PRNG(seed: UInt64(store.revision)))
    let allocations = store.keys(under: "/allocations/").compactMap {
      try? StoredObject(decoding: $0)
    }
    let view = ClusterView(
      [.namespace, .resourceQuota, .replicaSet].flatMap(objects) + allocations)
    let transaction = try ObjectRegistry(writer: "test").transaction(
      for: WriteStep([intent]), in: view, context: &context)
    _ = store.txn(transaction.txnRequest(eventLease: 0))
  }

  func create(_ kind: Kind, _ name: String, spec: JSONValue = [:]) throws {
    var json = JSONObject()
    json.editMember("metadata") { meta in
      meta["name"] = .string(name)
      if kind.isNamespaced { meta["namespace"] = "team" }
    }
    json["spec"] = spec
    try write(.create(kind, json))
  }

  /// Creates a Deployment or a ReplicaSet.
  func create(_ kind: Kind, _ name: String, replicas: Int64, pod: JSONValue = podSpec) throws {
    let labels: JSONValue = ["app": .string(name)]
    let template: JSONValue = ["metadata": ["labels": labels], "spec": pod]
    try create(
      kind, name,
      spec: [
        "replicas": .number(replicas), "selector": ["matchLabels": labels], "template": template,
      ])
  }
}

extension JSONValue {
  func setting(_ name: String, _ value: JSONValue) -> JSONValue {
    var members = object ?? JSONObject()
    members[name] = value
    return .object(members)
  }
}
