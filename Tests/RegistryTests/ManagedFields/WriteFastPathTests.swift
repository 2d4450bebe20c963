import Base
import JSON
import Objects
import Testing

@testable import Schemas

@Suite struct `The fast paths of a write` {
  /// Returns a value with the field names of a pod, with duplicate keys and wrong types.
  private func randomValue(depth: Int, _ random: inout PRNG) -> JSONValue {
    let leaves: [JSONValue] = [.null, "", "a", "b", 0, 80, true, .array([]), .object(JSONObject())]
    guard depth > 0, random.randomBelow(5) > 0 else {
      return leaves[random.randomBelow(leaves.count)]
    }
    var object = JSONObject()
    for name in ["name", "uid", "containerPort", "value"] where random.randomBelow(2) == 0 {
      object[name] = randomValue(depth: 0, &random)
    }
    for name in ["labels", "resources", "other"] where random.randomBelow(2) == 0 {
      object[name] = randomValue(depth: depth - 1, &random)
    }
    for name in ["containers", "env", "ports", "finalizers", "ownerReferences"]
    where random.randomBelow(2) == 0 {
      let count = random.randomBelow(4)
      object[name] = .array((0..<count).map { _ in randomValue(depth: depth - 1, &random) })
    }
    return .object(object)
  }

  @Test(arguments: 0..<UInt64(50))
  func `an added value changes the same fields as one that replaces null`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let walker = FieldWalker(mergeSchemas: .kubernetes)
    // A value that replaces null takes the general path at its own level, so check every level.
    func check(_ value: JSONValue, _ shape: MergeSchema) {
      var table = walker.mergeSchemas
      let root = MergeSchema.fields(table.addCustomType(.init([("a", shape)], zero: [])))
      let new = JSONObject([.init(name: "a", value: value)])
      let olds = [JSONObject(), JSONObject([.init(name: "a", value: .null)])]
      let below = olds.map { old in
        FieldComparison(from: old, to: new, root, FieldWalker(mergeSchemas: table))
          .changed[.field("a")]?.children.json.bytes ?? JSONObject().bytes
      }
      #expect(below[0] == below[1])
      switch walker.childSchemas(shape, value) {
      case .members(let fields, let rest):
        for member in value.object?.members ?? [] {
          check(member.value, fields?.mergeSchema(of: member.name) ?? rest)
        }
      case .elements(_, let element): for child in value.array ?? [] { check(child, element) }
      case nil: break
      }
    }
    let pod: JSONValue = [
      "metadata": randomValue(depth: 2, &random), "spec": randomValue(depth: 3, &random),
    ]
    check(pod, walker.mergeSchemas.mergeSchema(of: .pod))
  }

  /// Returns the value with some of its parts replaced, so that the structure is often the same.
  private func varied(_ value: JSONValue, _ random: inout PRNG) -> JSONValue {
    if random.randomBelow(12) == 0 { return randomValue(depth: 0, &random) }
    if let elements = value.array { return .array(elements.map { varied($0, &random) }) }
    guard let object = value.object else { return value }
    return .object(
      JSONObject(object.members.map { .init(name: $0.name, value: varied($0.value, &random)) }))
  }

  @Test(arguments: [Kind.pod, .deployment, .statefulSet, .service, .node], 0..<UInt64(20))
  func `a create has the same fields with and without the cache`(kind: Kind, seed: UInt64) {
    var random = PRNG(seed: seed)
    let table = MergeSchemaTable.kubernetes
    let zero = table.zeroObject(of: kind)
    var spec = randomValue(depth: 2, &random).object ?? JSONObject()
    spec["template"] = ["spec": randomValue(depth: 2, &random)]
    spec["serviceName"] = "a"
    spec["podCIDRs"] = ["a", "b"]
    for base in [JSONValue.object(spec), zero["spec"] ?? .null] {
      for _ in 0..<30 {
        var object = JSONObject()
        object["spec"] = varied(base, &random)
        object["metadata"] = randomValue(depth: 1, &random)
        let expected = FieldComparison(
          from: zero, to: object, table.mergeSchema(of: kind), FieldWalker(mergeSchemas: table))
        for _ in 0..<2 {
          let comparison = FieldComparison(creating: object, of: kind)
          #expect(comparison == expected)
          #expect(comparison.changed.compactJSON.bytes == expected.changed.json.bytes)
        }
      }
    }
  }

  @Test(arguments: 0..<UInt64(50))
  func `metadata in serialized form needs no second normalization`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let pod = JSONObject([.init(name: "metadata", value: randomValue(depth: 3, &random))])
      .inSerializedForm(of: .pod)
    #expect(pod.inSerializedForm(of: .pod, changed: ["metadata"]).bytes == pod.bytes)
  }

  @Test(arguments: 0..<UInt64(50))
  func `short and long lists of managed fields keep each manager's last entry`(seed: UInt64) throws
  {
    var random = PRNG(seed: seed)
    let entries: [JSONValue] = (0..<8).map { index in
      [
        "manager": random.randomBelow(2) == 0 ? "a" : "b",
        "operation": random.randomBelow(2) == 0 ? "Apply" : "Update",
        "apiVersion": random.randomBelow(2) == 0 ? "v1" : "v2",
        "fieldsType": "FieldsV1", "time": .string("\(index)"),
      ]
    }
    #expect(try ManagedFields(.array(entries)) == ManagedFields(.array(entries + entries)))
  }

  @Test func `the time of a managed fields entry is canonicalized`() throws {
    func pod(time: String) -> JSONObject {
      let entry: JSONValue = ["time": .string(time), "fieldsV1": ["f:spec": .object(JSONObject())]]
      return JSONObject([.init(name: "metadata", value: ["managedFields": [entry]])])
    }
    let type = try #require(Schema.kubernetes.type(of: .pod))
    #expect(
      type.canonicalized(pod(time: "2026-01-01T01:00:00+01:00"))
        == pod(time: "2026-01-01T00:00:00Z"))
  }

  @Test(arguments: 0..<UInt64(50))
  func `a spec and its requirements agree on node constraints`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let required = randomValue(depth: random.randomBelow(2), &random)
    let spec = CoreV1.PodSpec(value: [
      "nodeSelector": randomValue(depth: random.randomBelow(2), &random),
      "affinity": ["nodeAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": required]],
    ])
    #expect(spec.hasNodeConstraints == PodRequirements(spec).hasNodeConstraints)
  }
}
