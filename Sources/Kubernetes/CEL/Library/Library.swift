import Base

/// The functions that expressions may call.
public struct Library: Sendable {
  private var overloads: [String: [Overload]] = [:]
  /// Expressions may name these types.
  private(set) var opaqueTypes: Set<String> = []
  /// The types that `Type{field: value}` can create, together with those named `Type.*`.
  var structures: Set<String> = []
  /// Whether `cel.bind` is available.
  var hasBindings = false

  /// CEL's own functions, and those that Kubernetes adds for strings, lists, sets, optional values,
  /// URLs, quantities, addresses, named formats and semantic versions.
  public static let kubernetes: Library = {
    var library = Library()
    library.addOperators()
    library.addArithmetic()
    library.addConversions()
    library.addTimes()
    library.addTexts()
    library.addPatterns()
    library.addLists()
    library.addListTransforms()
    library.addOptionals()
    library.addURLs()
    library.addQuantities()
    library.addAddresses()
    library.addFormats()
    library.addVersions()
    return library
  }()

  subscript(name: String) -> [Overload]? { overloads[name] }

  /// Adds a function. One whose name begins with a dot is called on its first parameter:
  /// `a.size()`.
  mutating func add(
    _ name: String, _ parameters: [ValueType], _ result: ValueType,
    cost: @escaping Overload.Measure = { _ in 1 },
    growth: Overload.Growth = .unknown, _ body: @escaping Overload.Body
  ) {
    add(
      name, Overload(parameters: parameters, result: result, cost: cost, growth: growth, body: body)
    )
  }

  mutating func add(_ name: String, _ overload: Overload) {
    var overload = overload
    overload.isMember = name.hasPrefix(bytes: ".")
    overloads[String(name.dropFirst(overload.isMember ? 1 : 0)), default: []].append(overload)
    if case .opaque(let type) = overload.result { opaqueTypes.insert(type) }
  }

  /// Adds a function that makes an opaque value of a string, and one that tells whether it can.
  mutating func addReading<Kind: OpaqueValue>(
    _ name: String, test: String, growth: Overload.Growth = .atMost { _ in 1 },
    _ read: @escaping @Sendable (String) throws(EvaluationError) -> Kind
  ) {
    addUnestimatedPass(name, [.string], Kind.type, growth: growth) {
      arguments throws(EvaluationError) in
      .opaque(try read(arguments.text(0)))
    }
    addUnestimatedPass(test, [.string], .bool) { arguments in
      .bool((try? read(arguments.text(0))) != nil)
    }
  }

  /// Adds a function that goes once through its first argument, but which Kubernetes estimates at
  /// 1. Definitions rely on that estimate, so the pass is paid for only when the function runs.
  mutating func addUnestimatedPass(
    _ name: String, _ parameters: [ValueType], _ result: ValueType,
    growth: Overload.Growth = .unknown, _ body: @escaping Overload.Body
  ) {
    var overload = Overload(parameters: parameters, result: result, growth: growth, body: body)
    overload.furtherCost = { max(0, Cost.ofPass(over: $0[0].extent) - 1) }
    add(name, overload)
  }

  /// This is the cost of a function that goes once through its first argument.
  static let onePass: Overload.Measure = { Cost.ofPass(over: $0[0]) }
}

/// One signature of a function, with what it does and what that costs.
struct Overload: Sendable {
  typealias Body = @Sendable (Arguments) throws(EvaluationError) -> Value
  /// It takes the extents of the arguments, or their bounds.
  typealias Measure = @Sendable ([Double]) -> Double

  let parameters: [ValueType]
  let result: ValueType
  var isMember = false
  var cost: Measure = { _ in 1 }
  /// A part of the cost that only the values tell, and so no estimate has.
  var furtherCost: (@Sendable ([Value]) -> Double)?
  var growth = Growth.unknown
  var preparation: Preparation?
  var body: Body

  /// Says how large the result is at most.
  enum Growth: Sendable {
    case unknown, likeFirst, itemOfFirst, sum
    /// The result is the pieces of a text, or the text that is made of a list of pieces.
    case split, joined
    /// The items of such a list are no larger than the first argument.
    case atMost(Measure)
  }

  /// Makes a body for calls in which one argument is a constant.
  struct Preparation: Sendable {
    let argument: Int
    /// The fault says this where `make` throws; nil takes the error's own words.
    var refusal: String?
    let make: @Sendable (Value) throws(EvaluationError) -> Body
  }

  /// Makes one that only the checker uses.
  static func signature(_ parameters: [ValueType], _ result: ValueType, isMember: Bool = false)
    -> Overload
  {
    Overload(parameters: parameters, result: result, isMember: isMember) {
      _ throws(EvaluationError) in throw .noOverload
    }
  }

  /// Returns nil where arguments of these types do not fit.
  func result(for arguments: [ValueType]) -> ValueType? {
    var bindings: [String: ValueType] = [:]
    guard arguments.count == parameters.count,
      zip(parameters, arguments).allSatisfy({ $0.accepts($1, &bindings) })
    else { return nil }
    return result.substituting(bindings)
  }
}

extension ValueType {
  static let first = parameter("A")
  static let second = parameter("B")
}

/// The arguments of a call. They fit its overload's parameters, so each is asked for by its type.
struct Arguments {
  let values: [Value]

  subscript(index: Int) -> Value { values[index] }

  func int(_ index: Int) -> Int64 {
    switch values[index] {
    case .int(let number), .duration(let number): number
    default: mismatch(index)
    }
  }

  func double(_ index: Int) -> Double {
    if case .double(let number) = values[index] { number } else { mismatch(index) }
  }

  /// Returns an `int`, a `uint`, or the nanoseconds of a time, with room to calculate.
  func wide(_ index: Int) -> Int128 {
    switch values[index] {
    case .int(let number), .duration(let number): Int128(number)
    case .uint(let number): Int128(number)
    case .timestamp(let time): time.nanoseconds
    default: mismatch(index)
    }
  }

  func bytes(_ index: Int) -> Bytes {
    switch values[index] {
    case .string(let bytes), .bytes(let bytes): bytes
    default: mismatch(index)
    }
  }

  func text(_ index: Int) -> String { bytes(index).text }

  func items(_ index: Int) -> [Value] { list(index).items }

  func list(_ index: Int) -> ValueList {
    if case .list(let list) = values[index] { list } else { mismatch(index) }
  }

  func map(_ index: Int) -> ValueMap {
    if case .map(let map) = values[index] { map } else { mismatch(index) }
  }

  func held(_ index: Int) -> Value? {
    if case .optional(let value) = values[index] { value } else { mismatch(index) }
  }

  func timestamp(_ index: Int) -> Timestamp {
    if case .timestamp(let time) = values[index] { time } else { mismatch(index) }
  }

  func opaque<Kind: OpaqueValue>(_ index: Int, _: Kind.Type) -> Kind {
    if case .opaque(let value as Kind) = values[index] { value } else { mismatch(index) }
  }

  private func mismatch(_ index: Int) -> Never {
    preconditionFailure(
      "an overload asks for the type that it has declared, not for a \(values[index].typeName)")
  }
}
