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
          condition["expression"]?.string ?? "", scope, results: [.bool]))
    }
  }

  public var isEmpty: Bool { conditions.isEmpty }

  public var asksAuthorizer: Bool { conditions.contains { $0.expression.asksAuthorizer } }

  /// A condition that is false decides, whatever fails beside it. Otherwise failures are thrown.
  public func areMet(by inputs: ExpressionInputs) throws(ExpressionFailure) -> Bool {
    var run = ExpressionRun(inputs, budget: ExpressionRun.Budget.conditions)
    var failures: [String] = []
    for condition in conditions {
      do {
        guard case .bool(true) = try run.value(of: condition.expression) else { return false }
      } catch {
        if !failures.contains(error.text) { failures.append(error.text) }
      }
    }
    guard !failures.isEmpty else { return true }
    throw ExpressionFailure(
      text: failures.count == 1 ? failures[0] : "[\(failures.joined(separator: ", "))]")
  }
}
