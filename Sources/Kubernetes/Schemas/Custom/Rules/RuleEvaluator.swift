import Base
import CEL
import JSON
import Objects

/// Evaluates a schema's CEL validation rules on a value, within Kubernetes' cost budgets.
struct RuleEvaluator {
  private(set) var errors: [FieldError] = []
  /// The rule failures on values that an update did not change.
  private(set) var warnings: [String] = []
  var path = FieldPath()
  private var budget = RuleEvaluator.objectCostMax
  /// The remaining number of rule evaluations. It is limited in addition to the cost, because a
  /// constant rule costs nothing.
  private var evaluationsLeft = 1_000_000
  /// Whether a budget is exhausted, after which no more rules run.
  private var isStopped = false

  private static let ruleCostMax: UInt64 = 1_000_000
  private static let objectCostMax: UInt64 = 10_000_000
  private static let messageBytesMax = 5 << 10

  /// The old or the new value in an update. It is converted to a CEL value for the first rule that
  /// needs it, and nested rules reuse parts of that conversion.
  private struct RuleInput {
    let json: JSONValue
    var converted: Value?

    mutating func celValue(_ node: SchemaNode) -> Value {
      let value = converted ?? node.celValue(of: json)
      converted = value
      return value
    }

    func member(_ name: String, of node: SchemaNode) -> RuleInput? {
      guard let value = json[name], !value.isNull else { return nil }
      guard case .map(let map)? = converted, !(node.isResource && name == "metadata"),
        let key = node.entries == nil ? PropertyNameEscaping.identifiers(of: name).first : name
      else { return RuleInput(json: value) }
      return RuleInput(json: value, converted: map[Value(key)])
    }
  }

  mutating func evaluateRules(_ value: JSONValue, replacing old: JSONValue?, _ node: SchemaNode) {
    evaluateRules(
      RuleInput(json: value), old.map { RuleInput(json: $0) }, node, isInUnchangedList: false)
  }

  private mutating func evaluateRules(
    _ new: RuleInput, _ old: RuleInput?, _ node: SchemaNode, isInUnchangedList: Bool
  ) {
    guard node.features.contains(.rules), !new.json.isNull else { return }
    var (new, old) = (new, old)
    for rule in node.rules?.value ?? [] where !isStopped {
      guard old != nil || !rule.isTransition || rule.hasOptionalOldSelf else { continue }
      var variables = ["self": new.celValue(node)]
      if rule.isTransition || rule.message != nil {
        let value = old?.celValue(node)
        variables["oldSelf"] = rule.hasOptionalOldSelf ? .optional(value) : value
      }
      guard let error = violation(of: rule, variables, node) else { continue }
      if rule.isTransition || !(isInUnchangedList || new.json == old?.json) {
        record(error)
      } else if warnings.count < FieldErrorCollector.errorsMax {
        warnings.append(error.description)
      }
    }
    for field in new.json.object?.members ?? [] where !isStopped {
      guard let (schema, part) = node.memberSchema(field.name), schema.features.contains(.rules),
        let member = new.member(field.name, of: node)
      else { continue }
      path.push(part)
      evaluateRules(
        member, old?.member(field.name, of: node), schema, isInUnchangedList: isInUnchangedList)
      path.pop()
    }
    guard let items = new.json.array, let schema = node.items, schema.features.contains(.rules)
    else { return }
    let counterparts = ListItemIdentity.correspondingOldItems(of: items, in: old?.json, node)
    let isUnchanged = isInUnchangedList || new.json == old?.json
    let converted: [Value]? = if case .list(let list)? = new.converted { list.items } else { nil }
    for (index, item) in items.enumerated() where !isStopped {
      path.push(.index(index))
      evaluateRules(
        RuleInput(json: item, converted: converted?[index]),
        counterparts?[index].map { RuleInput(json: $0) }, schema, isInUnchangedList: isUnchanged)
      path.pop()
    }
  }

  /// Returns the error for a rule that evaluates to false. Compile and evaluation errors are
  /// recorded immediately, because ratcheting does not apply to them.
  private mutating func violation(
    of rule: ValidationRule, _ variables: [String: Value], _ node: SchemaNode
  ) -> FieldError? {
    let test: CELExpression
    switch rule.test {
    case .success(let expression): test = expression
    case .failure(let compileFailure):
      record(makeRuleError(.invalid, "rule compile error: \(compileFailure.text)", node))
      return nil
    }
    do {
      if case .bool(true) = try evaluate(test, variables) { return nil }
    } catch {
      record(makeRuleError(.invalid, errorMessage(of: error, in: rule), node))
      return nil
    }
    let staticMessage =
      rule.source.stringMember("message").isEmpty ? "failed rule: \(rule.title)" : rule.title
    return makeRuleError(
      rule.errorType, message(of: rule, variables) ?? staticMessage, node, at: rule.fieldPath)
  }

  private mutating func evaluate(_ expression: CELExpression, _ variables: [String: Value])
    throws(CELRuntimeError) -> Value
  {
    let limit = min(budget, Self.ruleCostMax)
    var remaining = limit
    evaluationsLeft -= 1
    guard evaluationsLeft >= 0 else {
      (budget, isStopped) = (0, true)
      throw .overBudget
    }
    defer { budget -= limit - remaining }
    do {
      return try expression.evaluate(variables, budget: &remaining)
    } catch {
      if error == .overBudget { isStopped = true }
      throw error
    }
  }

  private func errorMessage(of error: CELRuntimeError, in rule: ValidationRule) -> String {
    switch error {
    case .overBudget where budget == 0:
      "validation failed due to running out of cost budget, no further validation rules will be run"
    case .overBudget:
      "'\(error)': no further validation rules will be run due to call cost exceeds limit for "
        + "rule: \(rule.title)"
    case .noOverload:
      "'\(error)': call arguments did not match a supported operator, function or macro "
        + "signature for rule: \(rule.title)"
    case .failed(let reason): "\(reason) evaluating rule: \(rule.title)"
    }
  }

  /// Returns the result of the `messageExpression`, if it is a single line of text.
  private mutating func message(of rule: ValidationRule, _ variables: [String: Value]) -> String? {
    guard case .success(let expression)? = rule.message else { return nil }
    do {
      guard case .string(let bytes) = try evaluate(expression, variables) else { return nil }
      let text = String(bytes.text.trimmed)
      return text.isEmpty || text.hasLineBreak || text.utf8.count > Self.messageBytesMax
        ? nil : text
    } catch {
      guard error == .overBudget else { return nil }
      // Report an error, because the rules that are skipped from here on might have rejected the
      // object.
      errors.append(
        FieldError(
          path: path.text.isEmpty ? FieldPath.rootText : path.text, type: .invalid,
          detail: "messageExpression evaluation failed due to running out of cost budget, "
            + "no further validation rules will be run"))
      return nil
    }
  }

  /// Creates a rule error. It shows the type of the value, never the value itself.
  private func makeRuleError(
    _ type: FieldError.ErrorType, _ detail: String, _ node: SchemaNode, at field: String = ""
  ) -> FieldError {
    let location = path.textAppending(field)
    return FieldError(
      path: location.isEmpty ? FieldPath.rootText : location, type: type,
      value: type == .invalid || type == .duplicate ? "\"\(node.type?.rawValue ?? "")\"" : nil,
      detail: type == .duplicate ? "" : detail)
  }

  private mutating func record(_ error: FieldError) {
    if errors.count < FieldErrorCollector.errorsMax { errors.append(error) }
  }
}
