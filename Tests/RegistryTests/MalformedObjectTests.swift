import Base
import Foundation
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

/// Objects come from users and from the store, and no content may crash the registry.
@Suite struct `Malformed objects` {
  /// The values that a mutation may give to a field.
  private static let values: [JSONValue] = [
    nil, true, 0, -1, 1, 70_000, JSONValue.number(JSONNumber(Int64.max)),
    JSONValue.number(JSONNumber(Int64.min)), JSONValue.number(JSONNumber(UInt64.max)), "", "a",
    "A b", "a/b/c", "é\u{301}", "9999-12-31T23:59:59Z", "0000-01-01T00:00:00Z", "-1", "1e99",
    "99999999999999999999Ei", "50%", "99999999999999999999%", "Always", "RollingUpdate", "None",
    [], [nil], [[]], ["a", "a"], [["name": "a"]], [:], ["a": "b"], ["": nil], ["a": ["b": 1]],
  ]

  /// Returns the value with one part replaced, removed or duplicated.
  private static func mutated(_ value: JSONValue, _ random: inout PRNG, depth: Int = 0) -> JSONValue
  {
    let goesDeeper = depth < 2 || random.randomBool(Probability(8, in: 10))
    switch value {
    case .object(var object) where !object.isEmpty && goesDeeper:
      let name = object.members[random.randomBelow(object.count)].name
      if random.randomBool(Probability(1, in: 12)) {
        object[name] = nil
      } else {
        object[name] = mutated(object[name] ?? nil, &random, depth: depth + 1)
      }
      return .object(object)
    case .array(var elements) where !elements.isEmpty && goesDeeper:
      let position = random.randomBelow(elements.count)
      elements[position] = mutated(elements[position], &random, depth: depth + 1)
      if random.randomBool(Probability(1, in: 4)) { elements.append(elements[position]) }
      return .array(elements)
    default:
      // Most mutations keep the type, or only the type check would be tested.
      let alike = values.filter { isAlike($0, value) }
      if !alike.isEmpty, random.randomBool(Probability(4, in: 5)) {
        return alike[random.randomBelow(alike.count)]
      }
      return values[random.randomBelow(values.count)]
    }
  }

  private static func isAlike(_ left: JSONValue, _ right: JSONValue) -> Bool {
    switch (left, right) {
    case (.string, .string), (.number, .number), (.bool, .bool), (.array, .array),
      (.object, .object):
      true
    case (.null, _), (.string, _), (.number, _), (.bool, _), (.array, _), (.object, _): false
    }
  }

  private static func mutated(_ value: JSONValue, times: Int, _ random: inout PRNG) -> JSONObject {
    var value = value
    for _ in 0..<times { value = mutated(value, &random) }
    return value.members
  }

  private static let inputs = Result {
    let file = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
      .deletingLastPathComponent().appending(path: "Fixtures/registry/defaults-inputs.json")
    return try JSONValue(parsing: Bytes(Array(try Data(contentsOf: file))))
  }

  /// Returns valid objects of all stored kinds, which together cover many fields.
  private static func seedObjects() throws -> [(Kind, JSONValue)] {
    try (inputs.get()["rows"]?.array ?? []).compactMap { row in
      guard row["before"] == nil, let body = row["send"]?["body"] else { return nil }
      let kind = Kind.all.first {
        $0.name == body["kind"]?.string && $0.apiVersion == body["apiVersion"]?.string
      }
      return kind.map { ($0, body) }
    }
  }

  @Test(arguments: 0..<4)
  func `creating a mutated object is accepted or rejected without a crash`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    let objects = try Self.seedObjects()
    var accepted = 0
    for _ in 0..<150 {
      var cluster = ClusterHistory(namespaces: ["default", "v"], seed: seed)
      let (kind, base) = objects[random.randomBelow(objects.count)]
      let object = Self.mutated(base, times: 1, &random)
      if cluster.rejection(of: .create(kind, object)) != nil { continue }
      let stored = try cluster.create(kind, .object(object))
      accepted += 1
      // An accepted object is accepted again unchanged, without a write.
      #expect(try cluster.commit(.update(from: stored, to: stored.json)).writes.isEmpty)
      try cluster.commit(.delete(stored, DeleteOptions(gracePeriodSeconds: 0)))
    }
    #expect((10..<140).contains(accepted))
  }

  @Test(arguments: 0..<4)
  func `a mutated stored object can be updated, bound and deleted without a crash`(seed: UInt64)
    throws
  {
    var random = PRNG(seed: seed)
    let objects = try Self.seedObjects()
    var rejections = 0
    for _ in 0..<80 {
      var cluster = ClusterHistory(namespaces: ["default", "v"], seed: seed)
      let (kind, base) = objects[random.randomBelow(objects.count)]
      guard cluster.rejection(of: .create(kind, base.members)) == nil else { continue }
      let good = try cluster.create(kind, base)
      let nonsense = StoredObject(
        key: good.key, json: Self.mutated(.object(good.json), times: 3, &random),
        createRevision: good.createRevision, modRevision: good.modRevision)
      let next = Self.mutated(.object(nonsense.json), times: 2, &random)
      var intents: [WriteIntent] = [
        .update(from: nonsense, to: next), .delete(nonsense, DeleteOptions()),
        .delete(nonsense, DeleteOptions(gracePeriodSeconds: 5, propagation: .foreground)),
      ]
      if kind == .pod { intents.append(.bind(pod: nonsense, node: "n1")) }
      if Schema.kubernetes.type(of: kind)?.field("status") != nil {
        intents.append(.updateStatus(from: nonsense, to: next))
      }
      for intent in intents {
        let step = WriteStep([intent], event: event(nonsense, kind))
        do {
          _ = try cluster.registry.transaction(
            for: step, in: cluster.view, context: &cluster.context)
        } catch {
          #expect(!error.message.isEmpty)
          rejections += 1
        }
      }
    }
    #expect(rejections > 10)
  }

  private func event(_ object: StoredObject, _ kind: Kind) -> PlannedEvent? {
    kind == .event ? nil : PlannedEvent(regarding: object, reason: "Tried", message: "it")
  }

  @Test func `out-of-range deletion times are clamped`() throws {
    var cluster = ClusterHistory()
    let pod = try cluster.create(
      .pod, podManifest.with("spec.nodeName", "n1"))
    let nonsense = pod.with("metadata.deletionGracePeriodSeconds", .number(JSONNumber(Int64.max)))
    for time in ["9999-12-31T23:59:59Z", "0000-01-01T00:00:00Z"] {
      let stored = StoredObject(
        key: pod.key,
        json: JSONValue.object(nonsense).with("metadata.deletionTimestamp", .string(time)).members,
        createRevision: 1, modRevision: 1)
      #expect(cluster.rejection(of: .delete(stored, DeleteOptions(gracePeriodSeconds: 1))) == nil)
    }
  }
}
