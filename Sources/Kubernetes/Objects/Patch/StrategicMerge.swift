import Base
public import JSON

/// Kubernetes strategic merge patch (apimachinery strategicpatch). It is like a JSON merge patch,
/// but lists with a merge key are merged element by element, and directives (`$patch`,
/// `$retainKeys`, `$setElementOrder`, `$deleteFromPrimitiveList`) express other operations.
public enum StrategicMerge {
  /// Returns `target` with the patch applied. Without a type, objects are merged and lists are
  /// replaced.
  public static func apply(
    _ patch: JSONObject, to target: JSONObject, type: TypeSchema?
  ) throws(StrategicMergeError) -> JSONObject {
    try merge(patch, into: target, PatchSchema(type))
  }

  private static func merge(
    _ patch: JSONObject, into target: JSONObject, _ shape: PatchSchema
  ) throws(StrategicMergeError) -> JSONObject {
    if let directive = patch[PatchDirective.patch] {
      switch directive.string {
      case "replace":
        return try merge(patch.without(PatchDirective.patch), into: JSONObject(), shape)
      case "delete": return JSONObject()
      case "merge": return try merge(patch.without(PatchDirective.patch), into: target, shape)
      default: throw .unknownDirective(directive, in: patch)
      }
    }
    var result = target
    try applyRetainKeys(of: patch, in: &result)
    var removed: Set<JSONValue> = []
    for member in patch.members where member.name != PatchDirective.retainKeys {
      if let list = PatchDirective.listName(member.name, after: PatchDirective.elementOrder) {
        // If the patch also has elements for the list, the order is applied below, when that member
        // is merged.
        guard patch[list] == nil, case .array(let elements) = result[list] else { continue }
        let field = shape.memberSchema(list)
        let order = try ElementOrder(member.value, key: field.mergeKey)
        result[list] = .array(order.reordered(elements, as: elements))
      } else if let list = PatchDirective.listName(
        member.name, after: PatchDirective.deleteFromList)
      {
        guard let deleted = member.value.array else { throw .deletionsMalformed(list) }
        guard case .array(let elements) = result[list] else { continue }
        let deletedSet = Set(deleted)
        result[list] = .array(elements.filter { !deletedSet.contains($0) })
      } else {
        let order = patch[PatchDirective.elementOrder + member.name]
        let value = try mergedValue(
          member, into: result[member.name], order: order, shape.memberSchema(member.name))
        result[member.name] = value ?? JSONValue.null
        if case .none = value { removed.insert(.string(member.name)) }
      }
    }
    if !removed.isEmpty { result.removeAll { removed.contains(.string($0.name)) } }
    return result
  }

  /// Returns the merged value of a member, or nil if the member is removed.
  private static func mergedValue(
    _ member: JSONObject.Member, into target: JSONValue?, order: JSONValue?,
    _ field: PatchSchema.MemberSchema
  ) throws(StrategicMergeError) -> JSONValue? {
    switch member.value {
    case .null: return nil
    case .bool, .number, .string: return member.value
    case .object(let patch):
      let old = target?.object
      if old == nil, patch[PatchDirective.patch] == "delete" { return nil }
      let isMerged = !field.strategy.replaces
      return .object(
        try merge(patch, into: isMerged ? old ?? JSONObject() : JSONObject(), field.patchSchema))
    case .array(let patch):
      guard field.mergesList else { return .array(try replacementList(patch, field.patchSchema)) }
      let list = ListMerger(name: member.name, field: field)
      return .array(try list.merge(patch, into: target?.array ?? [], order: order))
    }
  }

  /// The elements of a list that is replaced, without directives and nulls.
  private static func replacementList(
    _ patch: [JSONValue], _ shape: PatchSchema
  ) throws(StrategicMergeError) -> [JSONValue] {
    var elements: [JSONValue] = []
    for element in patch {
      guard case .object(let object) = element else {
        elements.append(element)
        continue
      }
      if object[PatchDirective.patch] != nil { continue }
      elements.append(.object(try merge(object, into: JSONObject(), shape)))
    }
    return elements
  }

  private static func applyRetainKeys(
    of patch: JSONObject, in target: inout JSONObject
  ) throws(StrategicMergeError) {
    guard let directive = patch[PatchDirective.retainKeys] else { return }
    guard let names = directive.array else { throw .retainKeysMalformed }
    let retained = Set(names)
    for member in patch.members where !member.value.isNull && !member.name.isPatchDirective {
      guard retained.contains(.string(member.name)) else { throw .retainKeysMalformed }
    }
    target.removeAll { !retained.contains(.string($0.name)) }
  }

  private struct ListMerger {
    let name: String
    let field: PatchSchema.MemberSchema

    /// The number of times that a patch may merge into one element. Each merge copies the element.
    private static let repeatsMax = 8

    func merge(
      _ patch: [JSONValue], into target: [JSONValue], order: JSONValue?
    ) throws(StrategicMergeError) -> [JSONValue] {
      let elements = target + patch
      guard let first = elements.first else { return [] }
      let hasObjects = first.object != nil
      for element in elements {
        guard (element.object != nil) == hasObjects, element.array == nil else {
          throw .mixedList(name)
        }
      }
      var requestedOrder: ElementOrder?
      if let order { requestedOrder = try ElementOrder(order, key: field.mergeKey) }
      guard hasObjects else {
        var seen: Set<JSONValue> = []
        let merged = elements.filter { seen.insert($0).inserted }
        try requestedOrder?.validateOrder(patch, of: name)
        let patched = try ElementOrder(.array(patch), key: nil)
        return (requestedOrder ?? patched).reordered(merged, as: target)
      }
      guard let key = field.mergeKey else { throw .listWithoutMergeKey(name) }
      let (retained, changes) = try applyDirectives(patch, target, key)
      let merged = try mergeObjects(changes, into: retained, key)
      try requestedOrder?.validateOrder(changes, of: name)
      let patched = try ElementOrder(.array(changes), key: key)
      return (requestedOrder ?? patched).reordered(merged, as: target)
    }

