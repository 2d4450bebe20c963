import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Registry
import Testing

/// Tests the controller manager's reconcilers with kinds that are defined while they run.
@Suite struct `Custom resources in a control plane component` {
  private let stage = ComponentHarness()
  private let process: Process

  init() {
    process = stage.start([
      CRDReconciler(), CustomAPIServiceReconciler(), GarbageCollector(), NamespaceReconciler(),
      QuotaReconciler(),
    ])
    stage.settle()
  }

  private func put(_ path: String, _ json: JSONValue) {
    guard let key = StoreKey(Bytes("/registry/\(path)")) else { preconditionFailure(path) }
    stage.store.put(key, Bytes(json.text()))
  }

  private func get(_ path: String) -> JSONValue? {
    let key = Bytes("/registry/\(path)")
    return stage.store.keys(under: key).first { $0.key == key }.flatMap {
      try? JSONValue(parsing: $0.value)
    }
  }

  /// Deletes an object as an API server does.
  private func delete(_ path: String) throws {
    let key = Bytes("/registry/\(path)")
    let object = try StoredObject(decoding: #require(stage.store.keys(under: key).first))
    var context = PlanContext(now: stage.moment.wall, random: PRNG(seed: 1))
    let transaction = try ObjectRegistry(writer: "test").transaction(
      for: WriteStep([.delete(object, DeleteOptions())]), in: ClusterView([object]),
      context: &context)
    switch try #require(transaction.writes.first) {
    case .put(let key, let value), .putEvent(let key, let value): stage.store.put(key, value)
    case .delete(let key): stage.store.delete(key)
    }
  }

  /// Stores a definition as the previous release did, without any conditions.
  private func define(_ plural: String, _ kind: String = "Widget", group: String = "e.example") {
    let names: JSONValue = [
      "plural": .string(plural), "singular": .string(String(plural.dropLast())),
      "kind": .string(kind), "listKind": .string(kind + "List"),
    ]
    let schema: JSONValue = ["openAPIV3Schema": ["type": "object"]]
    put(
      "customresourcedefinitions/\(plural).\(group)",
      [
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": ["name": .string("\(plural).\(group)"), "uid": .string(plural + group)],
        "spec": [
          "group": .string(group), "scope": "Namespaced", "names": names,
          "versions": [["name": "v1", "served": true, "storage": true, "schema": schema]],
        ],
        "status": ["acceptedNames": ["plural": "", "kind": ""], "storedVersions": ["v1"]],
      ])
  }

  private func isEstablished(_ name: String) -> Bool {
    let conditions = get("customresourcedefinitions/\(name)")?["status"]?["conditions"]?.array
    return conditions?.contains { $0["type"] == "Established" && $0["status"] == "True" } == true
  }

  /// Stores a Widget, or a ConfigMap if `path` refers to one. Its UID equals its name.
  private func object(_ path: String, owner: (String, String)? = nil, finalizers: JSONValue = []) {
    let parts = path.split(separator: "/").map(String.init)
    let name = JSONValue.string(parts[parts.count - 1])
    let owners = owner.map { kind, name -> JSONValue in
      let apiVersion = kind == "Widget" ? "e.example/v1" : "v1"
      return [
        OwnerReference(apiVersion: apiVersion, kind: kind, name: name, uid: name).view.value
      ]
    }
    let isCustom = parts.count == 4
    put(
      path,
      [
        "apiVersion": .string(isCustom ? "\(parts[0])/v1" : "v1"),
        "kind": isCustom ? "Widget" : "ConfigMap",
        "metadata": [
          "name": name, "namespace": .string(parts[parts.count - 2]), "uid": name,
          "ownerReferences": owners ?? [], "finalizers": finalizers,
        ],
      ])
  }

  @Test func `of two conflicting CRDs, the newer is established only after the older is deleted`()
    throws
  {
    define("widgets")
    define("gadgets")
    stage.settle()
    #expect(isEstablished("widgets.e.example") && !isEstablished("gadgets.e.example"))
    let service = get("apiservices/v1.e.example")
    #expect(service?["spec"]?["groupPriorityMinimum"] == 1000)
    #expect(service?["status"]?["conditions"]?[0]?["reason"] == "Local")
    try delete("customresourcedefinitions/widgets.e.example")
    stage.advance(.seconds(1))
    #expect(isEstablished("gadgets.e.example"))
    try delete("customresourcedefinitions/gadgets.e.example")
    stage.advance(.seconds(1))
    #expect(get("apiservices/v1.e.example") == nil)
  }

