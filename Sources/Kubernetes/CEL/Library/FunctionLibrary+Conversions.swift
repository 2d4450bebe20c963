import Base

extension FunctionLibrary {
  /// Adds the functions that are named after types.
  mutating func addConversions() {
    addFunction("dyn", [.first], .dyn, resultSize: .likeFirst) { $0[0] }
    addFunction("type", [.first], .type) { .type($0[0].typeName) }
    for type in Self.orderedTypes {
      addFunction("\(type)", [type], type, resultSize: .likeFirst) { $0[0] }
    }
    for (type, other) in [(CELType.int, CELType.uint), (.uint, .int)] {
      addFunction("\(type)", [other], type) { arguments throws(CELRuntimeError) in
        try Value(arguments.int128Value(0), as: type)
      }
      addFunction("\(type)", [.double], type) { arguments throws(CELRuntimeError) in
        let number = arguments.doubleValue(0)
        // Go's CEL reports an overflow for int(-2^63 as a double) and for the uint of any negative
        // double, even -0.5. Rules have to fail here where they fail in Kubernetes.
        let fits = type == .int ? number > Double(Int64.min) : number >= 0
        return try Value(
          fits ? Int128(exactly: number.rounded(.towardZero)) ?? .max : .max, as: type)
      }
      addFunction("double", [type], .double) { .double(Double($0.int128Value(0))) }
    }
    addFunction("int", [.timestamp], .int) { .int($0.timestampValue(0).seconds) }
    addFunction("timestamp", [.int], .timestamp) { arguments throws(CELRuntimeError) in
      try Value(arguments.int128Value(0) * Timestamp.second, as: .timestamp)
    }
    for type in [CELType.int, .uint, .double, .bool, .duration, .timestamp] {
      addFunction("string", [type], .string, resultSize: .atMost { _ in 35 }) {
        Value($0[0].plainText)
      }
    }
    addFunction("bytes", [.string], .bytes, cost: Self.traversalCost, resultSize: .likeFirst) {
      .bytes($0.bytesValue(0))
    }
    addFunction("string", [.bytes], .string, cost: Self.traversalCost, resultSize: .likeFirst) {
      arguments throws(CELRuntimeError) in
      guard arguments.bytesValue(0).utf8 != nil else {
        throw .failed("invalid UTF-8 in bytes, cannot convert to string")
      }
      return .string(arguments.bytesValue(0))
    }
    addStringConversion(.int) { Int64($0).map(Value.int) }
    addStringConversion(.uint) {
      $0.first == "+" || $0.first == "-" ? nil : UInt64($0).map(Value.uint)
    }
    addStringConversion(.double) { text in
      // An out-of-range number is an error, but "inf" is not.
      Double(text).flatMap { $0.isInfinite && text.contains(where: \.isNumber) ? nil : .double($0) }
    }
    addStringConversion(.bool) { Bool(goText: $0).map(Value.bool) }
    addStringConversion(.timestamp, errorMessage: "invalid timestamp argument") {
      Timestamp($0).map(Value.timestamp)
    }
    addStringConversion(
      .duration, errorMessage: "invalid duration argument", Value.init(goDuration:))
  }

  /// Adds a conversion from a string to `type`. A constant is converted at compile time.
  private mutating func addStringConversion(
    _ type: CELType, errorMessage: String? = nil, _ parse: @escaping @Sendable (String) -> Value?
  ) {
    let convert: @Sendable (Value) throws(CELRuntimeError) -> Value = {
      text throws(CELRuntimeError) in
      guard let value = parse(text.plainText) else {
        throw .failed("type conversion error from 'string' to '\(type)'")
      }
      return value
    }
    let specializer = Overload.ConstantArgumentOptimizer(argument: 0, errorMessage: errorMessage) {
      constant throws(CELRuntimeError) in
      let value = try convert(constant)
      return { _ in value }
    }
    addFunction(
      "\(type)", [.string], type, runtimeCost: { ($0[0].size / 100).rounded(.down) },
      specializer: specializer
    ) { arguments throws(CELRuntimeError) in try convert(arguments[0]) }
  }
}
