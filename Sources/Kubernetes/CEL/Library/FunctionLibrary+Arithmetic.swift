import Base

extension FunctionLibrary {
  /// Adds `+`, `-`, `*`, `/` and `%`. Overflow is an error, except for doubles.
  mutating func addArithmeticOperators() {
    for type in [CELType.int, .uint] {
      addIntegerOperator("_+_", [type, type], type) { $0 + $1 }
      addIntegerOperator("_-_", [type, type], type) { $0 - $1 }
      addIntegerOperator("_*_", [type, type], type) {
        let (product, overflows) = $0.multipliedReportingOverflow(by: $1)
        return overflows ? .max : product
      }
      addIntegerOperator("_/_", [type, type], type) { left, right throws(CELRuntimeError) in
        guard right != 0 else { throw .failed("division by zero") }
        return left / right
      }
      addIntegerOperator("_%_", [type, type], type) { left, right throws(CELRuntimeError) in
        guard right != 0 else { throw .failed("modulus by zero") }
        // The remainder overflows if the quotient does.
        return left == Int64.min && right == -1 ? .max : left % right
      }
    }
    addFunction("-_", [.int], .int) { arguments throws(CELRuntimeError) in
      try Value(-arguments.int128Value(0), as: .int)
    }
    addFunction("-_", [.double], .double) { .double(-$0.doubleValue(0)) }
    let doubleOperators: [(String, @Sendable (Double, Double) -> Double)] = [
      ("_+_", { $0 + $1 }), ("_-_", { $0 - $1 }), ("_*_", { $0 * $1 }), ("_/_", { $0 / $1 }),
    ]
    for (name, calculate) in doubleOperators {
      addFunction(name, [.double, .double], .double) {
        .double(calculate($0.doubleValue(0), $0.doubleValue(1)))
      }
    }

    addIntegerOperator("_+_", [.duration, .duration], .duration) { $0 + $1 }
    addIntegerOperator("_-_", [.duration, .duration], .duration) { $0 - $1 }
    addIntegerOperator("_+_", [.timestamp, .duration], .timestamp) { $0 + $1 }
    addIntegerOperator("_+_", [.duration, .timestamp], .timestamp) { $0 + $1 }
    addIntegerOperator("_-_", [.timestamp, .duration], .timestamp) { $0 - $1 }
    addIntegerOperator("_-_", [.timestamp, .timestamp], .duration) { $0 - $1 }

    let concatenationCost: Overload.SizeFunction = {
      EvaluationCost.ofTraversal(over: $0[0] + $0[1])
    }
    addFunction("_+_", [.string, .string], .string, cost: concatenationCost, resultSize: .sum) {
      .string(Bytes(joining: [$0.bytesValue(0), $0.bytesValue(1)]))
    }
    addFunction("_+_", [.bytes, .bytes], .bytes, cost: concatenationCost, resultSize: .sum) {
      .bytes(Bytes(joining: [$0.bytesValue(0), $0.bytesValue(1)]))
    }
    // Charge for the copy only at run time. Kubernetes estimates a cost of 1, because it joins
    // lists without copying them.
    let copyCost: Overload.ValueCost = { (($0[0].size + $0[1].size) / 10).rounded(.down) }
    let list = CELType.list(.first)
    addFunction("_+_", [list, list], list, runtimeCost: copyCost, resultSize: .sum) {
      .list($0.listValue(0).concatenated(with: $0.listItems(1)))
    }
  }

  private mutating func addIntegerOperator(
    _ name: String, _ parameters: [CELType], _ result: CELType,
    _ calculate: @escaping @Sendable (Int128, Int128) throws(CELRuntimeError) -> Int128
  ) {
    addFunction(name, parameters, result) { arguments throws(CELRuntimeError) in
      try Value(try calculate(arguments.int128Value(0), arguments.int128Value(1)), as: result)
    }
  }
}

extension Value {
  /// Creates an `int`, a `uint`, a timestamp or a duration. Throws if the number is out of range.
  init(_ number: Int128, as type: CELType) throws(CELRuntimeError) {
    let (value, kind): (Value?, String) =
      switch type {
      case .uint: (UInt64(exactly: number).map(Value.uint), "unsigned integer")
      case .timestamp: (Timestamp(nanoseconds: number).map(Value.timestamp), "timestamp")
      case .duration: (Int64(exactly: number).map(Value.duration), "integer")
      default: (Int64(exactly: number).map(Value.int), "integer")
      }
    guard let value else { throw .failed("\(kind) overflow") }
    self = value
  }
}
