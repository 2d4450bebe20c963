import Base

extension ValueList {
  /// The order of the items counts only where this list, the left operand, is atomic.
  func equals(_ other: ValueList) -> Bool {
    guard items.count == other.items.count else { return false }
    if zip(items, other.items).allSatisfy({ $0.equals($1) }) { return true }
    return kind != .atomic && Set(items.map(Hashed.init)) == Set(other.items.map(Hashed.init))
  }

  /// Returns the result of `+`. In a set or a map list, an item of the right operand takes the
  /// place of its counterpart, and is appended only where it has none.
  func joined(with other: [Value]) -> ValueList {
    guard kind != .atomic else { return ValueList(items + other) }
    var all = items
    var places = Dictionary(zip(items.map(identity), items.indices)) { first, _ in first }
    for item in other {
      let place = places[identity(of: item), default: all.count]
      places[identity(of: item)] = place
      if place < all.count { all[place] = item } else { all.append(item) }
    }
    return ValueList(all, kind: kind)
  }

  private func identity(of item: Value) -> Hashed {
    guard case .map(let keys) = kind, case .map(let fields) = item else { return Hashed(item) }
    return Hashed(Value(keys.map { fields[Value($0)] ?? .null }))
  }
}

/// This makes a value hashable by CEL's equality, so that sets are compared in linear time.
private struct Hashed: Hashable {
  let value: Value

  init(_ value: Value) { self.value = value }

  static func == (left: Hashed, right: Hashed) -> Bool { left.value.equals(right.value) }

  func hash(into hasher: inout Hasher) {
    switch value {
    case .null, .optional(nil), .opaque: break
    case .bool(let flag): hasher.combine(flag)
    case .int(let number), .duration(let number): hasher.combine(Double(number))
    case .uint(let number): hasher.combine(Double(number))
    case .double(let number): hasher.combine(number)
    case .string(let bytes), .bytes(let bytes): hasher.combine(bytes)
    case .timestamp(let time): hasher.combine(time.nanoseconds)
    case .type(let name): hasher.combine(name)
    case .optional(let held?): hasher.combine(Hashed(held))
    // A sum does not depend on the order of its parts.
    case .list(let list): hasher.combine(list.items.reduce(0) { $0 &+ Hashed($1).hashValue })
    case .map(let map):
      hasher.combine(map.entries.reduce(0) { $0 &+ [Hashed($1.key), Hashed($1.value)].hashValue })
    }
  }
}
