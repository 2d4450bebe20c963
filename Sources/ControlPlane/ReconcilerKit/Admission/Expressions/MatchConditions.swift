import CEL
import JSON

/// The `matchConditions` of a webhook or a policy. A request must meet all of them.
public struct MatchConditions: Sendable {
  public let conditions: [NamedExpression]

  init(_ json: JSONValue?, _ scope: ExpressionScope) {
    conditions = (json?.array ?? []).map { condition in
      NamedExpression(
        name: condition["name"]?.string ?? "",
        expression: AdmissionExpression(
          condition["expression"]?.string ?? "", scope, resultTypes: [.bool]))
    }
  }

  public var isEmpty: Bool { conditions.isEmpty }

  public var usesAuthorizer: Bool { conditions.contains { $0.expression.usesAuthorizer } }

  /// Returns false if any condition is false, even if others fail. Otherwise failures are thrown.
  public func areMet(by inputs: ExpressionInputs) throws(ExpressionFailure) -> Bool {
    var evaluator = ExpressionEvaluator(inputs, budget: ExpressionEvaluator.Budget.conditions)
    var failures: [String] = []
    for condition in conditions {
      do {
        guard case .bool(true) = try evaluator.value(of: condition.expression) else { return false }
      } catch {
        if !failures.contains(error.text) { failures.append(error.text) }
      }
    }
    guard !failures.isEmpty else { return true }
    throw ExpressionFailure(
      text: failures.count == 1 ? failures[0] : "[\(failures.joined(separator: ", "))]")
  }
}
