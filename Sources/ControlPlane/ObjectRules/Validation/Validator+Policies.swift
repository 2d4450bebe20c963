import Base
import JSON
import Objects
import ReconcilerKit

/// ValidatingAdmissionPolicies and their bindings (apis/admissionregistration/validation).
extension Validator {
  /// Kubernetes has these limits.
  private enum Bounds {
    static let conditionsMax = 64
    static let auditAnnotationsMax = 20
    static let auditExpressionBytesMax = 5 << 10
  }

  mutating func admissionPolicy(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let policy = Policy(object)
    within("spec") { validator in
      validator.oneOf(["Fail", "Ignore"], "failurePolicy", of: spec)
      validator.ifObject("paramKind", of: spec) { validator, kind in
        for field in ["apiVersion", "kind"] where (kind[field]?.string ?? "").isEmpty {
          validator.required(field)
        }
      }
      if spec["matchConstraints"]?.object == nil { validator.required("matchConstraints") }
      validator.ifObject("matchConstraints", of: spec) { validator, constraints in
        validator.matchResources(constraints)
        if (constraints["resourceRules"]?.array ?? []).isEmpty {
          validator.required("resourceRules")
        }
      }
      validator.matchConditions(policy.conditions)
      validator.each("variables", of: spec) { $0.variable(policy.variables[$2]) }
      if policy.validations.isEmpty, policy.auditAnnotations.isEmpty {
        for field in ["validations", "auditAnnotations"] {
          validator.required(
            field, "validations or auditAnnotations must contain at least one item")
        }
      }
      validator.each("validations", of: spec) { $0.validation($1, policy.validations[$2]) }
      validator.auditAnnotations(of: policy, spec)
    }
  }

  mutating func matchConditions(_ conditions: MatchConditions) {
    var names: Set<String> = []
    within("matchConditions") { validator in
      validator.atMost(Bounds.conditionsMax, conditions.conditions.count)
      for (index, condition) in conditions.conditions.enumerated() {
        validator.within(index: index) { validator in
          validator.expression("expression", condition.expression, ifEmpty: "")
          guard !condition.name.isEmpty else { return validator.required("name") }
          validator.invalid(
            "name", condition.name, NameSyntax.qualifiedNameComplaints(condition.name))
          if !names.insert(condition.name).inserted { validator.duplicate("name", condition.name) }
        }
      }
    }
  }

  private mutating func matchResources(_ resources: JSONObject) {
    oneOf(["Equivalent", "Exact"], "matchPolicy", of: resources)
    for field in ["namespaceSelector", "objectSelector"] {
      ifObject(field, of: resources) { $0.labelSelector($1) }
    }
    for field in ["resourceRules", "excludeResourceRules"] {
      each(field, of: resources) { validator, rule, _ in validator.operationRule(rule) }
    }
  }

  private mutating func variable(_ variable: NamedExpression) {
    let name = variable.name
    if name.isEmpty {
      required("name", "name is not specified")
    } else if name.first?.isNumber == true
      || !name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") })
    {
      invalid("name", name, "name is not a valid CEL identifier")
    }
    expression("expression", variable.expression)
  }

  private mutating func validation(_ json: JSONObject, _ validation: Policy.Validation) {
    expression("expression", validation.expression)
    if let message = validation.messageExpression { expression("messageExpression", message) }
    let message = json["message"]?.string ?? ""
    // Iterating backwards over a string of flag emoji takes quadratic time, so use an array.
    let inner = Array(message.drop(while: \.isWhitespace)).reversed().drop(while: \.isWhitespace)
    if !message.isEmpty, inner.isEmpty {
      invalid("message", message, "message must be non-empty if specified")
    } else if inner.contains(where: \.isNewline) {
      invalid("message", message, "message must not contain line breaks")
    }
    oneOf(["Forbidden", "Invalid", "RequestEntityTooLarge"], "reason", of: json)
  }

  private mutating func auditAnnotations(of policy: Policy, _ spec: JSONObject) {
    within("auditAnnotations") {
      $0.atMost(Bounds.auditAnnotationsMax, policy.auditAnnotations.count)
    }
    var keys: Set<String> = []
    each("auditAnnotations", of: spec) { validator, _, index in
      let annotation = policy.auditAnnotations[index]
      let key = "\(policy.name)/\(annotation.name)"
      validator.invalid("key", key, NameSyntax.qualifiedNameComplaints(key))
      if !keys.insert(key).inserted { validator.duplicate("key", annotation.name) }
      guard annotation.expression.text.utf8.count <= Bounds.auditExpressionBytesMax else {
        return validator.required(
          "valueExpression", "must not exceed \(Bounds.auditExpressionBytesMax) bytes in length")
      }
      validator.expression(
        "valueExpression", annotation.expression, ifEmpty: "valueExpression is not specified")
    }
  }

  private mutating func expression(
    _ field: String, _ expression: AdmissionExpression,
    ifEmpty detail: String = "expression is not specified"
  ) {
    if expression.text.allSatisfy(\.isWhitespace) {
      required(field, detail)
    } else if let fault = expression.fault {
      invalid(field, expression.text, fault.text)
    }
  }

  private mutating func atMost(_ limit: Int, _ count: Int) {
    if count > limit { report(.tooMany, value: String(count), "must have at most \(limit) items") }
  }

  // MARK: - Bindings

  mutating func admissionBinding(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      if (spec["policyName"]?.string ?? "").isEmpty { validator.required("policyName") }
      validator.subdomain("policyName", of: spec)
      validator.ifObject("paramRef", of: spec) { $0.paramReference($1) }
      validator.ifObject("matchResources", of: spec) { $0.matchResources($1) }
      validator.validationActions(of: spec)
    }
  }

  private mutating func paramReference(_ reference: JSONObject) {
    let name = reference["name"]?.string ?? ""
    let hasSelector = reference["selector"]?.object != nil
    invalid("name", name, NameSyntax.pathSegmentComplaints(name))
    for field in ["name", "selector"] where hasSelector && !name.isEmpty {
      forbidden(field, "name and selector are mutually exclusive")
    }
    ifObject("selector", of: reference) { $0.labelSelector($1) }
    if name.isEmpty, !hasSelector { required(nil, "one of name or selector must be specified") }
    requiredOneOf(["Deny", "Allow"], "parameterNotFoundAction", of: reference)
  }

  private mutating func validationActions(of spec: JSONObject) {
    let field = "validationActions"
    var seen: Set<String> = []
    eachText(field, of: spec) { validator, action in
      let supported = ["Audit", "Deny", "Warn"]
      if !supported.contains(action) { validator.unsupported(nil, action, supported) }
      if !seen.insert(action).inserted { validator.duplicate(nil, action) }
    }
    if seen.isEmpty { required(field, "at least one validation action is required") }
    guard seen.isSuperset(of: ["Deny", "Warn"]) else { return }
    let actions = (spec[field]?.array ?? []).compactMap(\.string).map(GoText.quoted)
    report(
      .invalid, field,
      value: "[]admissionregistration.ValidationAction{\(actions.joined(separator: ", "))}",
      "must not contain both Deny and Warn (repeating the same validation failure information in "
        + "the API response and headers serves no purpose)")
  }
}