  @Test func `a CRD is ignored if its group could collide with another kind's store keys`() throws {
    define("default", group: "configmaps")
    object("configmaps/default/kept")
    stage.settle()
    #expect(!isEstablished("default.configmaps"))
    try delete("customresourcedefinitions/default.configmaps")
    stage.advance(.seconds(1))
    #expect(get("customresourcedefinitions/default.configmaps") == nil)
    #expect(get("configmaps/default/kept") != nil)
  }

  @Test func `garbage collection follows owner references between custom and built-in kinds`()
    throws
  {
    define("widgets")
    object("e.example/widgets/default/top")
    object("configmaps/default/middle", owner: ("Widget", "top"))
    object("e.example/widgets/default/bottom", owner: ("ConfigMap", "middle"))
    stage.advance(.seconds(1))
    #expect(get("configmaps/default/middle") != nil)
    try delete("e.example/widgets/default/top")
    stage.advance(.seconds(1))
    #expect(get("configmaps/default/middle") == nil)
    #expect(get("e.example/widgets/default/bottom") == nil)
  }

  @Test func `deleting a CRD deletes its objects and waits for finalizers and dependents`()
    throws
  {
    define("widgets")
    object("e.example/widgets/default/plain")
    object("e.example/widgets/default/held", finalizers: ["a.b/c"])
    object("configmaps/default/owned", owner: ("Widget", "held"))
    stage.settle()
    try delete("customresourcedefinitions/widgets.e.example")
    stage.advance(.seconds(10))
    #expect(get("e.example/widgets/default/plain") == nil)
    #expect(get("e.example/widgets/default/held")?["metadata"]?["deletionTimestamp"] != nil)
    #expect(get("customresourcedefinitions/widgets.e.example") != nil)
    stage.store.delete(try #require(StoreKey("/registry/e.example/widgets/default/held")))
    stage.advance(.seconds(1))
    #expect(get("customresourcedefinitions/widgets.e.example") == nil)
    #expect(get("configmaps/default/owned") == nil)
  }

  @Test func `a namespace is not finalized before the objects of a new API group are listed`()
    throws
  {
    put(
      "namespaces/a",
      [
        "apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a", "uid": "a"],
        "spec": ["finalizers": ["kubernetes"]],
      ])
    process.delivery = { call in
      guard case .range(let request) = call else { return .immediate }
      return request.key == "/registry/e.example/" ? .held : .immediate
    }
    define("widgets")
    object("e.example/widgets/a/w")
    try delete("namespaces/a")
    stage.advance(.seconds(1))
    #expect(get("namespaces/a") != nil && process.heldCalls.count == 1)
    process.delivery = { _ in .immediate }
    process.release()
    stage.advance(.seconds(1))
    #expect(get("e.example/widgets/a/w") == nil && get("namespaces/a") == nil)
  }

  @Test func `custom objects count toward quotas`() throws {
    define("widgets")
    object("e.example/widgets/default/one")
    stage.settle()
    put(
      "resourcequotas/default/q",
      [
        "apiVersion": "v1", "kind": "ResourceQuota",
        "metadata": ["name": "q", "namespace": "default", "uid": "q"],
        "spec": ["hard": ["count/widgets.e.example": "5"]],
      ])
    stage.advance(.seconds(1))
    #expect(get("resourcequotas/default/q")?["status"]?["used"] == ["count/widgets.e.example": "1"])
    try delete("e.example/widgets/default/one")
    stage.advance(.seconds(1))
    #expect(get("resourcequotas/default/q")?["status"]?["used"] == ["count/widgets.e.example": "0"])
  }

  @Test func `the watch of a deleted API group is canceled, and a new API group is watched`() throws
  {
    let before = process.watchCount
    for group in ["a.example", "b.example", "a.example"] {
      define("widgets", group: group)
      object("\(group)/widgets/default/w")
      stage.settle()
      #expect(process.watchCount == before + 1)
      try delete("customresourcedefinitions/widgets.\(group)")
      stage.advance(.seconds(1))
      #expect(get("\(group)/widgets/default/w") == nil && process.watchCount == before)
    }
  }
}
