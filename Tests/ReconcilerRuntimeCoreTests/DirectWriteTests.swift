import Base
import EtcdAPI
import Foundation
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Testing

private let seeds =
  ProcessInfo.processInfo.environment["KEELSON_DAMAGE_SEEDS"].flatMap { UInt64($0) } ?? 60

/// A cluster in which the applications `a` and `b` each have a Deployment and a Service.
private struct RunningCluster {
  let harness: ComponentHarness
  private(set) var process: Process

  private static let reconcilers: [any Reconciler] = [
    DeploymentReconciler(kinds: [.deployment, .replicaSet, .pod]), ReplicaSetReconciler(),
    GarbageCollector(kinds: [.deployment, .replicaSet, .pod, .service]), PodDispatcher(),
    NetworkRecordReconciler(),
  ]

  init() throws {
    harness = try ComponentHarness.withNamespaces()
    for (name, last) in [("a", 80), ("b", 81)] as [(String, Int64)] {
      let labels: JSONValue = ["app": .string(name)]
      let pod = ComponentHarness.podSpec.setting("nodeName", "n1")
      // With this strategy, any change of the template stops the pods first.
      try harness.create(
        .deployment, name,
        spec: [
          "replicas": 2, "strategy": ["type": "Recreate"], "selector": ["matchLabels": labels],
          "template": ["metadata": ["labels": labels], "spec": pod],
        ])
      try harness.create(
        .service, name,
        spec: [
          "type": "NodePort", "clusterIP": .string("10.96.0.\(last)"), "selector": labels,
          "ports": [["port": 80, "nodePort": .number(30_000 + last)]],
        ])
    }
    process = harness.start(Self.reconcilers)
    harness.advance(.seconds(1))
    #expect(pods(of: "a").count == 2 && pods(of: "b").count == 2 && record(of: "b") != nil)
  }

  /// The keys of the pods that the node is told to run.
  func pods(of application: String) -> [Bytes] {
    harness.pods().filter {
      guard let meta = try? StoredObject(decoding: $0).meta else { return false }
      return meta.name.hasPrefix(application + "-") && !meta.isBeingDeleted
    }.map(\.key)
  }

  func record(of service: String) -> Bytes? {
    harness.store.keys[Bytes("/network/services/team/\(service)")]?.value
  }

  func reports(_ key: StoreKey) -> Bool {
    process.problems.contains { $0.message.contains(key.bytes.text + " ") }
  }

  func put(_ key: StoreKey, _ json: JSONObject) {
    harness.store.put(key, json.bytes)
    harness.advance(.seconds(1))
  }

  mutating func restart() {
    process.send(.stop)
    process = harness.start(Self.reconcilers)
    harness.advance(.seconds(1))
  }
}

extension JSONValue {
  /// Replaces or removes a nested value. A number in the path is an index.
  fileprivate func replacing(_ path: ArraySlice<String>, with new: JSONValue?) -> JSONValue? {
    guard let name = path.first else { return new }
    if var items = array, let index = Int(name) {
      items[index...index] =
        [items[index].replacing(path.dropFirst(), with: new)].compactMap(\.self)[...]
      return .array(items)
    }
    var members = object ?? JSONObject()
    members[name] = (members[name] ?? .null).replacing(path.dropFirst(), with: new)
    return .object(members)
  }

  fileprivate var paths: [[String]] {
    let children =
      object?.members.filter { $0.name != "managedFields" }.map { ($0.name, $0.value) }
      ?? array?.enumerated().map { ("\($0)", $1) } ?? []
    return children.flatMap { name, value in [[name]] + value.paths.map { [name] + $0 } }
  }
}

extension StoredObject {
  fileprivate func changing(_ path: String, to new: JSONValue?) -> JSONObject {
    JSONValue.object(json).replacing(path.split(separator: ".").map(String.init)[...], with: new)?
      .object
      ?? json
  }
}

@Suite struct `An object that a client writes directly to the store` {
  private static let container = "spec.template.spec.containers.0"

  /// Kubernetes rejects each of these, or would have set the missing field.
  private static let invalid: [(Kind, String, JSONValue?)] =
    [Kind.deployment, .replicaSet].flatMap { kind in
      [
        ("metadata.uid", nil), ("metadata.uid", 5), ("metadata.namespace", "default"),
        ("spec", nil),
        ("spec.replicas", "two"), ("spec.replicas", -1), ("spec.selector", nil),
        ("spec.selector.matchLabels.app", "b"), ("spec.template.metadata", nil),
        ("spec.template.spec.restartPolicy", "Never"), (container, nil),
        (container + ".name", "Not A Name"), (container + ".image", nil),
      ].map { (path: String, value: JSONValue?) in (kind, path, value) }
    } + [
      (.pod, "metadata.uid", nil), (.pod, "spec", nil), (.pod, "spec.containers", []),
      (.service, "metadata.uid", nil), (.service, "spec.ports", nil),
      (.service, "spec.ports.0.port", 70_000), (.service, "spec.type", "Other"),
      (.service, "spec", ["ports": [["port": 80]]]),
    ]

