import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Registry
import Schemas
import Testing

@Suite struct `Writes that do not change the spec` {
  private static let template: JSONValue = [
    "metadata": ["labels": ["app": "web"]],
    "spec": ["containers": [["name": "c", "image": "a:1", "resources": ["limits": ["cpu": "1"]]]]],
  ]

  private static let metadataEdits: [(path: String, value: JSONValue?)] = [
    ("metadata.labels", ["a": "b"]), ("metadata.labels", .object(JSONObject())),
    ("metadata.labels", ["in valid": "b"]), ("metadata.annotations", ["c": ""]),
    ("metadata.annotations", Optional.none), ("metadata.finalizers", ["example.com/a"]),
    ("metadata.finalizers", .array([])), ("metadata.generation", 7), ("status.other", "a"),
  ]

  private func makeCluster(with kind: Kind) throws -> (ClusterHistory, StoredObject) {
    var cluster = ClusterHistory()
    cluster.context.manager = FieldManager(name: "first", operation: .update, apiVersion: "")
    let workload: JSONValue = [
      "selector": ["matchLabels": ["app": "web"]], "template": Self.template,
    ]
    let spec = kind == .pod ? Self.template["spec"] : Optional(workload)
    let object = try cluster.create(kind, podManifest.with("spec", spec))
    return (cluster, object)
  }

  /// Stores the object with an empty field, as an older release did.
  private func addEmptyField(to object: StoredObject, in cluster: inout ClusterHistory)
    -> StoredObject
  {
    let path = object.objectKey?.kind == .pod ? "spec.hostIPC" : "spec.template.spec.hostIPC"
    let older = StoredObject(
      key: object.key, json: object.with(path, false), createRevision: object.createRevision,
      modRevision: object.modRevision)
    _ = cluster.view.put(older)
    return older
  }

  /// An empty field is dropped, but makes the registry process the spec.
  @Test(arguments: [Kind.pod, .deployment, .replicaSet], 0..<UInt64(15))
  func `an update stores the same bytes as one with an empty field`(kind: Kind, seed: UInt64) throws
  {
    var random = PRNG(seed: seed)
    var (cluster, stored) = try makeCluster(with: kind)
    let emptyField = kind == .pod ? "spec.hostPID" : "spec.template.spec.hostPID"
    for _ in 0..<10 {
      if seed >= 10 { stored = addEmptyField(to: stored, in: &cluster) }
      cluster.context.manager?.name = random.randomBelow(2) == 0 ? "first" : "second"
      let edit = Self.metadataEdits[random.randomBelow(Self.metadataEdits.count)]
      let edited = try JSONValue(parsing: stored.with(edit.path, edit.value).bytes)
      let fast = WriteIntent.update(from: stored, to: edited.members)
      let general = WriteIntent.update(from: stored, to: edited.with(emptyField, false).members)
      let rejection = cluster.rejection(of: fast)
      #expect(rejection == cluster.rejection(of: general))
      guard rejection == nil else { continue }
      var other = cluster
      let expected = try other.commit(general).writes
      let writes = try cluster.commit(fast).writes
      #expect(writes == expected)
      stored = try #require(cluster.current(stored))
    }
  }

  @Test(arguments: 0..<UInt64(10))
  func `a status write stores the whole object in serialized form`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    var (cluster, stored) = try makeCluster(with: .pod)
    let spec = stored.json["spec"]?.text()
    let edits: [(path: String, value: JSONValue?)] = [
      ("status.message", ""), ("status.message", "a"), ("status.conditions", .array([])),
      ("status.conditions", [["type": "Ready", "status": "True"]]), ("spec.hostname", "other"),
      ("metadata.labels", .object(JSONObject())), ("metadata.labels", ["a": "b"]),
    ]
    for _ in 0..<10 {
      let edit = edits[random.randomBelow(edits.count)]
      try cluster.commit(.updateStatus(from: stored, to: stored.with(edit.path, edit.value)))
      stored = try #require(cluster.current(stored))
      #expect(stored.json.bytes == stored.json.inSerializedForm(of: .pod).bytes)
      #expect(stored.json["spec"]?.text() == spec)
    }
  }

  @Test func `a status write normalizes the spec that an older release stored`() throws {
    var (cluster, stored) = try makeCluster(with: .pod)
    let spec = stored.json["spec"]?.text()
    stored = addEmptyField(to: stored, in: &cluster)
    try cluster.commit(.updateStatus(from: stored, to: stored.with("status.message", "a")))
    #expect(cluster.current(stored)?.json["spec"]?.text() == spec)
  }

  @Test(arguments: [Kind.deployment, .replicaSet])
  func `an existing error does not block another change of the template`(kind: Kind) throws {
    let old = try makeCluster(with: kind).1.with("spec.template.spec.dnsPolicy", "Unknown")
    func errorPaths(afterSetting path: String, to value: JSONValue) -> [String] {
      let new = JSONValue.object(old).with(path, value).members
      return Validation.errors(in: new, replacing: old, of: kind, KindRules[kind]).map(\.path)
    }
    #expect(errorPaths(afterSetting: "spec.replicas", to: 3) == [])
    let hostname = "spec.template.spec.hostname"
    #expect(errorPaths(afterSetting: hostname, to: "valid") == [])
    #expect(errorPaths(afterSetting: hostname, to: "in valid") == [hostname])
  }

  @Test(arguments: [Kind.deployment, .replicaSet])
  func `a changed template is validated`(kind: Kind) throws {
    let (cluster, stored) = try makeCluster(with: kind)
    let invalid = stored.with("spec.template.spec.dnsPolicy", "Unknown")
    #expect(cluster.rejection(of: .update(from: stored, to: invalid)) != nil)
    #expect(
      cluster.rejection(of: .update(from: stored, to: stored.with("spec.replicas", 3))) == nil)
  }
}
