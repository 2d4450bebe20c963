import Base
import JSON
import Objects
import Testing

@testable import Schemas

/// A reference model of the ownership of a ConfigMap's entries, built from plain sets. It follows
/// Kubernetes' documentation of server-side apply.
private struct OwnershipModel {
  /// No other manager changes this entry, so the map and `managedFields` are never empty.
  var values = ["z": "1"]
  /// The owned keys, by manager. Updaters and appliers have different names.
  var owned: [String: Set<String>] = ["base": ["z"]]

  mutating func update(by name: String, _ key: String, _ value: String?) {
    guard values[key] != value else { return }
    values[key] = value
    for manager in owned.keys { owned[manager]?.remove(key) }
    if value != nil { owned[name, default: []].insert(key) }
  }

  /// Applies the values and returns the conflicts: keys that other managers own with a different
  /// value.
  mutating func apply(
    by name: String, _ desired: [String: String], force: Bool
  ) -> Set<String> {
    var next = self
    let changed = Set(desired.keys.filter { values[$0] != desired[$0] })
    let others = next.owned.filter { $0.key != name }
    let conflicts = others.values.reduce(into: Set<String>()) {
      $0.formUnion($1.intersection(changed))
    }
    guard conflicts.isEmpty || force else { return conflicts }
    let lost = next.owned[name, default: []].subtracting(desired.keys)
    for key in lost where !others.values.contains(where: { $0.contains(key) }) {
      next.values[key] = nil
    }
    for manager in others.keys { next.owned[manager]?.subtract(changed) }
    for (key, value) in desired { next.values[key] = value }
    next.owned[name] = Set(desired.keys)
    self = next
    return []
  }
}

@Suite struct `Field ownership compared with a reference model` {
  @Test(arguments: UInt64(0)..<200)
  func `ownership matches the model after random applies and updates`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    var object = AppliedObject(.configMap)
    var model = OwnershipModel()
    #expect(try applyValues(&object, model.values, "base", false) == [])
    for step in 0..<30 {
      let keys = ["a", "b", "c", "d"]
      let key = keys[random.randomBelow(4)]
      let value = "\(random.randomBelow(3))"
      if random.randomBool(Probability(3, in: 5)) {
        var desired: [String: String] = [:]
        for key in keys where random.randomBool(Probability(1, in: 2)) {
          desired[key] = "\(random.randomBelow(3))"
        }
        let name = "m\(random.randomBelow(3))"
        let force = random.randomBool(Probability(1, in: 3))
        let expected = model.apply(by: name, desired, force: force)
        #expect(
          try applyValues(&object, desired, name, force) == expected, "seed \(seed) step \(step)")
      } else {
        let isRemoval = random.randomBool(Probability(1, in: 3))
        let name = "u\(random.randomBelow(2))"
        model.update(by: name, key, isRemoval ? nil : value)
        try object.update(by: name) {
          $0.editMember("data") { $0[key] = isRemoval ? Optional.none : .string(value) }
        }
      }
      try compare(object, model, "seed \(seed) step \(step)")
    }
  }

  /// Applies the values and returns the conflicting keys.
  private func applyValues(
    _ object: inout AppliedObject, _ desired: [String: String], _ name: String, _ force: Bool
  ) throws -> Set<String> {
    let data = JSONObject(
      desired.sorted { $0.key < $1.key }
        .map { JSONObject.Member(name: $0.key, value: .string($0.value)) })
    do {
      try object.apply(
        [
          "apiVersion": "v1", "kind": "ConfigMap",
          "metadata": ["name": "m", "namespace": "default"], "data": .object(data),
        ], by: name, force: force)
      return []
    } catch let failure as ApplyFailure {
      guard case .conflicts(let conflicts) = failure else { throw failure }
      return Set(conflicts.map { String($0.field.dropFirst(".data.".count)) })
    }
  }

  private func compare(
    _ object: AppliedObject, _ model: OwnershipModel, _ comment: Comment
  ) throws {
    var values: [String: String] = [:]
    for member in object.json["data"]?.members.members ?? [] {
      values[member.name] = member.value.string
    }
    #expect(values == model.values, comment)
    var owned: [String: Set<String>] = [:]
    for entry in object.entries {
      let fields = entry["fieldsV1"]?["f:data"]?.members.members.map(\.name) ?? []
      let keys = Set(fields.filter { $0 != "." }.map { String($0.dropFirst(2)) })
      if !keys.isEmpty { owned[entry["manager"]?.string ?? ""] = keys }
    }
    #expect(owned == model.owned.filter { !$0.value.isEmpty }, comment)
  }
}
