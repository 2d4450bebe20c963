import Base
import CEL
public import JSON
public import Objects
import Schemas

/// One entry of a MutatingAdmissionPolicy's `mutations`.
public struct PolicyMutation: Sendable {
  public let expression: AdmissionExpression
  private let isJSONPatch: Bool

  init(_ json: JSONValue, _ scope: ExpressionScope) {
    isJSONPatch = json["patchType"] == "JSONPatch"
    let text = json[isJSONPatch ? "jsonPatch" : "applyConfiguration"]?["expression"]?.string ?? ""
    let type = CEL.CELType.object(name: isJSONPatch ? "JSONPatch" : "Object", fields: [:])
    expression = AdmissionExpression(
      text, scope, resultTypes: isJSONPatch ? [.list(type), .list(.dyn), .dyn] : [type, .dyn])
  }

  /// `inputs` must have been built from `object`.
  public func apply(
    to object: JSONObject, of kind: Kind, _ inputs: ExpressionInputs, in policy: AdmissionPolicy
  ) throws(ExpressionFailure) -> JSONObject {
    var evaluator = ExpressionEvaluator(
      inputs, variables: policy.variables, budget: ExpressionEvaluator.Budget.binding)
    let value = try evaluator.value(of: expression)
    let change: JSONValue
    do {
      change = try value.json()
    } catch {
      throw ExpressionFailure(text: error.description)
    }
    let result = try isJSONPatch ? patch(object, by: change) : merge(change, into: object, of: kind)
    let type = kind.isCustom ? nil : Schema.kubernetes.type(of: kind)
    // Reject unknown fields. Otherwise a misspelled field, such as a security setting, would be
    // dropped silently.
    if let type, let mutated = result.object,
      SchemaValidator.pruned(mutated, type: type) != mutated,
      SchemaValidator.pruned(object, type: type) == object
    {
      let problems = SchemaValidator.problems(in: mutated, type: type, requiresFields: false)
      throw ExpressionFailure(
        text: "the mutation sets a field that \(kind.name) does not have: "
          + problems.map(\.path).joined(separator: ", "))
    }
    do {
      return try WebhookPatch.decode(result, replacing: object, of: kind)
    } catch {
      throw ExpressionFailure(text: error.message)
    }
  }

  private func patch(_ object: JSONObject, by operations: JSONValue) throws(ExpressionFailure)
    -> JSONValue
  {
    do {
      return try JSONPatch(operations).apply(to: .object(object))
    } catch {
      // A failed `test` operation is not an error: the patch is skipped.
      switch error {
      case .failed(_, .testFailed): return .object(object)
      case .failed(let index, _), .malformed(let index, _), .unknownOperation(let index, _):
        let operation = operations.array?[index].text().truncated() ?? ""
        throw ExpressionFailure(text: "the JSON patch operation \(operation) cannot be applied")
      case .notAnArray, .tooManyOperations:
        throw ExpressionFailure(
          text: "a JSON patch must be a list of at most \(JSONPatch.operationsMax) operations")
      }
    }
  }

  private func merge(_ change: JSONValue, into object: JSONObject, of kind: Kind)
    throws(ExpressionFailure) -> JSONValue
  {
    guard let configuration = change.object else {
      throw ExpressionFailure(text: "the expression must evaluate to an Object")
    }
    do {
      return .object(try ApplyConfiguration.merge(configuration, into: object, of: kind))
    } catch {
      throw ExpressionFailure(
        text: "an apply configuration cannot change the atomic field \(error.path); use a JSONPatch"
      )
    }
  }
}
