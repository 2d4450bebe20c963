import Base
public import JSON

/// Computes the patch that `kubectl apply` sends: changes and additions from `current` to
/// `modified`, and deletions of fields that are in `original`, the last applied manifest, but not
/// in `modified`. Fields that others added to `current` are kept (apimachinery
/// strategicpatch.CreateThreeWayMergePatch).
public enum ThreeWayMerge {
  /// Returns a strategic merge patch for `current`, which is empty if nothing changes. Without a
  /// type, lists are replaced entirely.
  public static func makePatch(
    original: JSONObject?, modified: JSONObject, current: JSONObject, type: TypeSchema?
  ) -> JSONObject {
    computePatch(original ?? JSONObject(), modified, current, PatchSchema(type), retainsKeys: false)
  }

  private static func computePatch(
    _ original: JSONObject, _ modified: JSONObject, _ current: JSONObject, _ shape: PatchSchema,
    retainsKeys: Bool
  ) -> JSONObject {
    var patch = JSONObject()
    for member in modified.members {
      let field = shape.memberSchema(member.name)
      let before = original[member.name]
      guard let live = current[member.name], !live.isNull else {
        if !member.value.isNull { patch[member.name] = member.value }
        continue
      }
      switch (member.value, live) {
      case (.object(let desired), .object(let live)) where !field.strategy.replaces:
        let inner = computePatch(
          before?.object ?? JSONObject(), desired, live, field.patchSchema,
          retainsKeys: field.strategy.retainsKeys)
        if !inner.isEmpty { patch[member.name] = .object(inner) }
      case (.array(let desired), .array(let live)) where field.mergesList:
        let list = ListDifference(
          original: before?.array ?? [], modified: desired, current: live, field: field)
        list.writeDifference(into: &patch, name: member.name)
      default:
        if member.value != live { patch[member.name] = member.value }
      }
    }
    for member in original.members where modified[member.name] == nil {
      if let live = current[member.name], !live.isNull { patch[member.name] = .null }
    }
    if retainsKeys { addRetainKeysDirective(modified, current, &patch) }
    return patch
  }

  /// Adds `$retainKeys` if other members must be removed, as for mutually exclusive fields.
  private static func addRetainKeysDirective(
    _ modified: JSONObject, _ current: JSONObject, _ patch: inout JSONObject
  ) {
    let retained = modified.members.filter { !$0.value.isNull }.map(\.name)
    let hasOtherMembers = current.members.contains { !$0.value.isNull && modified[$0.name] == nil }
    guard !retained.isEmpty, hasOtherMembers || !patch.isEmpty else { return }
    patch[PatchDirective.retainKeys] = .strings(retained.sorted())
  }

  private struct ListDifference {
    let original: [JSONValue]
    let modified: [JSONValue]
    let current: [JSONValue]
    let field: PatchSchema.MemberSchema

    func writeDifference(into patch: inout JSONObject, name: String) {
      let hasObjects = (modified + current + original).contains { $0.object != nil }
      guard hasObjects else { return writeScalars(into: &patch, name: name) }
      guard let key = field.mergeKey, isMergeable(key) else {
        // Without merge keys, the elements cannot be matched.
        if modified != current { patch[name] = .array(modified) }
        return
      }
      writeObjects(into: &patch, name: name, key: key)
    }

    private func isMergeable(_ key: String) -> Bool {
      (modified + current).allSatisfy { $0[key].map { !$0.isNull } ?? false }
    }

    private func writeScalars(into patch: inout JSONObject, name: String) {
      let desired = Set(modified)
      let existing = Set(current)
      let order = Self.distinct(modified)
      let added = order.filter { !existing.contains($0) }
      let removed = Self.distinct(
        original.filter { !desired.contains($0) && existing.contains($0) })
      if !added.isEmpty { patch[name] = .array(added) }
      if !removed.isEmpty { patch[PatchDirective.deleteFromList + name] = .array(removed) }
      let isReordered = Self.distinct(current.filter(desired.contains)) != order
      if !current.isEmpty, !removed.isEmpty || isReordered {
        patch[PatchDirective.elementOrder + name] = .array(order)
      }
    }

    private static func distinct(_ values: [JSONValue]) -> [JSONValue] {
      var seen: Set<JSONValue> = []
      return values.filter { seen.insert($0).inserted }
    }

    private func writeObjects(into patch: inout JSONObject, name: String, key: String) {
      if hasDuplicateKeys(modified, key) || hasDuplicateKeys(current, key) {
        return writeWithDuplicateKeys(into: &patch, name: name, key: key)
      }
      let existing = Self.indexedByKey(current, key)
      let before = Self.indexedByKey(original, key)
      let desired = Self.indexedByKey(modified, key)
      var changes: [JSONValue] = []
      for element in modified {
        guard let value = element[key], case .object(let object) = element else { continue }
        guard let live = existing[value] else {
          changes.append(element)
          continue
        }
        var inner = computePatch(
          before[value] ?? JSONObject(), object, live, field.patchSchema,
          retainsKeys: field.strategy.retainsKeys)
        guard !inner.isEmpty else { continue }
        inner[key] = value
        changes.append(.object(inner))
      }
      var deleted: Set<JSONValue> = []
      for element in original {
        guard let value = element[key], desired[value] == nil, existing[value] != nil,
          deleted.insert(value).inserted
        else { continue }
        changes.append([PatchDirective.patch: "delete", key: value])
      }
      if !changes.isEmpty { patch[name] = .array(changes) }
      let order = modified.compactMap { $0[key] }
      let isReordered = current.compactMap { $0[key] }.filter { desired[$0] != nil } != order
      if !current.isEmpty, !changes.isEmpty || isReordered {
        patch[PatchDirective.elementOrder + name] = .array(order.map { [key: $0] })
      }
    }

    private func hasDuplicateKeys(_ elements: [JSONValue], _ key: String) -> Bool {
      Set(elements.compactMap { $0[key] }).count < elements.count
    }

    /// Elements that share a key, such as a port for both TCP and UDP, cannot be merged by that
    /// key. If anything changes, the list is replaced.
    private func writeWithDuplicateKeys(into patch: inout JSONObject, name: String, key: String) {
      let desired = Set(modified.compactMap { $0[key] })
      let dropped = Set(original.compactMap { $0[key] }).subtracting(desired)
      let paired = current.filter { $0[key].map(desired.contains) ?? false }
      let isSame =
        paired.count == modified.count
        && !current.contains { $0[key].map(dropped.contains) ?? false }
        && zip(modified, paired).allSatisfy { desired, live in
          guard case .object(let desired) = desired, case .object(let live) = live else {
            return false
          }
          return desired[key] == live[key]
            && computePatch(JSONObject(), desired, live, field.patchSchema, retainsKeys: false)
              .isEmpty
        }
      guard !isSame else { return }
      let replacement: JSONValue = [PatchDirective.patch: "replace"]
      patch[name] = .array([replacement] + modified)
    }

    /// Returns the first element for each value of the merge key.
    private static func indexedByKey(_ list: [JSONValue], _ key: String) -> [JSONValue: JSONObject]
    {
      var objects: [JSONValue: JSONObject] = [:]
      for element in list {
        if let value = element[key], objects[value] == nil { objects[value] = element.object }
      }
      return objects
    }
  }
}
