import Base
import JSON
import Objects
import ReconcilerKit

/// Validates admission policies and their bindings (apis/admissionregistration/validation).
extension Validator {
  /// Kubernetes' limits.
  private enum Limits {
    static let conditionsMax = 64
    static let auditAnnotationsMax = 20
    static let auditExpressionBytesMax = 5 << 10
  }

  mutating func validateAdmissionPolicy(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let policy = AdmissionPolicy(object)
    withFieldPath("spec") { validator in
      validator.validateSharedFields(of: policy, spec)
      if policy.validations.isEmpty, policy.auditAnnotations.isEmpty {
        for field in ["validations", "auditAnnotations"] {
          validator.reportRequired(
            field, "validations or auditAnnotations must contain at least one item")
        }
      }
      validator.forEach("validations", of: spec) {
        $0.validatePolicyValidation($1, policy.validations[$2])
      }
      validator.validateAuditAnnotations(of: policy, spec)
    }
  }

  mutating func validateMutatingPolicy(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let policy = AdmissionPolicy(object)
    withFieldPath("spec") { validator in
      validator.validateSharedFields(of: policy, spec)
      if policy.mutations.isEmpty {
        validator.reportRequired("mutations", "must have at least one item")
      }
      validator.forEach("mutations", of: spec) { $0.validateMutation($1, policy.mutations[$2]) }
      validator.requireOneOf(["IfNeeded", "Never"], "reinvocationPolicy", of: spec)
      validator.withObjectIfPresent("matchConstraints", of: spec) { $0.validateNoDeletions(in: $1) }
    }
  }

  private mutating func validateNoDeletions(in resources: JSONObject) {
    forEach("resourceRules", of: resources) { validator, rule, _ in
      validator.forEachString("operations", of: rule) {
        if $1 == "DELETE" { $0.reportUnsupported(nil, $1, ["*", "CONNECT", "CREATE", "UPDATE"]) }
      }
    }
  }

  private mutating func validateMutation(_ json: JSONObject, _ mutation: PolicyMutation) {
    let fields = ["ApplyConfiguration": "applyConfiguration", "JSONPatch": "jsonPatch"]
    requireOneOf(fields.keys.sorted(), "patchType", of: json)
    guard let type = json["patchType"]?.string, let field = fields[type] else { return }
    if json[field] == nil { reportRequired(field, "must be specified when patchType is \(type)") }
    withObjectIfPresent(field, of: json) { validator, _ in
      validator.validateExpression("expression", mutation.expression)
    }
    for other in fields.values where other != field && json[other] != nil {
      reportInvalid(other, "{...}", "must not be specified when patchType is \(type)")
    }
  }

  private mutating func validateSharedFields(of policy: AdmissionPolicy, _ spec: JSONObject) {
    validateOneOf(["Fail", "Ignore"], "failurePolicy", of: spec)
    withObjectIfPresent("paramKind", of: spec) {
      $0.requireStrings(["apiVersion", "kind"], of: $1)
    }
    if spec["matchConstraints"]?.object == nil { reportRequired("matchConstraints") }
    withObjectIfPresent("matchConstraints", of: spec) { validator, constraints in
      validator.validateMatchResources(constraints)
      if (constraints["resourceRules"]?.array ?? []).isEmpty {
        validator.reportRequired("resourceRules")
      }
    }
    validateMatchConditions(policy.conditions)
    forEach("variables", of: spec) { $0.validateVariable(policy.variables[$2]) }
  }

  mutating func validateMatchConditions(_ conditions: MatchConditions) {
    var names: Set<String> = []
    validateCount("matchConditions", conditions.conditions.count, atMost: Limits.conditionsMax)
    forEach("matchConditions", conditions.conditions) { validator, condition in
      validator.validateExpression("expression", condition.expression, ifEmpty: "")
      guard !condition.name.isEmpty else { return validator.reportRequired("name") }
      validator.reportInvalid(
        "name", condition.name, NameSyntax.validateQualifiedName(condition.name))
      if !names.insert(condition.name).inserted {
        validator.reportDuplicate("name", condition.name)
      }
    }
  }

  private mutating func validateMatchResources(_ resources: JSONObject) {
    validateOneOf(["Equivalent", "Exact"], "matchPolicy", of: resources)
    for field in ["namespaceSelector", "objectSelector"] {
      withObjectIfPresent(field, of: resources) { $0.validateLabelSelector(.init($1)) }
    }
    for field in ["resourceRules", "excludeResourceRules"] {
      forEach(field, of: resources) { validator, rule, _ in validator.validateOperationRule(rule) }
    }
  }

