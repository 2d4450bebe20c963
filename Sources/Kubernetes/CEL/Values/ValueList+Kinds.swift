import Base

extension ValueList {
  /// Implements `==`. Item order matters only if this list, the left operand, is atomic.
  func equals(_ other: ValueList) -> Bool {
    guard items.count == other.items.count else { return false }
    if zip(items, other.items).allSatisfy({ $0.equals($1) }) { return true }
    return kind != .atomic
      && Set(items.map(HashableValue.init)) == Set(other.items.map(HashableValue.init))
  }

  /// Returns the result of `+`. In a set or a map list, an item of the right operand replaces the
  /// matching item, and is appended only if there is none.
  func concatenated(with other: [Value]) -> ValueList {
    guard kind != .atomic else { return ValueList(items + other) }
    var all = items
    var positions = Dictionary(zip(items.map(hashableKey), items.indices)) { first, _ in first }
    for item in other {
      let position = positions[hashableKey(of: item), default: all.count]
      positions[hashableKey(of: item)] = position
      if position < all.count { all[position] = item } else { all.append(item) }
    }
    return ValueList(all, kind: kind)
  }

  private func hashableKey(of item: Value) -> HashableValue {
    guard case .map(let keys) = kind, case .map(let fields) = item else {
      return HashableValue(item)
    }
    return HashableValue(Value(keys.map { fields[Value($0)] ?? .null }))
  }
}

/// A hashable form of a value that is equal for values that are equal in CEL, so that sets are
/// compared in linear time. No schema puts optional or opaque values in a list; they are
/// represented by their text.
private indirect enum HashableValue: Hashable {
  case integer(Int128, type: String)
  case text(Bytes, type: String)
  case list([HashableValue])
  case set(Set<HashableValue>)
  case map([HashableValue: HashableValue])

  init(_ value: Value) {
    if let number = value.integerValue {
      self = .integer(number, type: "number")
      return
    }
    switch value {
    case .string(let bytes), .bytes(let bytes): self = .text(bytes, type: value.typeName)
    case .timestamp(let time): self = .integer(time.nanoseconds, type: value.typeName)
    case .list(let list):
      let items = list.items.map(HashableValue.init)
      self = list.kind == .atomic ? .list(items) : .set(Set(items))
    case .map(let map):
      self = .map(
        Dictionary(map.entries.map { (HashableValue($0), HashableValue($1)) }) { first, _ in first }
      )
    case .null, .bool, .int, .uint, .double, .duration, .type, .optional, .opaque:
      self = .text(Bytes(value.plainText), type: value.typeName)
    }
  }
}
