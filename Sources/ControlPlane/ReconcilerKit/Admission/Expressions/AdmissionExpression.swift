import CEL

/// One expression of a webhook or a policy, compiled.
public struct AdmissionExpression: Sendable {
  public let text: String
  let compiled: Result<CELExpression, CompileError>
  /// The policy's variables that it reads, by their places in `spec.variables`.
  let variables: [Int]

  /// Says why an expression cannot be used.
  public enum CompileError: Error, Equatable, Sendable {
    /// This holds the compiler's words, with the line and a mark below it.
    case compilationFailed(String)
    case wrongType(String)

    public var text: String {
      switch self {
      case .compilationFailed(let message): "compilation failed: \(message)"
      case .wrongType(let text): text
      }
    }
  }

  /// `resultTypes` are the types that it may have. If there are none, it may have any.
  init(_ text: String, _ scope: ExpressionScope, resultTypes: [CELType]) {
    self.text = text
    let expression: CELExpression
    do {
      expression = try CELExpression(text, variables: scope.declared, library: scope.library)
    } catch {
      (compiled, variables) = (.failure(.compilationFailed(error.description)), [])
      return
    }
    variables = scope.indexes(of: expression.variables)
    guard resultTypes.isEmpty || resultTypes.contains(expression.type) else {
      let names = resultTypes.map(Self.name).joined(separator: " ")
      let expected = resultTypes.count == 1 ? names : "one of [\(names)]"
      compiled = .failure(
        .wrongType("must evaluate to \(expected) but got \(Self.name(expression.type))"))
      return
    }
    compiled = .success(expression)
  }

  private static func name(_ type: CELType) -> String {
    type == .null ? "null_type" : type.description
  }

  public var compileError: CompileError? {
    if case .failure(let compileError) = compiled { compileError } else { nil }
  }

  var expression: CELExpression? {
    if case .success(let expression) = compiled { expression } else { nil }
  }

  /// Only an API server knows who may do what, so only it can evaluate such an expression.
  var usesAuthorizer: Bool {
    expression?.variables.contains { $0.hasPrefix("authorizer") } ?? false
  }
}
