import Base
import CEL
import JSON
import Objects

/// A compiled entry of `x-kubernetes-validations`.
struct ValidationRule: Sendable {
  let source: JSONObject
  let test: Result<CELExpression, CompileFailure>
  let message: Result<CELExpression, CompileFailure>?
  /// The path, relative to the rule's location, at which an error is reported. Empty for that
  /// location itself.
  let fieldPath: String

  /// The reason that an expression cannot be used, with Kubernetes' message.
  struct CompileFailure: Error {
    let text: String
  }

  /// Compiles the rules of one schema, excluding those of nested schemas.
  static func compileRules(of schema: JSONObject, isRoot: Bool) -> [ValidationRule] {
    let type = RuleTypeInfo(schema, isRoot: isRoot)?.type
    return schema.arrayMember("x-kubernetes-validations").map {
      ValidationRule($0.object ?? JSONObject(), on: type, schema)
    }
  }

  private init(_ source: JSONObject, on type: CEL.CELType?, _ schema: JSONObject) {
    func compile(
      _ field: String, to result: CEL.CELType, _ failureMessage: String, _ wrongTypeMessage: String
    ) -> Result<CELExpression, CompileFailure> {
      guard let type else {
        return .failure(
          CompileFailure(text: "\(failureMessage): a schema without a type cannot have rules"))
      }
      let old = source["optionalOldSelf"] == true ? .optional(type) : type
      do {
        let expression = try CELExpression(
          source.stringMember(field), variables: ["self": type, "oldSelf": old])
        return expression.type == result
          ? .success(expression) : .failure(CompileFailure(text: wrongTypeMessage))
      } catch {
        return .failure(CompileFailure(text: "\(failureMessage): \(error)"))
      }
    }
    self.source = source
    test = compile(
      "rule", to: .bool, "compilation failed", "cel expression must evaluate to a bool")
    message =
      source.stringMember("messageExpression").isEmpty
      ? nil
      : compile(
        "messageExpression", to: .string, "messageExpression compilation failed",
        "messageExpression must evaluate to a string")
    fieldPath =
      switch SchemaPath.resolve(source.stringMember("fieldPath"), in: schema) {
      case .success(let found): found.path
      case .failure: ""
      }
  }

  /// Whether this is a transition rule, which compares a value with its previous value.
  var isTransition: Bool {
    if case .success(let test) = test { test.variables.contains("oldSelf") } else { false }
  }

  var hasOptionalOldSelf: Bool { source["optionalOldSelf"] == true }

  /// The name of the rule in errors: its message, or otherwise its expression.
  var title: String {
    String(source.stringMember(source.stringMember("message").isEmpty ? "rule" : "message").trimmed)
  }

  var errorType: FieldError.ErrorType { Self.reasons[source.stringMember("reason")] ?? .invalid }

  static let reasons: [String: FieldError.ErrorType] = [
    "FieldValueDuplicate": .duplicate, "FieldValueForbidden": .forbidden,
    "FieldValueInvalid": .invalid, "FieldValueRequired": .required,
  ]
}

extension String {
  var hasLineBreak: Bool { utf8.contains { $0 == 0x0A || $0 == 0x0D } }
}
