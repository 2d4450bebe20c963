import Base

extension Library {
  /// Adds `+`, `-`, `*`, `/` and `%`. What does not fit its type is an error, but for doubles.
  mutating func addArithmetic() {
    for type in [ValueType.int, .uint] {
      addWhole("_+_", [type, type], type) { $0 + $1 }
      addWhole("_-_", [type, type], type) { $0 - $1 }
      addWhole("_*_", [type, type], type) {
        let (product, overflows) = $0.multipliedReportingOverflow(by: $1)
        return overflows ? .max : product
      }
      addWhole("_/_", [type, type], type) { left, right throws(EvaluationError) in
        guard right != 0 else { throw .failed("division by zero") }
        return left / right
      }
      addWhole("_%_", [type, type], type) { left, right throws(EvaluationError) in
        guard right != 0 else { throw .failed("modulus by zero") }
        // It overflows where the quotient does.
        return left == Int64.min && right == -1 ? .max : left % right
      }
    }
    add("-_", [.int], .int) { arguments throws(EvaluationError) in
      try Value(-arguments.wide(0), as: .int)
    }
    add("-_", [.double], .double) { .double(-$0.double(0)) }
    add("_+_", [.double, .double], .double) { .double($0.double(0) + $0.double(1)) }
    add("_-_", [.double, .double], .double) { .double($0.double(0) - $0.double(1)) }
    add("_*_", [.double, .double], .double) { .double($0.double(0) * $0.double(1)) }
    add("_/_", [.double, .double], .double) { .double($0.double(0) / $0.double(1)) }

    addWhole("_+_", [.duration, .duration], .duration) { $0 + $1 }
    addWhole("_-_", [.duration, .duration], .duration) { $0 - $1 }
    addWhole("_+_", [.timestamp, .duration], .timestamp) { $0 + $1 }
    addWhole("_+_", [.duration, .timestamp], .timestamp) { $0 + $1 }
    addWhole("_-_", [.timestamp, .duration], .timestamp) { $0 - $1 }
    addWhole("_-_", [.timestamp, .timestamp], .duration) { $0 - $1 }

    let both: Overload.Measure = { Cost.ofPass(over: $0[0] + $0[1]) }
    add("_+_", [.string, .string], .string, cost: both, growth: .sum) {
      .string(Bytes(joining: [$0.bytes(0), $0.bytes(1)]))
    }
    add("_+_", [.bytes, .bytes], .bytes, cost: both, growth: .sum) {
      .bytes(Bytes(joining: [$0.bytes(0), $0.bytes(1)]))
    }
    var lists = Overload(
      parameters: [.list(.first), .list(.first)], result: .list(.first), growth: .sum
    ) {
      .list($0.list(0).joined(with: $0.items(1)))
    }
    // Kubernetes' estimate is 1, since it joins lists without a copy.
    lists.furtherCost = { (($0[0].extent + $0[1].extent) / 10).rounded(.down) }
    add("_+_", lists)
  }

  private mutating func addWhole(
    _ name: String, _ parameters: [ValueType], _ result: ValueType,
    _ calculate: @escaping @Sendable (Int128, Int128) throws(EvaluationError) -> Int128
  ) {
    add(name, parameters, result) { arguments throws(EvaluationError) in
      try Value(try calculate(arguments.wide(0), arguments.wide(1)), as: result)
    }
  }
}

extension Value {
  /// Makes an `int`, a `uint` or a time of a number that has to fit it.
  init(_ number: Int128, as type: ValueType) throws(EvaluationError) {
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
