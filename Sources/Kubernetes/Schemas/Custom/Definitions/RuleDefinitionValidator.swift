import Base
import CEL
import JSON
import Objects

/// Compiles all rules of a schema, and checks their estimated costs against Kubernetes' limits.
struct RuleDefinitionValidator: SchemaWalker {
  var findings: FieldErrorCollector
  /// The expressions that fail the check, including those that cause no error because they are in
  /// `tolerated`.
  private(set) var rejectedExpressions: Set<String> = []
  private let tolerated: Set<String>
  private var totalCost = 0.0
  /// The expressions that each use at least one percent of the schema's budget.
  private var expensive: [(path: String, cost: Double)] = []

  private static let ruleCostMax = 10_000_000.0
  private static let schemaCostMax = 100_000_000.0
  private static let contributorsMax = 4

  init(at path: String, tolerating tolerated: Set<String>) {
    findings = FieldErrorCollector(at: path)
    self.tolerated = tolerated
  }

  mutating func checkRules(_ root: SchemaNode) {
    checkRules(root, occurrences: 1, uncorrelatedList: nil)
    guard totalCost > Self.schemaCostMax else { return }
    for (path, _) in expensive.sorted(by: { $0.cost > $1.cost }).prefix(Self.contributorsMax) {
      let detail =
        "contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema"
      findings.errors.append(FieldError(path: path, type: .forbidden, detail: detail))
    }
    let name = "x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema"
    findings.report(
      .forbidden, "", Self.overBudgetMessage(of: name, by: totalCost / Self.schemaCostMax))
  }

  /// Checks the rules of a node and its descendants. `occurrences` is the maximum number of the
  /// node's values in one object, or nil if it is unbounded. `uncorrelatedList` is the path of the
  /// outermost enclosing list whose items have no keys.
  private mutating func checkRules(
    _ node: SchemaNode, occurrences: Double?, uncorrelatedList: String?
  ) {
    guard node.features.contains(.rules) else { return }
    func multipliedOccurrences(_ keyword: String) -> Double? {
      occurrences.flatMap { outer in node.source.countKeyword(keyword).map { outer * Double($0) } }
    }
    if let entries = node.entries {
      let count = multipliedOccurrences("maxProperties")
      withPath(.field("additionalProperties")) {
        $0.checkRules(entries, occurrences: count, uncorrelatedList: uncorrelatedList)
      }
    }
    for (name, _) in node.source.properties {
      guard let property = node.properties[name] else { continue }
      withPath(.field("properties"), .key(name)) {
        $0.checkRules(property, occurrences: occurrences, uncorrelatedList: uncorrelatedList)
      }
    }
    if let items = node.items {
      let enclosingList: String? = if case .map = node.listKind { nil } else { findings.path.text }
      let count = multipliedOccurrences("maxItems")
      withPath(.field("items")) {
        $0.checkRules(
          items, occurrences: count, uncorrelatedList: uncorrelatedList ?? enclosingList)
      }
    }
    guard let rules = node.rules?.value else { return }
    let shape = RuleTypeInfo(node.source, isRoot: node.isRoot)
    let occurrencesMax = Double(RuleTypeInfo.requestBytesMax / ((shape?.bytesMin ?? 1) + 1))
    for (index, rule) in rules.enumerated() {
      findings.path.push(.field("x-kubernetes-validations[\(index)]"))
      checkCompiledExpression(
        "rule", rule.test, of: rule, shape, occurrences: occurrences ?? occurrencesMax)
      if case .success = rule.test, let message = rule.message {
        checkCompiledExpression("messageExpression", message, of: rule, shape, occurrences: 1)
      }
      checkOldSelf(in: rule, uncorrelatedList: uncorrelatedList)
      findings.path.pop()
    }
  }

  private mutating func checkCompiledExpression(
    _ field: String, _ compiled: Result<CELExpression, ValidationRule.CompileFailure>,
    of rule: ValidationRule, _ shape: RuleTypeInfo?, occurrences: Double
  ) {
    switch compiled {
    case .failure(let failure):
      guard recordRejection(rule.source.stringMember(field)) else { return }
      findings.report(.invalid, field, value: Self.goStructText(of: rule.source), failure.text)
    case .success(let expression):
      let bounds = shape.map { ["self": $0.bound, "oldSelf": $0.bound] } ?? [:]
      let cost = Double(expression.estimatedCost(within: bounds)) * occurrences
      if cost > Self.ruleCostMax {
        guard recordRejection(rule.source.stringMember(field)) else { return }
        findings.report(
          .forbidden, field,
          Self.overBudgetMessage(of: "estimated \(field) cost", by: cost / Self.ruleCostMax))
      }
      totalCost += cost
      if cost >= Self.schemaCostMax / 100 {
        expensive.append((findings.path.textAppending(field), cost))
      }
    }
  }

  private mutating func checkOldSelf(in rule: ValidationRule, uncorrelatedList: String?) {
    let text = rule.source.stringMember("rule")
    if rule.isTransition {
      guard let uncorrelatedList, recordRejection(text) else { return }
      findings.reportInvalid(
        "rule", text,
        "oldSelf cannot be used on the uncorrelatable portion of the schema within "
          + uncorrelatedList)
    } else if let flag = rule.source["optionalOldSelf"]?.bool, recordRejection(text) {
      findings.report(
        .invalid, "optionalOldSelf", value: "\(flag)",
        "may not be set if oldSelf is not used in rule")
    }
  }

  /// Records an invalid expression. Returns whether to report it: false if it is in `tolerated`.
  private mutating func recordRejection(_ expression: String) -> Bool {
    rejectedExpressions.insert(expression)
    return !tolerated.contains(expression)
  }

  private static func overBudgetMessage(of name: String, by factor: Double) -> String {
    // Use more decimal places for small factors, because one would show a small excess as "1.0x".
    let scale = factor < 1.5 ? 1_000_000 : 10
    let scaled = Int((min(factor, 100) * Double(scale)).rounded())
    let decimal = "\(scaled / scale).\(String(scale + scaled % scale).dropFirst())"
    return "\(name) exceeds budget by factor of \(factor > 100 ? "more than 100" : decimal)x "
      + "(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where "
      + "arrays, maps, and strings are declared)"
  }

  /// Returns a rule as Go prints its struct, but with values where Go shows addresses.
  private static func goStructText(of rule: JSONObject) -> String {
    func quotedField(_ field: String) -> String {
      GoStringFormatting.quoted(rule.stringMember(field))
    }
    func pointerFieldText(_ field: String) -> String {
      rule[field].map(GoStringFormatting.goSyntax) ?? "nil"
    }
    return
      "apiextensions.ValidationRule{Rule:\(quotedField("rule")), Message:\(quotedField("message")), "
      + "MessageExpression:\(quotedField("messageExpression")), "
      + "Reason:(*apiextensions.FieldValueErrorReason)(\(pointerFieldText("reason"))), "
      + "FieldPath:\(quotedField("fieldPath")), OptionalOldSelf:(*bool)(\(pointerFieldText("optionalOldSelf")))}"
  }
}
