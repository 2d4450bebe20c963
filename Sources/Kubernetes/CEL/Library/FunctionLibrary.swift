import Base

/// The functions that expressions may call.
public struct FunctionLibrary: Sendable {
  private var overloads: [String: [Overload]] = [:]
  /// The names of the opaque types that expressions may reference.
  private(set) var opaqueTypes: Set<String> = []
  /// The names of the types that a `Type{field: value}` literal can create. Each name also allows
  /// its nested types, such as `Object.spec` for `Object`.
  var structures: Set<String> = []
  var hasBindings = false

  /// The CEL built-in functions, and those that Kubernetes adds for strings, lists, sets, optional
  /// values, URLs, quantities, addresses, named formats and semantic versions.
  public static let kubernetes: FunctionLibrary = {
    var library = FunctionLibrary()
    library.addOperators()
    library.addArithmeticOperators()
    library.addConversions()
    library.addTimeFunctions()
    library.addStringFunctions()
    library.addRegexFunctions()
    library.addListFunctions()
    library.addListTransforms()
    library.addOptionalFunctions()
    library.addURLFunctions()
    library.addQuantityFunctions()
    library.addAddressFunctions()
    library.addFormatFunctions()
    library.addSemverFunctions()
    return library
  }()

  subscript(name: String) -> [Overload]? { overloads[name] }

  /// Adds an overload. A name that starts with a dot declares a method of the first parameter, as
  /// in `a.size()`.
  mutating func addFunction(
    _ name: String, _ parameters: [CELType], _ result: CELType,
    cost: @escaping Overload.SizeFunction = { _ in 1 }, runtimeCost: Overload.ValueCost? = nil,
    resultSize: Overload.ResultSize = .unknown,
    specializer: Overload.ConstantArgumentOptimizer? = nil,
    _ body: @escaping Overload.Body
  ) {
    let overload = Overload(
      parameters: parameters, result: result, isMember: name.hasPrefix(bytes: "."), cost: cost,
      runtimeCost: runtimeCost, resultSize: resultSize, constantArgumentOptimizer: specializer,
      body: body)
    overloads[String(name.dropFirst(overload.isMember ? 1 : 0)), default: []].append(overload)
    if case .opaque(let type) = overload.result { opaqueTypes.insert(type) }
  }

  /// Adds a function that parses a string into an opaque value, and one that tests whether a string
  /// is valid.
  mutating func addParseAndTestFunctions<Kind: OpaqueValue>(
    _ name: String, test: String, resultSize: Overload.ResultSize = .atMost { _ in 1 },
    _ parse: @escaping @Sendable (String) throws(CELRuntimeError) -> Kind
  ) {
    addFunction(name, [.string], Kind.type, runtimeCost: Self.scanCost, resultSize: resultSize) {
      arguments throws(CELRuntimeError) in
      .opaque(try parse(arguments.stringValue(0)))
    }
    addFunction(test, [.string], .bool, runtimeCost: Self.scanCost) { arguments in
      .bool((try? parse(arguments.stringValue(0))) != nil)
    }
  }

  /// The additional run-time cost of a function that traverses its first argument once. It is not
  /// estimated, because Kubernetes estimates a cost of 1, and existing CRDs rely on that.
  static let scanCost: Overload.ValueCost = {
    max(0, EvaluationCost.ofTraversal(over: $0[0].size) - 1)
  }

  /// The cost of a function that traverses its first argument once.
  static let traversalCost: Overload.SizeFunction = { EvaluationCost.ofTraversal(over: $0[0]) }
}

/// One signature of a function, with its implementation and its cost.
struct Overload: Sendable {
  typealias Body = @Sendable (FunctionArguments) throws(CELRuntimeError) -> Value
  /// A function of the sizes of the arguments, or of their upper bounds.
  typealias SizeFunction = @Sendable ([Double]) -> Double
  /// A cost as a function of the argument values.
  typealias ValueCost = @Sendable ([Value]) -> Double

