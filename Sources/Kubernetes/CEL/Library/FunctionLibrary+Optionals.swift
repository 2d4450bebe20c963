extension FunctionLibrary {
  /// Adds the functions of optional values, except `or` and `orValue`, which `TypeChecker` handles.
  mutating func addOptionalFunctions() {
    addFunction("optional.of", [.first], .optional(.first), resultSize: .likeFirst) {
      .optional($0[0])
    }
    addFunction("optional.ofNonZeroValue", [.first], .optional(.first), resultSize: .likeFirst) {
      .optional($0[0].isZero ? nil : $0[0])
    }
    addFunction("optional.none", [], .optional(.dyn), resultSize: .atMost { _ in 0 }) { _ in
      .optional(nil)
    }
    addFunction(".hasValue", [.optional(.first)], .bool) { .bool($0.optionalValue(0) != nil) }
    addFunction(".value", [.optional(.first)], .first, resultSize: .likeFirst) {
      arguments throws(CELRuntimeError) in
      guard let value = arguments.optionalValue(0) else {
        throw .failed("optional.none() dereference")
      }
      return value
    }
  }
}

extension Value {
  fileprivate var isZero: Bool {
    switch self {
    case .null, .bool(false), .int(0), .uint(0), .double(0), .duration(0): true
    case .string, .bytes, .list, .map: size == 0
    case .timestamp(let time): Timestamp(nanoseconds: time.nanoseconds - 1) == nil
    default: false
    }
  }
}
