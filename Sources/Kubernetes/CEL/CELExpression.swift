import Base

/// An expression of the Common Expression Language that has been parsed and checked, as Kubernetes
/// has that language (github.com/google/cel-spec, doc/langdef.md).
///
///     text --Parser--> Syntax --Checker--> Term --Evaluation--> Value
///                                            \--CostEstimate--> estimated cost
public struct CELExpression: Sendable {
  /// The result has this type. It is `dyn` where only the evaluation can tell.
  public let type: CELType
  /// The declared variables that it reads.
  public let variables: Set<String>
  private let term: TypedNode

  /// Throws with all faults of types, or with the first fault of syntax.
  public init(
    _ text: String, variables declared: [String: CELType] = [:], library: Library = .kubernetes
  ) throws(CompileError) {
    var checker = Checker(variables: declared, library: library)
    do throws(CompileError.Issue) {
      var parser = CELParser(try CELLexer.tokens(of: text))
      term = checker.check(try parser.parse())
    } catch {
      throw CompileError(issues: [error], text: text)
    }
    guard checker.issues.isEmpty else { throw CompileError(issues: checker.issues, text: text) }
    type = term.type
    variables = checker.usedVariables
  }

  /// Evaluates it, and takes its cost from `budget`. Kubernetes gives each expression 1,000,000.
  public func evaluate(
    _ values: [String: Value] = [:], budget: inout UInt64
  ) throws(CELRuntimeError) -> Value {
    var evaluation = Evaluation(variables: values, budget: budget)
    defer { budget = evaluation.budget }
    return try evaluation.value(of: term)
  }

  /// Estimates the cost of an evaluation whose variables are as large as these bounds allow.
  public func estimatedCost(within bounds: [String: SizeBound]) -> UInt64 {
    var estimate = CostEstimate(variables: bounds)
    return UInt64(exactly: estimate.of(term).cost.rounded(.up)) ?? .max
  }
}

/// Says why a text is no expression. Its description is laid out as Kubernetes' is.
public struct CompileError: Error, Equatable, Sendable, CustomStringConvertible {
  /// They are in the order of their places.
  public let issues: [Issue]
  private let text: String

  public struct Issue: Error, Equatable, Sendable {
    public let message: String
    /// It counts Unicode scalars from 0.
    public let offset: Int

    init(_ message: String, at offset: Int) {
      self.message = message
      self.offset = offset
    }
  }

  /// Each repeats a line of the text.
  private static let issuesMax = 100

  fileprivate init(issues: [Issue], text: String) {
    self.issues = Array(issues.sorted { $0.offset < $1.offset }.prefix(Self.issuesMax))
    self.text = text
  }

  public var description: String {
    let scalars = Array(text.unicodeScalars)
    return issues.map { issue in
      let before = scalars.prefix(issue.offset)
      let start = before.lastIndex(of: "\n").map { $0 + 1 } ?? 0
      let line = String(String.UnicodeScalarView(scalars[start...].prefix { $0 != "\n" }))
      let column = before.count - start
      return "ERROR: <input>:\(before.count { $0 == "\n" } + 1):\(column + 1): \(issue.message)\n"
        + " | \(line)\n | \(String(repeating: ".", count: column))^"
    }.joined(separator: "\n")
  }
}

/// Says why an expression has no value.
public enum CELRuntimeError: Error, Equatable, Sendable, CustomStringConvertible {
  /// `&&`, `||`, `all` and `exists` get over this where their other operands decide.
  case failed(String)
  case overBudget

  static let noOverload = failed("no such overload")

  public var description: String {
    switch self {
    case .failed(let reason): reason
    case .overBudget: "operation cancelled: actual cost limit exceeded"
    }
  }
}
