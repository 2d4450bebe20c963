import Base
public import CEL
public import JSON
import Objects

/// The values that the expressions about one request read. They are made once for all of them.
public struct ExpressionInputs {
  fileprivate var values: [String: Value]

  /// `namespace` is nil for an object of the whole cluster.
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

/// Says why an expression has no value, in the words that the user gets.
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
  /// The variables that have been evaluated, by their places.
  private var evaluatedVariables: [Int: Result<Value, CELRuntimeError>] = [:]

  /// These are Kubernetes' limits, in CEL's units of cost.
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

  /// A variable reads only those before it, so they can be evaluated in this order.
  private func unevaluatedVariables(of expression: AdmissionExpression) -> [Int] {
    var found: Set<Int> = []
    var pending = expression.variables
    while let index = pending.popLast() {
      guard evaluatedVariables[index] == nil, found.insert(index).inserted else { continue }
      pending += variables[index].expression.variables
    }
    return found.sorted()
  }

  /// A variable that has failed is left unset. Its error then counts only if the evaluation gets to
  /// it, as `has(object.data) && variables.size > 0` expects.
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
    do {
      return .success(try expression.evaluate(values, budget: &remaining))
    } catch {
      return .failure(errors[error.description].map(CELRuntimeError.failed) ?? error)
    }
  }
}

/// A variable, a match condition or an audit annotation.
public struct NamedExpression: Sendable {
  public let name: String
  public let expression: AdmissionExpression
}
