extension FunctionLibrary {
  /// Adds the Kubernetes list functions, and the functions that treat lists as sets.
  mutating func addListFunctions() {
    let linearCost: Overload.SizeFunction = { $0[0] }
    for (type, zero) in [
      (CELType.int, Value.int(0)), (.uint, .uint(0)), (.double, .double(0)),
      (.duration, .duration(nanoseconds: 0)),
    ] {
      guard let plus = self["_+_"]?.first(where: { $0.parameters == [type, type] })?.body else {
        preconditionFailure("arithmetic is added before lists")
      }
      addFunction(".sum", [.list(type)], type, cost: linearCost) {
        arguments throws(CELRuntimeError) in
        var sum = zero
        for item in arguments.listItems(0) {
          guard type.matchesValue(item) else { throw .noOverload }
          sum = try plus(FunctionArguments(values: [sum, item]))
        }
        return sum
      }
    }
    for type in Self.orderedTypes {
      for (name, preferredOrder) in [("min", -1), ("max", 1)] {
        addFunction("." + name, [.list(type)], type, cost: linearCost, resultSize: .itemOfFirst) {
          arguments throws(CELRuntimeError) in
          guard var best = arguments.listItems(0).first else {
            throw .failed("\(name) called on empty list")
          }
          for item in arguments.listItems(0).dropFirst()
          where try Self.compare(item, best) == preferredOrder {
            best = item
          }
          return best
        }
      }
      addFunction(".isSorted", [.list(type)], .bool, cost: linearCost) {
        arguments throws(CELRuntimeError) in
        let items = arguments.listItems(0)
        for (earlier, later) in zip(items, items.dropFirst())
        where try Self.compare(earlier, later) > 0 { return .bool(false) }
        return .bool(true)
      }
    }
    addFunction(".indexOf", [.list(.first), .first], .int, cost: linearCost) {
      .int(Int64($0.listItems(0).firstIndex(where: $0[1].equals) ?? -1))
    }
    addFunction(".lastIndexOf", [.list(.first), .first], .int, cost: linearCost) {
      .int(Int64($0.listItems(0).lastIndex(where: $0[1].equals) ?? -1))
    }

    let twoLists: [CELType] = [.list(.first), .list(.first)]
    @Sendable func containsAll(_ list: [Value], _ items: [Value]) -> Bool {
      items.allSatisfy { list.contains(where: $0.equals) }
    }
    addFunction("sets.contains", twoLists, .bool, cost: { 1 + $0[0] * $0[1] }) {
      .bool(containsAll($0.listItems(0), $0.listItems(1)))
    }
    addFunction("sets.equivalent", twoLists, .bool, cost: { 1 + 2 * $0[0] * $0[1] }) {
      .bool(
        containsAll($0.listItems(0), $0.listItems(1))
          && containsAll($0.listItems(1), $0.listItems(0)))
    }
    addFunction("sets.intersects", twoLists, .bool, cost: { 1 + $0[0] * $0[1] }) { arguments in
      .bool(arguments.listItems(0).contains { containsAll(arguments.listItems(1), [$0]) })
    }
  }

  /// Adds the functions of CEL's list extension.
  mutating func addListTransforms() {
    let (list, linearCost): (CELType, Overload.SizeFunction) = (.list(.first), { 11 + $0[0] })
    let quadraticCost: Overload.SizeFunction = { 11 + 2 * $0[0] * $0[0] }
    addFunction(".reverse", [list], list, cost: linearCost, resultSize: .likeFirst) {
      Value($0.listItems(0).reversed())
    }
    addFunction(".slice", [list, .int, .int], list, cost: linearCost, resultSize: .likeFirst) {
      arguments throws(CELRuntimeError) in
      let (items, start, end) = (
        arguments.listItems(0), arguments.intValue(1), arguments.intValue(2)
      )
      guard 0 <= start, start <= end, end <= items.count else {
        throw .failed("cannot slice(\(start), \(end)) a list of length \(items.count)")
      }
      return Value(Array(items[Int(start)..<Int(end)]))
    }
    addFunction(".distinct", [list], list, cost: quadraticCost, resultSize: .likeFirst) {
      arguments in
      Value(
        arguments.listItems(0).reduce(into: []) {
          if !$0.contains(where: $1.equals) { $0.append($1) }
        })
    }
    addFunction(".flatten", [.list(list)], list, cost: linearCost) {
      Value(Self.flattened($0.listItems(0), 1))
    }
    addFunction(".flatten", [.list(.dyn), .int], .list(.dyn), cost: linearCost) {
      arguments throws(CELRuntimeError) in
      guard arguments.intValue(1) >= 0 else { throw .failed("level must be non-negative") }
      return Value(Self.flattened(arguments.listItems(0), arguments.intValue(1)))
    }
    addFunction(".sort", [list], list, cost: quadraticCost, resultSize: .likeFirst) {
      arguments throws(CELRuntimeError) in
      try Self.sortedByKey(arguments.listItems(0).map { ($0, $0) })
    }
    addFunction("@sortPairs", [.list(.list(.dyn))], .list(.dyn), cost: quadraticCost) {
      arguments throws(CELRuntimeError) in
      try Self.sortedByKey(
        arguments.listItems(0).map { FunctionArguments(values: [$0]).listItems(0) }.map {
          ($0[0], $0[1])
        })
    }
    let rangeCost: Overload.ValueCost = {
      max(0, Double(FunctionArguments(values: $0).intValue(0)))
    }
    addFunction("lists.range", [.int], .list(.int), runtimeCost: rangeCost) {
      Value((0..<max(0, $0.intValue(0))).map(Value.int))
    }
  }

  private static func flattened(_ items: [Value], _ depth: Int64) -> [Value] {
    items.flatMap { item -> [Value] in
      guard depth > 0, case .list(let list) = item else { return [item] }
      return flattened(list.items, depth - 1)
    }
  }

  private static func sortedByKey(_ pairs: [(item: Value, key: Value)]) throws(CELRuntimeError)
    -> Value
  {
    for pair in pairs { _ = try compare(pair.key, pairs[0].key) }
    return Value(pairs.sorted { $0.key.order(relativeTo: $1.key) == -1 }.map(\.item))
  }

  private static func compare(_ left: Value, _ right: Value) throws(CELRuntimeError) -> Int {
    guard let order = left.order(relativeTo: right) else { throw .noOverload }
    return order
  }
}
