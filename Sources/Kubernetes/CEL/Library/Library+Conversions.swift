import Base

extension Library {
  /// Adds the functions that are named after types.
  mutating func addConversions() {
    add("dyn", [.first], .dyn, growth: .likeFirst) { $0[0] }
    add("type", [.first], .type) { .type($0[0].typeName) }
    for type in Self.orderedTypes { add("\(type)", [type], type, growth: .likeFirst) { $0[0] } }
    for (type, other) in [(ValueType.int, ValueType.uint), (.uint, .int)] {
      add("\(type)", [other], type) { arguments throws(EvaluationError) in
        try Value(arguments.wide(0), as: type)
      }
      add("\(type)", [.double], type) { arguments throws(EvaluationError) in
        let number = arguments.double(0)
        // Go's CEL reports an overflow for int(-2^63 as a double) and for the uint of any negative
        // double, even -0.5. Rules have to fail here where they fail in Kubernetes.
        let fits = type == .int ? number > Double(Int64.min) : number >= 0
        return try Value(
          fits ? Int128(exactly: number.rounded(.towardZero)) ?? .max : .max, as: type)
      }
      add("double", [type], .double) { .double(Double($0.wide(0))) }
    }
    add("int", [.timestamp], .int) { .int($0.timestamp(0).seconds) }
    add("timestamp", [.int], .timestamp) { arguments throws(EvaluationError) in
      try Value(arguments.wide(0) * Timestamp.second, as: .timestamp)
    }
    for type in [ValueType.int, .uint, .double, .bool, .duration, .timestamp] {
      add("string", [type], .string, growth: .atMost { _ in 35 }) { Value($0[0].plainText) }
    }
    add("bytes", [.string], .bytes, cost: Self.onePass, growth: .likeFirst) { .bytes($0.bytes(0)) }
    add("string", [.bytes], .string, cost: Self.onePass, growth: .likeFirst) {
      arguments throws(EvaluationError) in
      guard arguments.bytes(0).utf8 != nil else {
        throw .failed("invalid UTF-8 in bytes, cannot convert to string")
      }
      return .string(arguments.bytes(0))
    }
    addReading(.int) { Int64($0).map(Value.int) }
    addReading(.uint) { $0.first == "+" || $0.first == "-" ? nil : UInt64($0).map(Value.uint) }
    addReading(.double) { text in
      // A number that is too large is an error, while "inf" is none.
      Double(text).flatMap { $0.isInfinite && text.contains(where: \.isNumber) ? nil : .double($0) }
    }
    addReading(.bool) { text in
      let truths = [
        true: ["1", "t", "T", "true", "TRUE", "True"],
        false: ["0", "f", "F", "false", "FALSE", "False"],
      ]
      return truths.first { $1.contains(text) }.map { .bool($0.key) }
    }
    addReading(.timestamp, refusal: "invalid timestamp argument") {
      Timestamp($0).map(Value.timestamp)
    }
    addReading(.duration, refusal: "invalid duration argument", Value.init(goDuration:))
  }

  /// Adds the conversion from a string. A constant is converted at once.
  private mutating func addReading(
    _ type: ValueType, refusal: String? = nil, _ read: @escaping @Sendable (String) -> Value?
  ) {
    let convert: @Sendable (Value) throws(EvaluationError) -> Value = {
      text throws(EvaluationError) in
      guard let value = read(text.plainText) else {
        throw .failed("type conversion error from 'string' to '\(type)'")
      }
      return value
    }
    var overload = Overload(parameters: [.string], result: type) {
      arguments throws(EvaluationError) in try convert(arguments[0])
    }
    overload.furtherCost = { ($0[0].extent / 100).rounded(.down) }
    overload.preparation = .init(argument: 0, refusal: refusal) {
      constant throws(EvaluationError) in
      let value = try convert(constant)
      return { _ in value }
    }
    add("\(type)", overload)
  }
}