    /// Applies `$patch: delete` and `replace`. Returns the remaining elements of the target and of
    /// the patch.
    private func applyDirectives(
      _ patch: [JSONValue], _ target: [JSONValue], _ key: String
    ) throws(StrategicMergeError) -> (kept: [JSONValue], changes: [JSONValue]) {
      var changes: [JSONValue] = []
      var deleted: Set<JSONValue> = []
      var isReplaced = false
      for element in patch {
        guard let object = element.object, let directive = object[PatchDirective.patch] else {
          changes.append(element)
          continue
        }
        switch directive.string {
        case "delete":
          guard let value = object[key] else { throw .noMergeKey(key, in: object) }
          deleted.insert(value)
        case "replace": isReplaced = true
        default: throw .unknownDirective(directive, in: object)
        }
      }
      guard !isReplaced else { return ([], changes) }
      return (target.filter { !($0[key].map(deleted.contains) ?? false) }, changes)
    }

    private func mergeObjects(
      _ changes: [JSONValue], into target: [JSONValue], _ key: String
    ) throws(StrategicMergeError) -> [JSONValue] {
      // A new or replaced list is used as is, even if it has duplicate keys.
      if target.isEmpty {
        return try changes.map { change throws(StrategicMergeError) in
          let object = change.object ?? JSONObject()
          guard object[key] != nil else { throw .noMergeKey(key, in: object) }
          return .object(try StrategicMerge.merge(object, into: JSONObject(), field.patchSchema))
        }
      }
      var merged = target
      // If a key occurs twice, the first element is used.
      var positions: [JSONValue: Int] = [:]
      for (position, element) in target.enumerated() {
        if let value = element[key], positions[value] == nil { positions[value] = position }
      }
      var merges: [Int: Int] = [:]
      for change in changes {
        let object = change.object ?? JSONObject()
        guard let value = object[key] else { throw .noMergeKey(key, in: object) }
        if let position = positions[value] {
          merges[position, default: 0] += 1
          guard merges[position, default: 0] <= Self.repeatsMax else {
            throw .repeatedMergeKey(name)
          }
          let old = merged[position].object ?? JSONObject()
          merged[position] = .object(try StrategicMerge.merge(object, into: old, field.patchSchema))
        } else {
          positions[value] = merged.count
          merged.append(
            .object(try StrategicMerge.merge(object, into: JSONObject(), field.patchSchema)))
        }
      }
      return merged
    }
  }
}

/// The element order that a patch requests for a list.
private struct ElementOrder {
  /// The position of each element, or of the value of its merge key.
  private var positions: [JSONValue: Int] = [:]
  private let key: String?

  init(_ order: JSONValue, key: String?) throws(StrategicMergeError) {
    self.key = key
    guard let elements = order.array else { throw .elementOrderMalformed }
    for (position, element) in elements.enumerated() {
      guard let value = Self.mergeKeyValue(element, key) else { throw .elementOrderMalformed }
      positions[value] = positions[value] ?? position
    }
  }

  private static func mergeKeyValue(_ element: JSONValue, _ key: String?) -> JSONValue? {
    guard let key, element.object != nil else { return element }
    return element[key]
  }

  private func position(of element: JSONValue) -> Int? {
    Self.mergeKeyValue(element, key).flatMap { positions[$0] }
  }

  /// Throws unless every element of the patch is listed, in the same order.
  func validateOrder(_ patch: [JSONValue], of list: String) throws(StrategicMergeError) {
    guard !positions.isEmpty else { return }
    var last = -1
    for element in patch {
      guard let position = position(of: element), position >= last else {
        throw .elementOrderDiffers(list)
      }
      last = position
    }
  }

  /// Returns the listed elements in the requested order. Each other element is placed before the
  /// first listed element that followed it in the old list.
  func reordered(_ merged: [JSONValue], as old: [JSONValue]) -> [JSONValue] {
    var oldPositions: [JSONValue: Int] = [:]
    for (position, element) in old.enumerated() {
      if let value = Self.mergeKeyValue(element, key), oldPositions[value] == nil {
        oldPositions[value] = position
      }
    }
    let named = merged.enumerated().compactMap { index, element in
      position(of: element).map { (place: $0, index: index) }
    }.sorted { ($0.place, $0.index) < ($1.place, $1.index) }.map { merged[$0.index] }
    let others = merged.filter { position(of: $0) == nil }.map { element in
      (element: element, oldPlace: Self.mergeKeyValue(element, key).flatMap { oldPositions[$0] })
    }
    var result: [JSONValue] = []
    var rest = others[...]
    for element in named {
      let oldPosition = Self.mergeKeyValue(element, key).flatMap { oldPositions[$0] }
      while let other = rest.first, let oldPosition,
        let otherPosition = other.oldPlace, otherPosition < oldPosition
      {
        result.append(other.element)
        rest = rest.dropFirst()
      }
      result.append(element)
    }
    return result + rest.map { $0.element }
  }
}

extension String {
  fileprivate var isPatchDirective: Bool {
    self == PatchDirective.patch || self == PatchDirective.retainKeys
      || utf8.starts(with: PatchDirective.elementOrder.utf8)
      || utf8.starts(with: PatchDirective.deleteFromList.utf8)
  }
}