  private mutating func validateVariable(_ variable: NamedExpression) {
    if variable.name.isEmpty {
      reportRequired("name", "name is not specified")
    } else if !Self.isIdentifier(variable.name) {
      reportInvalid("name", variable.name, "name is not a valid CEL identifier")
    }
    validateExpression("expression", variable.expression)
  }

  private mutating func validatePolicyValidation(
    _ json: JSONObject, _ validation: AdmissionPolicy.Validation
  ) {
    validateExpression("expression", validation.expression)
    if let message = validation.messageExpression {
      validateExpression("messageExpression", message)
    }
    let message = json["message"]?.string ?? ""
    // Iterating backwards over a string of flag emoji takes quadratic time, so use an array.
    let inner = Array(message.drop(while: \.isWhitespace)).reversed().drop(while: \.isWhitespace)
    if !message.isEmpty, inner.isEmpty {
      reportInvalid("message", message, "message must be non-empty if specified")
    } else if inner.contains(where: \.isNewline) {
      reportInvalid("message", message, "message must not contain line breaks")
    }
    validateOneOf(["Forbidden", "Invalid", "RequestEntityTooLarge"], "reason", of: json)
  }

  private mutating func validateAuditAnnotations(of policy: AdmissionPolicy, _ spec: JSONObject) {
    validateCount(
      "auditAnnotations", policy.auditAnnotations.count, atMost: Limits.auditAnnotationsMax)
    var keys: Set<String> = []
    forEach("auditAnnotations", of: spec) { validator, _, index in
      let annotation = policy.auditAnnotations[index]
      let key = "\(policy.name)/\(annotation.name)"
      validator.reportInvalid("key", key, NameSyntax.validateQualifiedName(key))
      if !keys.insert(key).inserted { validator.reportDuplicate("key", annotation.name) }
      guard annotation.expression.text.utf8.count <= Limits.auditExpressionBytesMax else {
        return validator.reportRequired(
          "valueExpression", "must not exceed \(Limits.auditExpressionBytesMax) bytes in length")
      }
      validator.validateExpression(
        "valueExpression", annotation.expression, ifEmpty: "valueExpression is not specified")
    }
  }

  private mutating func validateExpression(
    _ field: String, _ expression: AdmissionExpression,
    ifEmpty detail: String = "expression is not specified"
  ) {
    if expression.text.allSatisfy(\.isWhitespace) {
      reportRequired(field, detail)
    } else if let fault = expression.compileError {
      reportInvalid(field, expression.text, fault.text)
    }
  }

  // MARK: - Bindings

  mutating func validateAdmissionBinding(_ object: JSONObject, hasActions: Bool = true) {
    let spec = object["spec"]?.object ?? JSONObject()
    withFieldPath("spec") { validator in
      if (spec["policyName"]?.string ?? "").isEmpty { validator.reportRequired("policyName") }
      validator.validateSubdomain("policyName", spec["policyName"]?.string)
      validator.withObjectIfPresent("paramRef", of: spec) { $0.validateParamReference($1) }
      validator.withObjectIfPresent("matchResources", of: spec) { $0.validateMatchResources($1) }
      guard !hasActions else { return validator.validateBindingActions(of: spec) }
      validator.withObjectIfPresent("matchResources", of: spec) { $0.validateNoDeletions(in: $1) }
    }
  }

  private mutating func validateParamReference(_ reference: JSONObject) {
    let name = reference["name"]?.string ?? ""
    let hasSelector = reference["selector"]?.object != nil
    reportInvalid("name", name, NameSyntax.validatePathSegment(name))
    for field in ["name", "selector"] where hasSelector && !name.isEmpty {
      reportForbidden(field, "name and selector are mutually exclusive")
    }
    withObjectIfPresent("selector", of: reference) { $0.validateLabelSelector(.init($1)) }
    if name.isEmpty, !hasSelector {
      reportRequired(nil, "one of name or selector must be specified")
    }
    requireOneOf(["Deny", "Allow"], "parameterNotFoundAction", of: reference)
  }

  private mutating func validateBindingActions(of spec: JSONObject) {
    let field = "validationActions"
    var seen: Set<String> = []
    forEachString(field, of: spec) { validator, action in
      validator.validateOneOf(["Audit", "Deny", "Warn"], nil, action)
      if !seen.insert(action).inserted { validator.reportDuplicate(nil, action) }
    }
    if seen.isEmpty { reportRequired(field, "at least one validation action is required") }
    guard seen.isSuperset(of: ["Deny", "Warn"]) else { return }
    let actions = (spec[field]?.array ?? []).compactMap(\.string).map(GoStringFormatting.quoted)
    report(
      .invalid, field,
      value: "[]admissionregistration.ValidationAction{\(actions.joined(separator: ", "))}",
      "must not contain both Deny and Warn (repeating the same validation failure information in "
        + "the API response and headers serves no purpose)")
  }
}
