public import Objects

/// The CEL value of a quantity such as `1.5Gi`.
private struct QuantityValue: OpaqueValue, CustomStringConvertible {
  static let typeName = "kubernetes.Quantity"

  let amount: Quantity
  /// Whether the quantity has a fraction and a binary suffix. Kubernetes never treats such a value
  /// as an integer.
  var hasFraction = false

  static func == (left: Self, right: Self) -> Bool { left.amount == right.amount }

  var description: String { "\(amount)" }

  var integer: Int64? {
    !hasFraction && amount.isInteger && Quantity(amount.value) == amount ? amount.value : nil
  }
}

extension Value {
  public init(quantity: Quantity) { self = .opaque(QuantityValue(amount: quantity)) }
}

extension CELType {
  public static let quantity = QuantityValue.type
}

extension FunctionLibrary {
  mutating func addQuantityFunctions() {
    let type = QuantityValue.type
    @Sendable func quantityArgument(_ arguments: FunctionArguments, _ index: Int = 0)
      -> QuantityValue
    {
      arguments.opaqueValue(index, QuantityValue.self)
    }
    addFunction("isQuantity", [.string], .bool, cost: Self.traversalCost) {
      .bool(Quantity($0.stringValue(0)) != nil)
    }
    addFunction("quantity", [.string], type, cost: Self.traversalCost, resultSize: .likeFirst) {
      arguments throws(CELRuntimeError) in
      let text = arguments.stringValue(0)
      guard let amount = Quantity(text) else {
        throw .failed(
          "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"
        )
      }
      return .opaque(
        QuantityValue(amount: amount, hasFraction: text.contains(".") && text.hasSuffix("i")))
    }
    addFunction("sign", [type], .int) {
      .int(quantityArgument($0).amount.isZero ? 0 : quantityArgument($0).amount.isNegative ? -1 : 1)
    }
    addFunction(".isInteger", [type], .bool) { .bool(quantityArgument($0).integer != nil) }
    addFunction(".asInteger", [type], .int) { arguments throws(CELRuntimeError) in
      guard let number = quantityArgument(arguments).integer else {
        throw .failed("cannot convert value to integer")
      }
      return .int(number)
    }
    addFunction(".asApproximateFloat", [type], .double) {
      .double(quantityArgument($0).amount.approximation)
    }
    addFunction(".isLessThan", [type, type], .bool) {
      .bool(quantityArgument($0).amount < quantityArgument($0, 1).amount)
    }
    addFunction(".isGreaterThan", [type, type], .bool) {
      .bool(quantityArgument($0).amount > quantityArgument($0, 1).amount)
    }
    addFunction(".compareTo", [type, type], .int) {
      let (left, right) = (quantityArgument($0).amount, quantityArgument($0, 1).amount)
      return .int(left == right ? 0 : left < right ? -1 : 1)
    }
    for other in [type, .int] {
      for name in [".add", ".sub"] {
        addFunction(name, [type, other], type, resultSize: .likeFirst) {
          arguments throws(CELRuntimeError) in
          let left = quantityArgument(arguments)
          let right =
            other == .int
            ? QuantityValue(amount: Quantity(arguments.intValue(1)))
            : quantityArgument(arguments, 1)
          let operation = name == ".add" ? left.amount.adding : left.amount.subtracting
          guard let amount = operation(right.amount) else { throw .failed("quantity overflow") }
          return .opaque(
            QuantityValue(amount: amount, hasFraction: left.hasFraction || right.hasFraction))
        }
      }
    }
  }
}

extension Quantity {
  /// The approximate value, computed from the smallest unit that does not overflow.
  fileprivate var approximation: Double {
    let scaled = [(nanoValue, 1e9), (milliValue, 1e3)].first { $0.0 != .max && $0.0 != .min }
    return scaled.map { Double($0) / $1 } ?? Double(value)
  }
}
