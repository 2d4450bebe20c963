import Base
public import CEL
public import JSON
import Objects

/// The input values for the expressions that evaluate one request. They are built once and shared.
public struct ExpressionInputs {
  fileprivate var values: [String: Value]

  /// `namespace` is nil for a cluster-scoped object.
  public init(
    _ versioned: VersionedRequest, namespace: JSONObject?, authorizer: AuthorizerQuery.Authorizer?
  ) {
    let request = versioned.request
    values = [
      "object": Value(request.object), "oldObject": Value(request.oldObject), "params": .null,
      "request": Value(versioned.attributes), "namespaceObject": Value(namespace),
    ]
    guard let authorizer else { return }
    var query = AuthorizerQuery()
    (query.group, query.resource) = (request.resource.group, request.resource.plural)
    (query.subresource, query.namespace) = (request.subresource, request.namespace)
    query.name = request.name
    values["authorizer"] = .authorizer(authorizer)
    values["authorizer.requestResource"] = .resourceCheck(query, authorizer)
  }

  public func with(params: JSONObject?) -> ExpressionInputs {
    var inputs = self
    inputs.values["params"] = Value(params)
    return inputs
  }
}

extension Value {
  fileprivate init(_ object: JSONObject?) {
    self = object.map { Value(json: .object($0)) } ?? .null
  }
}

/// The user-facing reason why an expression could not be evaluated.
public struct ExpressionFailure: Error, Equatable, Sendable {
  public let text: String

  static let outOfBudget = ExpressionFailure(
    text: "validation failed due to running out of cost budget, no further validation rules will "
      + "be run")
}

/// Evaluates expressions that share a budget and a policy's variables.
struct ExpressionEvaluator {
  private var values: [String: Value]
  private var budget: UInt64
  private let variables: [NamedExpression]
  /// The results of the variables that have been evaluated, by index.
  private var evaluatedVariables: [Int: Result<Value, CELRuntimeError>] = [:]

  /// Kubernetes' limits, in CEL cost units.
  enum Budget {
    static let expression: UInt64 = 1_000_000
    static let conditions: UInt64 = 2_500_000
    static let binding: UInt64 = 10_000_000
  }

  init(_ inputs: ExpressionInputs, variables: [NamedExpression] = [], budget: UInt64) {
    values = inputs.values
    self.variables = variables
    self.budget = budget
  }

  mutating func value(of expression: AdmissionExpression) throws(ExpressionFailure) -> Value {
    if let compileError = expression.compileError {
      throw ExpressionFailure(text: "compilation error: \(compileError.text)")
    }
    for index in unevaluatedVariables(of: expression) {
      evaluatedVariables[index] = evaluate(variables[index].expression)
    }
    switch evaluate(expression) {
    case .success(let value): return value
    case .failure(.overBudget) where budget == 0: throw .outOfBudget
    case .failure(let error):
      throw ExpressionFailure(text: "expression '\(expression.text)' resulted in error: \(error)")
    }
  }

  /// Returns the variables that must be evaluated first, in order. A variable only reads earlier
  /// ones.
  private func unevaluatedVariables(of expression: AdmissionExpression) -> [Int] {
    var found: Set<Int> = []
    var pending = expression.variables
    while let index = pending.popLast() {
      guard evaluatedVariables[index] == nil, found.insert(index).inserted else { continue }
      pending += variables[index].expression.variables
    }
    return found.sorted()
  }

  /// Evaluates an expression. A variable whose evaluation failed is left unset, so its error is
  /// reported only if the expression actually reads it. Guarded expressions such as
  /// `has(object.data) && variables.size > 0` rely on this.
  private mutating func evaluate(_ source: AdmissionExpression) -> Result<Value, CELRuntimeError> {
    guard let expression = source.expression else {
      return .failure(.failed(source.compileError?.text ?? ""))
    }
    var fields: [(name: String, value: Value)] = []
    var errors: [String: String] = [:]
    for index in source.variables {
      let name = variables[index].name
      values["variables.\(name)"] = nil
      switch evaluatedVariables[index] {
      case .success(let value)?:
        values["variables.\(name)"] = value
        fields.append((name, value))
      case .failure(let error)?:
        errors["no such attribute(s): variables.\(name)"] =
          "composited variable \"\(name)\" fails to evaluate: \(error)"
      case nil: preconditionFailure("a variable is evaluated before what reads it")
      }
    }
    if expression.variables.contains("variables") {
      values["variables"] = .map(ValueMap(fields: fields))
    }
    let allowed = min(budget, Budget.expression)
    var remaining = allowed
    defer { budget -= allowed - remaining }
    do { return .success(try expression.evaluate(values, budget: &remaining)) } catch {
      return .failure(errors[error.description].map(CELRuntimeError.failed) ?? error)
    }
  }
}

/// A variable, match condition or audit annotation.
public struct NamedExpression: Sendable {
  public let name: String
  public let expression: AdmissionExpression
}
