extension Library {
  /// Adds Kubernetes' functions of lists, and those that take lists for sets.
  mutating func addLists() {
    let eachItem: Overload.Measure = { $0[0] }
    for (type, zero) in [
      (ValueType.int, Value.int(0)), (.uint, .uint(0)), (.double, .double(0)),
      (.duration, .duration(nanoseconds: 0)),
    ] {
      guard let plus = self["_+_"]?.first(where: { $0.parameters == [type, type] })?.body else {
        preconditionFailure("arithmetic is added before lists")
      }
      add(".sum", [.list(type)], type, cost: eachItem) { arguments throws(EvaluationError) in
        var sum = zero
        for item in arguments.items(0) {
          guard type.admits(item) else { throw .noOverload }
          sum = try plus(Arguments(values: [sum, item]))
        }
        return sum
      }
    }
    for type in Self.orderedTypes {
      for (name, better) in [("min", -1), ("max", 1)] {
        add("." + name, [.list(type)], type, cost: eachItem, growth: .itemOfFirst) {
          arguments throws(EvaluationError) in
          guard var best = arguments.items(0).first else {
            throw .failed("\(name) called on empty list")
          }
          for item in arguments.items(0).dropFirst() where try Self.order(item, best) == better {
            best = item
          }
          return best
        }
      }
      add(".isSorted", [.list(type)], .bool, cost: eachItem) { arguments throws(EvaluationError) in
        let items = arguments.items(0)
        for (earlier, later) in zip(items, items.dropFirst())
        where try Self.order(earlier, later) > 0 { return .bool(false) }
        return .bool(true)
      }
    }
    add(".indexOf", [.list(.first), .first], .int, cost: eachItem) {
      .int(Int64($0.items(0).firstIndex(where: $0[1].equals) ?? -1))
    }
    add(".lastIndexOf", [.list(.first), .first], .int, cost: eachItem) {
      .int(Int64($0.items(0).lastIndex(where: $0[1].equals) ?? -1))
    }

    let two: [ValueType] = [.list(.first), .list(.first)]
    @Sendable func contains(_ list: [Value], _ items: [Value]) -> Bool {
      items.allSatisfy { list.contains(where: $0.equals) }
    }
    add("sets.contains", two, .bool, cost: { 1 + $0[0] * $0[1] }) {
      .bool(contains($0.items(0), $0.items(1)))
    }
    add("sets.equivalent", two, .bool, cost: { 1 + 2 * $0[0] * $0[1] }) {
      .bool(contains($0.items(0), $0.items(1)) && contains($0.items(1), $0.items(0)))
    }
    add("sets.intersects", two, .bool, cost: { 1 + $0[0] * $0[1] }) { arguments in
      .bool(arguments.items(0).contains { contains(arguments.items(1), [$0]) })
    }
  }

  private static func order(_ left: Value, _ right: Value) throws(EvaluationError) -> Int {
    guard let order = left.order(beside: right) else { throw .noOverload }
    return order
  }
}
