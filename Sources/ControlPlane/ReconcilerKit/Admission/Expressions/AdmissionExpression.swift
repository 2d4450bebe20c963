import CEL

/// A compiled CEL expression of a webhook or policy.
public struct AdmissionExpression: Sendable {
  public let text: String
  let compiled: Result<CELExpression, CompileError>
  /// The indexes in `spec.variables` of the policy variables that the expression reads.
  let variables: [Int]

  public enum CompileError: Error, Equatable, Sendable {
    /// The compiler's error message, with the source line and the column marked.
    case compilationFailed(String)
    case wrongType(String)

    public var text: String {
      switch self {
      case .compilationFailed(let message): "compilation failed: \(message)"
      case .wrongType(let text): text
      }
    }
  }

  /// `resultTypes` lists the allowed result types. If it is empty, any type is allowed.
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
      let names = resultTypes.map(Self.typeName).joined(separator: " ")
      let expected = resultTypes.count == 1 ? names : "one of [\(names)]"
      compiled = .failure(
        .wrongType("must evaluate to \(expected) but got \(Self.typeName(expression.type))"))
      return
    }
    compiled = .success(expression)
  }

  private static func typeName(_ type: CELType) -> String {
    type == .null ? "null_type" : type.description
  }

  public var compileError: CompileError? {
    if case .failure(let compileError) = compiled { compileError } else { nil }
  }

  var expression: CELExpression? { try? compiled.get() }

  var usesAuthorizer: Bool {
    expression?.variables.contains { $0.hasPrefix("authorizer") } ?? false
  }
}