  @Test(arguments: invalid)
  func `an invalid variant changes nothing, and is reported until it is restored`(
    kind: Kind, path: String, value: JSONValue?
  ) throws {
    var cluster = try RunningCluster()
    let (pods, record) = (cluster.pods(of: "a"), cluster.record(of: "a"))
    let object = cluster.harness.objects(kind)[0]
    cluster.put(object.key, object.changing(path, to: value))
    for _ in 0..<2 {
      #expect(cluster.pods(of: "a") == pods && cluster.record(of: "a") == record)
      #expect(cluster.reports(object.key))
      cluster.restart()
    }
    #expect(!cluster.harness.events("UnreadableObject").isEmpty)
    cluster.put(object.key, object.json)
    #expect(cluster.pods(of: "a") == pods && cluster.process.problems == [])
  }

  @Test(arguments: 1...seeds)
  func `random damage harms no other application, and a reported one keeps its pods`(seed: UInt64)
    throws
  {
    var (cluster, random) = (try RunningCluster(), PRNG(seed: seed))
    let before = ["a", "b"].map { (pods: cluster.pods(of: $0), record: cluster.record(of: $0)) }
    let objects = cluster.harness.objects(
      [.deployment, .replicaSet, .pod, .service][random.randomBelow(4)])
    let (object, other) = (objects[0], JSONValue.object(objects[objects.count - 1].json))
    let paths = JSONValue.object(object.json).paths
    let path = paths[random.randomBelow(paths.count)]
    // The value of the other application's object makes a claim on its pods or its address.
    let copied = path.reduce(Optional(other)) { value, name in
      Int(name).flatMap { value?[$0] } ?? value?[name]
    }
    let values: [JSONValue?] = [nil, .null, "", "x y", -1, true, [], [:], copied, copied, copied]
    let value = values[random.randomBelow(values.count)]
    cluster.put(
      object.key,
      JSONValue.object(object.json).replacing(path[...], with: value)?.object ?? object.json)
    if random.randomBool(Probability(1, in: 2)) { cluster.restart() }
    let change = Comment(rawValue: "\(object.key.bytes) \(path) = \(value?.text() ?? "nothing")")
    #expect(
      cluster.pods(of: "b") == before[1].pods && cluster.record(of: "b") == before[1].record, change
    )
    #expect(!cluster.reports(object.key) || cluster.pods(of: "a") == before[0].pods, change)
  }

  @Test(arguments: [("spec.clusterIP", "cluster IP 10.96.0.81"), ("spec.ports", "node port 30081")])
  func `a Service does not get what another one holds`(path: String, held: String) throws {
    let cluster = try RunningCluster()
    let (older, holder) = (
      try cluster.harness.object(.service, "a"), try cluster.harness.object(.service, "b")
    )
    let record = cluster.record(of: "b")
    var json = older.changing(path, to: holder.json["spec"]?[String(path.dropFirst(5))])
    json.editMember("spec") { $0["clusterIPs"] = nil }
    cluster.put(older.key, json)
    #expect(cluster.record(of: "a") == nil && cluster.record(of: "b") == record)
    #expect(
      cluster.process.problems.map { $0.message.contains("\(held) belongs to the Service team/b") }
        == [true])
    #expect(cluster.harness.events("IgnoredObject").count == 1)
    try cluster.harness.write(.delete(cluster.harness.object(.service, "a"), DeleteOptions()))
    cluster.harness.advance(.seconds(1))
    #expect(cluster.process.problems == [])
    #expect(cluster.harness.has(.allocation(.clusterAddress, name: "10.96.0.81")))
    #expect(cluster.harness.has(.allocation(.nodePort, name: "30081")))
  }

  @Test func `an update gives a Deployment its lost UID back`() throws {
    let cluster = try RunningCluster()
    let (pods, original) = (cluster.pods(of: "a"), try cluster.harness.object(.deployment, "a"))
    cluster.put(original.key, original.changing("metadata.uid", to: nil))
    let damaged = try cluster.harness.object(.deployment, "a")
    try cluster.harness.write(.update(from: damaged, to: damaged.json))
    cluster.harness.advance(.seconds(1))
    #expect(try cluster.harness.object(.deployment, "a").meta.uid == original.meta.uid)
    #expect(cluster.pods(of: "a") == pods && cluster.process.problems == [])
  }
}
