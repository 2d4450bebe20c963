/// A JSON patch (RFC 6902): a list of operations that are applied atomically, in order.
///
/// Like kube-apiserver's library, it allows three things that the RFC does not: `replace` adds a
/// missing member, `test` treats a missing member as null, and a negative array index counts from
/// the end.
public struct JSONPatch: Hashable, Sendable {
  public let operations: [Operation]

  public enum Operation: Hashable, Sendable {
    case add(JSONPointer, JSONValue)
    case remove(JSONPointer)
    case replace(JSONPointer, JSONValue)
    case move(from: JSONPointer, to: JSONPointer)
    case copy(from: JSONPointer, to: JSONPointer)
    case test(JSONPointer, JSONValue)
  }

  /// The same limit as in kube-apiserver.
  public static let operationsMax = 10_000
  /// The number of bytes that one patch may copy, or move to a greater depth.
  public static let copiedBytesMax = 3 << 20
  /// The number of array elements that the insertions and removals of one patch may shift.
  static let shiftsMax = 1 << 26
  /// The maximum number of operations for which member order is preserved. A longer patch may
  /// reorder the members of large objects.
  private static let orderedOperationsMax = 64

  public init(_ operations: [Operation]) {
    self.operations = operations
  }

  public init(_ document: JSONValue) throws(JSONPatchError) {
    guard let elements = document.array else { throw .notAnArray }
    guard elements.count <= Self.operationsMax else { throw .tooManyOperations(elements.count) }
    operations = try elements.enumerated().map { index, element throws(JSONPatchError) in
      try Operation(element, index: index)
    }
  }

  /// Returns `target` with all operations applied, or throws the first failure.
  public func apply(to target: JSONValue) throws(JSONPatchError) -> JSONValue {
    var result = target
    var budget = PatchBudget(keepsOrder: operations.count <= Self.orderedOperationsMax)
    for (index, operation) in operations.enumerated() {
      do { try operation.apply(to: &result, &budget) } catch { throw .failed(index: index, error) }
    }
    return result
  }
}

/// An error in parsing or applying a JSON patch.
public enum JSONPatchError: Error, Hashable, Sendable {
  case notAnArray
  case tooManyOperations(Int)
  /// An operation lacks a member, or the member is of the wrong type.
  case malformed(index: Int, member: String)
  case unknownOperation(index: Int, String)
  case failed(index: Int, JSONPatchFailure)
}

/// The reason why an operation cannot be applied.
public enum JSONPatchFailure: Error, Hashable, Sendable {
  case pathNotFound(JSONPointer)
  case invalidIndex(JSONPointer)
  case testFailed(JSONPointer)
  case movedIntoItself(JSONPointer)
  case copyLimitExceeded
  /// The result would be nested deeper than a parser accepts.
  case tooDeep
}

/// The work that the remaining operations of a patch may do.
private struct PatchBudget {
  let keepsOrder: Bool
  var bytes = JSONPatch.copiedBytesMax
  var shifts = JSONPatch.shiftsMax

  /// Checks that inserting `value` at `path` stays within the copy and depth limits. `isCopy` is
  /// false if the value comes from the patch rather than from the document.
  mutating func chargeForInsertion(_ value: JSONValue, at path: JSONPointer, isCopy: Bool)
    throws(JSONPatchFailure)
  {
    let size = JSONSize(of: value)
    if isCopy { bytes -= size.bytes }
    guard bytes >= 0 else { throw .copyLimitExceeded }
    guard path.tokens.count + size.depth <= JSONOptions().depthMax else { throw .tooDeep }
  }

  mutating func chargeForShifts(_ count: Int) throws(JSONPatchFailure) {
    shifts -= count
    guard shifts >= 0 else { throw .copyLimitExceeded }
  }
}

extension JSONPatch.Operation {
  fileprivate init(_ json: JSONValue, index: Int) throws(JSONPatchError) {
    guard let name = json["op"]?.string else { throw .malformed(index: index, member: "op") }
    func pointer(_ member: String) throws(JSONPatchError) -> JSONPointer {
      guard let pointer = json[member]?.string.flatMap({ JSONPointer($0) }) else {
        throw .malformed(index: index, member: member)
      }
      return pointer
    }
    func value() throws(JSONPatchError) -> JSONValue {
      guard let value = json["value"] else { throw .malformed(index: index, member: "value") }
      return value
    }
    switch name {
    case "add": self = .add(try pointer("path"), try value())
    case "remove": self = .remove(try pointer("path"))
    case "replace": self = .replace(try pointer("path"), try value())
    case "move": self = .move(from: try pointer("from"), to: try pointer("path"))
    case "copy": self = .copy(from: try pointer("from"), to: try pointer("path"))
    case "test": self = .test(try pointer("path"), try value())
    default: throw .unknownOperation(index: index, name)
    }
  }

