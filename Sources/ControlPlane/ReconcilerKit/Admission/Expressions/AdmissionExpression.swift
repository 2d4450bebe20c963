import CEL

/// One expression of a webhook or a policy, compiled.
public struct AdmissionExpression: Sendable {
  public let text: String
  let compiled: Result<Expression, Fault>
  /// The policy's variables that it reads, by their places in `spec.variables`.
  let variables: [Int]

  /// Says why an expression cannot be used.
  public enum Fault: Error, Equatable, Sendable {
    /// This holds the compiler's words, with the line and a mark below it.
    case uncompiled(String)
    case wrongType(String)

    public var text: String {
      switch self {
      case .uncompiled(let faults): "compilation failed: \(faults)"
      case .wrongType(let text): text
      }
    }
  }

  /// `results` are the types that it may have. If there are none, it may have any.
  init(_ text: String, _ scope: ExpressionScope, results: [ValueType]) {
    self.text = text
    let expression: Expression
    do {
      expression = try Expression(text, variables: scope.declared, library: scope.library)
    } catch {
      (compiled, variables) = (.failure(.uncompiled(error.description)), [])
      return
    }
    variables = scope.places(of: expression.variables)
    guard results.isEmpty || results.contains(expression.type) else {
      let names = results.map(Self.name).joined(separator: " ")
      let wanted = results.count == 1 ? names : "one of [\(names)]"
      compiled = .failure(
        .wrongType("must evaluate to \(wanted) but got \(Self.name(expression.type))"))
      return
    }
    compiled = .success(expression)
  }

  private static func name(_ type: ValueType) -> String {
    type == .null ? "null_type" : type.description
  }

  public var fault: Fault? {
    if case .failure(let fault) = compiled { fault } else { nil }
  }

  var expression: Expression? {
    if case .success(let expression) = compiled { expression } else { nil }
  }

  /// Only an API server knows who may do what, so only it can evaluate such an expression.
  var asksAuthorizer: Bool {
    expression?.variables.contains { $0.hasPrefix("authorizer") } ?? false
  }
}
