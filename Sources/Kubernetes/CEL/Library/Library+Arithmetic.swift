import Base

extension Library {
  /// Adds `+`, `-`, `*`, `/` and `%`. Overflow is an error, except for doubles.
  mutating func addArithmetic() {
    for type in [CELType.int, .uint] {
      addInteger("_+_", [type, type], type) { $0 + $1 }
      addInteger("_-_", [type, type], type) { $0 - $1 }
      addInteger("_*_", [type, type], type) {
        let (product, overflows) = $0.multipliedReportingOverflow(by: $1)
        return overflows ? .max : product
      }
      addInteger("_/_", [type, type], type) { left, right throws(CELRuntimeError) in
        guard right != 0 else { throw .failed("division by zero") }
        return left / right
      }
      addInteger("_%_", [type, type], type) { left, right throws(CELRuntimeError) in
        guard right != 0 else { throw .failed("modulus by zero") }
        // The remainder overflows if the quotient does.
        return left == Int64.min && right == -1 ? .max : left % right
      }
    }
    add("-_", [.int], .int) { arguments throws(CELRuntimeError) in
      try Value(-arguments.int128(0), as: .int)
    }
    add("-_", [.double], .double) { .double(-$0.double(0)) }
    add("_+_", [.double, .double], .double) { .double($0.double(0) + $0.double(1)) }
    add("_-_", [.double, .double], .double) { .double($0.double(0) - $0.double(1)) }
    add("_*_", [.double, .double], .double) { .double($0.double(0) * $0.double(1)) }
    add("_/_", [.double, .double], .double) { .double($0.double(0) / $0.double(1)) }

    addInteger("_+_", [.duration, .duration], .duration) { $0 + $1 }
    addInteger("_-_", [.duration, .duration], .duration) { $0 - $1 }
    addInteger("_+_", [.timestamp, .duration], .timestamp) { $0 + $1 }
    addInteger("_+_", [.duration, .timestamp], .timestamp) { $0 + $1 }
    addInteger("_-_", [.timestamp, .duration], .timestamp) { $0 - $1 }
    addInteger("_-_", [.timestamp, .timestamp], .duration) { $0 - $1 }

    let concatenationCost: Overload.SizeFunction = { Cost.ofTraversal(over: $0[0] + $0[1]) }
    add("_+_", [.string, .string], .string, cost: concatenationCost, resultSize: .sum) {
      .string(Bytes(joining: [$0.bytes(0), $0.bytes(1)]))
    }
    add("_+_", [.bytes, .bytes], .bytes, cost: concatenationCost, resultSize: .sum) {
      .bytes(Bytes(joining: [$0.bytes(0), $0.bytes(1)]))
    }
    var lists = Overload(
      parameters: [.list(.first), .list(.first)], result: .list(.first), resultSize: .sum
    ) {
      .list($0.list(0).joined(with: $0.items(1)))
    }
    // Kubernetes' estimate is 1, since it joins lists without a copy.
    lists.runtimeCost = { (($0[0].size + $0[1].size) / 10).rounded(.down) }
    add("_+_", lists)
  }

  private mutating func addInteger(
    _ name: String, _ parameters: [CELType], _ result: CELType,
    _ calculate: @escaping @Sendable (Int128, Int128) throws(CELRuntimeError) -> Int128
  ) {
    add(name, parameters, result) { arguments throws(CELRuntimeError) in
      try Value(try calculate(arguments.int128(0), arguments.int128(1)), as: result)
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
