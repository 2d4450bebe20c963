import Base
import JSON

/// A table of defaults, stored as a tree so that an object is traversed once.
///
/// A row is a path, an operator and a value: `containers[].imagePullPolicy = "Always"`. It applies
/// if the field's parent exists and the field is absent, null or an empty string. With the operator
/// `~`, zero also counts as absent (for fields that are not pointers in Kubernetes' types).
struct DefaultsTree: Sendable {
  private var entries: [FieldNode] = []

  fileprivate var isEmpty: Bool { entries.isEmpty }

  fileprivate struct FieldNode: Sendable {
    let name: String
    let isList: Bool
    var value: JSONValue?
    var zeroIsAbsent = false
    var children = DefaultsTree()
  }

  /// An invalid row is a programmer error.
  @inline(never)
  init(_ rows: String) {
    for row in rows.split(byte: "\n") {
      let parts = row.split(byte: " ", maxSplits: 2)
      precondition(parts.count == 3 && (parts[1] == "=" || parts[1] == "~"), "bad row \(row)")
      guard let value = try? JSONValue(parsing: Bytes(String(parts[2]))) else {
        preconditionFailure("bad value in \(row)")
      }
      insert(parts[0].split(byte: ".")[...], value, zeroIsAbsent: parts[1] == "~")
    }
  }

  private init() {}

  private mutating func insert(
    _ path: ArraySlice<Substring>, _ value: JSONValue, zeroIsAbsent: Bool
  ) {
    guard let first = path.first else { return }
    let isList = first.hasSuffix("[]")
    let name = String(isList ? first.dropLast(2) : first)
    let position = entries.firstIndex { $0.name == name && $0.isList == isList } ?? entries.count
    if position == entries.count { entries.append(FieldNode(name: name, isList: isList)) }
    if path.count == 1 {
      precondition(entries[position].value == nil, "two rows for one path")
      entries[position].value = value
      entries[position].zeroIsAbsent = zeroIsAbsent
    } else {
      entries[position].children.insert(path.dropFirst(), value, zeroIsAbsent: zeroIsAbsent)
    }
  }

  /// Sets the missing fields, and returns whether there were any. An object that needs no defaults
  /// is not copied.
  @discardableResult
  func apply(to object: inout JSONObject) -> Bool {
    var isChanged = false
    for index in entries.indices {
      if entries.withElement(at: index, { $0.apply(to: &object) }) { isChanged = true }
    }
    return isChanged
  }

  /// Returns the elements of a list with defaults applied, or nil if none changed.
  fileprivate func applied(toEach list: JSONValue?) -> [JSONValue]? {
    guard case .array(let elements)? = list else { return nil }
    var changed: [JSONValue]?
    for (position, element) in elements.enumerated() {
      guard case .object(var nested) = element, apply(to: &nested) else { continue }
      changed = changed ?? elements
      changed?[position] = .object(nested)
    }
    return changed
  }
}

extension DefaultsTree.FieldNode {
  /// Sets the defaults of this field and of those below it. Returns whether there were any.
  fileprivate func apply(to object: inout JSONObject) -> Bool {
    let present = object[name]
    var isChanged = false
    if isAbsent(present), let value, present != value {
      object[name] = value
      isChanged = true
    }
    guard !children.isEmpty else { return isChanged }
    if isList {
      guard let elements = children.applied(toEach: present) else { return isChanged }
      object[name] = .array(elements)
    } else {
      guard case .object(var nested)? = isChanged ? value : present, children.apply(to: &nested)
      else { return isChanged }
      object[name] = .object(nested)
    }
    return true
  }

  private func isAbsent(_ value: JSONValue?) -> Bool {
    switch value {
    case nil, .null: true
    case .string(let text): text.isEmpty
    case .number(let number): zeroIsAbsent && number.int64 == 0
    case .bool, .array, .object: false
    }
  }
}