  let parameters: [CELType]
  let result: CELType
  var isMember = false
  var cost: SizeFunction = { _ in 1 }
  /// An additional cost that depends on the argument values, and so is not part of the estimate.
  var runtimeCost: ValueCost?
  var resultSize = ResultSize.unknown
  var constantArgumentOptimizer: ConstantArgumentOptimizer?
  var body: Body

  enum ResultSize: Sendable {
    case unknown, likeFirst, itemOfFirst, sum
    /// The result is the parts of a split string, or the string joined from a list.
    case split, joined
    /// A bound computed from the argument sizes. The items of a list are no larger than the first
    /// argument.
    case atMost(SizeFunction)
  }

  /// Creates a specialized body for calls in which one argument is a constant.
  struct ConstantArgumentOptimizer: Sendable {
    let argument: Int
    /// The compile error message if `make` throws. If nil, the thrown error's description is used.
    var errorMessage: String?
    let make: @Sendable (Value) throws(CELRuntimeError) -> Body
  }

  /// Returns an overload without an implementation, for use by the checker only.
  static func signatureOnly(_ parameters: [CELType], _ result: CELType, isMember: Bool = false)
    -> Overload
  {
    Overload(parameters: parameters, result: result, isMember: isMember) {
      _ throws(CELRuntimeError) in throw .noOverload
    }
  }

  func resultType(for arguments: [CELType]) -> CELType? {
    var bindings: [String: CELType] = [:]
    guard arguments.count == parameters.count,
      zip(parameters, arguments).allSatisfy({ $0.accepts($1, &bindings) })
    else { return nil }
    return result.substituting(bindings)
  }
}

extension CELType {
  static let first = parameter("A")
  static let second = parameter("B")
}

/// The arguments of a call. They match the overload's parameters, so the typed accessors do not
/// fail.
struct FunctionArguments {
  let values: [Value]

  subscript(index: Int) -> Value { values[index] }

  func intValue(_ index: Int) -> Int64 {
    switch values[index] {
    case .int(let number), .duration(let number): number
    default: trapOnTypeMismatch(index)
    }
  }

  /// Returns an optional limit argument, or `Int.max` if it is missing or negative.
  func limitOrMax(_ index: Int) -> Int {
    index < values.count && intValue(index) >= 0 ? Int(intValue(index)) : .max
  }

  func doubleValue(_ index: Int) -> Double {
    if case .double(let number) = values[index] { number } else { trapOnTypeMismatch(index) }
  }

  /// Returns an `int`, a `uint`, or the nanoseconds of a time, widened to avoid overflow.
  func int128Value(_ index: Int) -> Int128 {
    switch values[index] {
    case .int(let number), .duration(let number): Int128(number)
    case .uint(let number): Int128(number)
    case .timestamp(let time): time.nanoseconds
    default: trapOnTypeMismatch(index)
    }
  }

  func bytesValue(_ index: Int) -> Bytes {
    switch values[index] {
    case .string(let bytes), .bytes(let bytes): bytes
    default: trapOnTypeMismatch(index)
    }
  }

  func stringValue(_ index: Int) -> String { bytesValue(index).text }

  func listItems(_ index: Int) -> [Value] { listValue(index).items }

  func listValue(_ index: Int) -> ValueList {
    if case .list(let list) = values[index] { list } else { trapOnTypeMismatch(index) }
  }

  func mapValue(_ index: Int) -> ValueMap {
    if case .map(let map) = values[index] { map } else { trapOnTypeMismatch(index) }
  }

  func optionalValue(_ index: Int) -> Value? {
    if case .optional(let value) = values[index] { value } else { trapOnTypeMismatch(index) }
  }

  func timestampValue(_ index: Int) -> Timestamp {
    if case .timestamp(let time) = values[index] { time } else { trapOnTypeMismatch(index) }
  }

  func opaqueValue<Kind: OpaqueValue>(_ index: Int, _: Kind.Type) -> Kind {
    if case .opaque(let value as Kind) = values[index] { value } else { trapOnTypeMismatch(index) }
  }

  private func trapOnTypeMismatch(_ index: Int) -> Never {
    preconditionFailure(
      "an overload asks for the type that it has declared, not for a \(values[index].typeName)")
  }
}