  fileprivate func apply(
    to target: inout JSONValue, _ budget: inout PatchBudget
  ) throws(JSONPatchFailure) {
    switch self {
    case .add(let path, let value):
      try budget.chargeForInsertion(value, at: path, isCopy: false)
      try target.applyEdit(.add(value), at: path, &budget)
    case .remove(let path): try target.applyEdit(.remove, at: path, &budget)
    case .replace(let path, let value):
      try budget.chargeForInsertion(value, at: path, isCopy: false)
      try target.applyEdit(.replace(value), at: path, &budget)
    case .move(let source, let path):
      guard let value = target[source] else { throw .pathNotFound(source) }
      if source == path { return }
      if source.isPrefix(of: path) { throw .movedIntoItself(path) }
      if path.tokens.count > source.tokens.count {
        try budget.chargeForInsertion(value, at: path, isCopy: true)
      }
      try target.applyEdit(.remove, at: source, &budget)
      try target.applyEdit(.add(value), at: path, &budget)
    case .copy(let source, let path):
      guard let value = target[source] else { throw .pathNotFound(source) }
      try budget.chargeForInsertion(value, at: path, isCopy: true)
      try target.applyEdit(.add(value), at: path, &budget)
    case .test(let path, let value):
      let isMember = target[JSONPointer(path.tokens.dropLast())]?.object != nil
      let found = target[path]
      guard found != nil || isMember else { throw .pathNotFound(path) }
      if !(found ?? .null).isSemanticallySame(as: value) { throw .testFailed(path) }
    }
  }
}

extension JSONValue {
  /// Compares as `==` does, except that numbers are compared by numeric value (RFC 6902 section
  /// 4.6).
  fileprivate func isSemanticallySame(as other: JSONValue) -> Bool {
    switch (self, other) {
    case (.number(let left), .number(let right)):
      // Very long numbers are compared only as text, because converting them for every operation
      // would be slow.
      left == right
        || (left.text.utf8.count <= 1024 && left.double != nil && left.double == right.double)
    case (.array(let left), .array(let right)):
      left.count == right.count && zip(left, right).allSatisfy { $0.isSemanticallySame(as: $1) }
    case (.object(let left), .object(let right)):
      left.count == right.count
        && left.members.allSatisfy { member in
          right[member.name].map { member.value.isSemanticallySame(as: $0) } ?? false
        }
    case (.null, _), (.bool, _), (.number, _), (.string, _), (.array, _), (.object, _):
      self == other
    }
  }

  fileprivate mutating func applyEdit(
    _ edit: PatchEdit, at pointer: JSONPointer, _ budget: inout PatchBudget
  ) throws(JSONPatchFailure) {
    guard pointer.tokens.isEmpty else {
      return try applyNestedEdit(edit, pointer, depth: 0, &budget)
    }
    switch edit {
    case .add(let value), .replace(let value): self = value
    case .remove: throw .pathNotFound(pointer)
    }
  }

  /// Removes each nested value before editing it, to avoid copy-on-write.
  private mutating func applyNestedEdit(
    _ edit: PatchEdit, _ pointer: JSONPointer, depth: Int, _ budget: inout PatchBudget
  ) throws(JSONPatchFailure) {
    let token = pointer.tokens[depth]
    let isLast = depth == pointer.tokens.count - 1
    if var object = self.object {
      self = .null
      if isLast {
        try object.applyEdit(edit, member: token, at: pointer, &budget)
      } else {
        guard var inner = object[token] else { throw .pathNotFound(pointer) }
        object[token] = .null
        try inner.applyNestedEdit(edit, pointer, depth: depth + 1, &budget)
        object[token] = inner
      }
      self = .object(object)
    } else if var elements = self.array {
      self = .null
      if isLast {
        try elements.applyEdit(edit, position: token, at: pointer, &budget)
      } else {
        guard let position = JSONPointer.arrayIndex(token, count: elements.count) else {
          throw .pathNotFound(pointer)
        }
        var inner = elements[position]
        elements[position] = .null
        try inner.applyNestedEdit(edit, pointer, depth: depth + 1, &budget)
        elements[position] = inner
      }
      self = .array(elements)
    } else {
      throw .pathNotFound(pointer)
    }
  }
}

/// The change that an operation makes at one location.
private enum PatchEdit {
  case add(JSONValue)
  case remove
  case replace(JSONValue)
}

extension JSONObject {
  fileprivate mutating func applyEdit(
    _ edit: PatchEdit, member: String, at pointer: JSONPointer, _ budget: inout PatchBudget
  ) throws(JSONPatchFailure) {
    switch edit {
    case .add(let value), .replace(let value): self[member] = value
    case .remove:
      guard self[member] != nil else { throw .pathNotFound(pointer) }
      if budget.keepsOrder { self[member] = nil } else { removeUnordered(member) }
    }
  }
}

extension [JSONValue] {
  fileprivate mutating func applyEdit(
    _ edit: PatchEdit, position token: String, at pointer: JSONPointer, _ budget: inout PatchBudget
  ) throws(JSONPatchFailure) {
    if case .add(let value) = edit {
      let position = token == "-" ? count : JSONPointer.arrayIndex(token, count: count + 1)
      guard let position else { throw .invalidIndex(pointer) }
      try budget.chargeForShifts(count - position)
      return insert(value, at: position)
    }
    guard let position = JSONPointer.arrayIndex(token, count: count) else {
      throw .pathNotFound(pointer)
    }
    if case .replace(let value) = edit { return self[position] = value }
    try budget.chargeForShifts(count - position)
    remove(at: position)
  }
}
