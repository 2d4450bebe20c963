import Base
import JSON
import Objects

/// Validates ResourceQuota, LimitRange and PriorityClass.
extension Validator {
  mutating func validateResourceQuota(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    withFieldPath("spec") { validator in
      validator.validateQuotaAmounts("hard", of: spec)
      validator.validateQuotaScopes(of: spec)
      validator.withObjectIfPresent("scopeSelector", of: spec) { validator, selector in
        validator.forEach("matchExpressions", of: selector) { validator, expression, _ in
          validator.validateScopeExpression(expression)
        }
      }
    }
  }

  mutating func validateQuotaAmounts(_ field: String, of parent: JSONObject) {
    guard case .object(let amounts)? = parent[field] else { return }
    withFieldPath(field) { validator in
      for member in amounts.members {
        validator.withFieldPath(key: member.name) { validator in
          validator.validateResourceName(
            member.name, for: "quota", ResourceNames.isStandardForQuota)
          validator.validateResourceQuantity(member.value, of: member.name)
        }
      }
    }
  }

  /// Kubernetes prints resource names without quotes in errors.
  mutating func validateResourceName(_ name: String, for use: String, _ isAllowed: (String) -> Bool)
  {
    for message in NameSyntax.validateQualifiedName(name) { report(.invalid, value: name, message) }
    guard !ResourceNames.isQualified(name), !isAllowed(name) else { return }
    if !ResourceNames.isStandard(name) {
      report(.invalid, value: name, "must be a standard resource type or fully qualified")
    }
    report(.invalid, value: name, "must be a standard resource for \(use)")
  }

  private static let scopes = [
    "BestEffort", "CrossNamespacePodAffinity", "NotBestEffort", "NotTerminating",
    "PriorityClass", "Terminating", "VolumeAttributesClass",
  ]

  private mutating func validateQuotaScopes(of spec: JSONObject) {
    let scopes = (spec["scopes"]?.array ?? []).compactMap(\.string)
    guard !scopes.isEmpty else { return }
    let value = "[]core.ResourceQuotaScope{\(scopes.joined(separator: ", "))}"
    let resources = (spec["hard"]?.object?.members ?? []).map(\.name).sorted()
    var seen: Set<String> = []
    // Limit the work. Only a few valid scopes exist, so a longer list already has errors among its
    // first distinct entries.
    for scope in scopes.filter({ seen.insert($0).inserted }).prefix(2 * Self.scopes.count) {
      if !Self.scopes.contains(scope) {
        report(.invalid, "scopes", value: value, "unsupported scope")
      }
      for resource in resources
      where !ResourceNames.isQualified(resource) && ResourceNames.isStandardForQuota(resource)
        && !Self.isValidResource(resource, in: scope)
      {
        report(.invalid, "scopes", value: value, "unsupported scope applied to resource")
      }
    }
    for pair in [("BestEffort", "NotBestEffort"), ("Terminating", "NotTerminating")]
    where scopes.contains(pair.0) && scopes.contains(pair.1) {
      report(.invalid, "scopes", value: value, "conflicting scopes")
    }
  }

  private mutating func validateScopeExpression(_ expression: JSONObject) {
    requireOneOf(Self.scopes, "scopeName", of: expression)
    let hasValues = ["PriorityClass", "VolumeAttributesClass"].contains(
      expression["scopeName"]?.string)
    guard hasValues || expression["operator"] == "Exists" else {
      return requireOneOf(["Exists"], "operator", of: expression)
    }
    validateSelectorOperator(of: .init(expression))
  }

  /// Whether a quota with this scope may limit the resource (IsResourceQuotaScopeValidForResource).
  private static func isValidResource(_ resource: String, in scope: String) -> Bool {
    let amounts = [
      "cpu", "memory", "limits.cpu", "limits.memory", "requests.cpu", "requests.memory",
    ]
    switch scope {
    case "BestEffort": return resource == "pods"
    case "CrossNamespacePodAffinity", "NotBestEffort", "NotTerminating", "PriorityClass",
      "Terminating":
      return resource == "pods" || amounts.contains(resource)
    case "VolumeAttributesClass":
      return resource == "persistentvolumeclaims" || resource == "requests.storage"
    default: return true
    }
  }

  mutating func validateResourceQuotaUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let scopes = Set((object["spec"]?["scopes"]?.array ?? []).compactMap(\.string))
    let before = Set((old["spec"]?["scopes"]?.array ?? []).compactMap(\.string))
    guard scopes != before else { return }
    report(
      .invalid, "spec.scopes",
      value: "[]core.ResourceQuotaScope{\(scopes.sorted().joined(separator: ", "))}",
      "field is immutable")
  }

  // MARK: - Limits

  mutating func validateLimitRange(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    var types: Set<String> = []
    withFieldPath("spec") { validator in
      validator.forEach("limits", of: spec) { validator, limit, _ in
        let type = limit["type"]?.string ?? ""
        let messages = NameSyntax.validateQualifiedName(type)
        validator.reportInvalid("type", type, messages)
        if messages.isEmpty, !ResourceNames.isQualified(type),
          !["Container", "PersistentVolumeClaim", "Pod"].contains(type)
        {
          validator.reportInvalid("type", type, "must be a standard limit type or fully qualified")
        }
        if !types.insert(type).inserted { validator.reportDuplicate("type", type) }
        validator.validateLimit(limit, type)
      }
    }
  }

  private static let limitFields = [
    "max", "min", "default", "defaultRequest", "maxLimitRequestRatio",
  ]

  private mutating func validateLimit(_ limit: JSONObject, _ type: String) {
    var names: [String] = []
    var seen: Set<String> = []
    var amounts: [String: [String: Quantity]] = [:]
    for field in Self.limitFields {
      validateQuantities(field, of: limit)
      for member in limit[field]?.object?.members ?? [] {
        if seen.insert(member.name).inserted { names.append(member.name) }
        if type == "Container" || type == "Pod" {
          withFieldPath("\(field)[\(member.name.truncated())]") {
            $0.validateContainerResource(member.name)
          }
        }
        amounts[field, default: [:]][member.name] = Quantity(json: member.value)
      }
    }
    if type == "Pod" {
      for field in ["default", "defaultRequest"]
      where !(limit[field]?.object ?? JSONObject()).isEmpty {
        reportForbidden(field, "may not be specified when `type` is 'Pod'")
      }
    }
    if type == "PersistentVolumeClaim", amounts["min"]?["storage"] == nil,
      amounts["max"]?["storage"] == nil
    {
      reportRequired(
        nil, "either minimum or maximum storage value is required, but neither was provided")
    }
    for name in names.sorted() {
      validateLimitOrder(of: name) { amounts[$0]?[name] }
    }
  }

  /// Checks that min, default request, default and max are in ascending order.
  private mutating func validateLimitOrder(of name: String, _ amount: (String) -> Quantity?) {
    let descriptions = [
      "min": "min value", "max": "max value", "default": "default value",
      "defaultRequest": "default request value",
    ]
    let pairs = [
      ("min", "max", "min"), ("min", "defaultRequest", "defaultRequest"),
      ("defaultRequest", "max", "defaultRequest"),
      ("defaultRequest", "default", "defaultRequest"), ("min", "default", "default"),
      ("default", "max", "default"),
    ]
    for (small, large, field) in pairs {
      guard let low = amount(small), let high = amount(large), low > high else { continue }
      let isLimit = small == "defaultRequest" && large == "default"
      report(
        .invalid, "\(field)[\(name)]", value: GoStringFormatting.formatQuantity(low),
        "\(descriptions[small] ?? "") \(low) is greater than "
          + "\(isLimit ? "default limit value" : descriptions[large] ?? "") \(high)")
    }
    if let ratio = amount("maxLimitRequestRatio"), ratio < Quantity(1) {
      report(
        .invalid, "maxLimitRequestRatio[\(name)]", value: GoStringFormatting.formatQuantity(ratio),
        "ratio \(ratio) is less than 1")
    }
    if let ratio = amount("maxLimitRequestRatio"), let min = amount("min"), let max = amount("max"),
      Double(ratio.milliValue) * Double(min.milliValue) > 1000 * Double(max.milliValue)
    {
      reportInvalid(
        "maxLimitRequestRatio[\(name)]", ratio.description, "must not be greater than max/min")
    }
  }

  // MARK: - Priorities

  private static let userPriorityMax: Int64 = 1_000_000_000

  mutating func validatePriorityClass(_ object: JSONObject) {
    let name = AnyKind.Object(object).metadata.name
    let value = object["value"]?.int64 ?? 0
    if name.hasPrefix("system-") {
      if !PriorityAndRuntimeClassAdmission.system.contains(where: {
        $0.name == name && $0.value == value
      }) {
        reportForbidden(
          "metadata.name",
          "priority class names with 'system-' prefix are reserved for system use only. "
            + "error: \(name) is not a known system priority class")
      }
    } else if value > Self.userPriorityMax {
      reportForbidden(
        "value",
        "maximum allowed value of a user defined priority is \(Self.userPriorityMax)")
    }
    validateOneOf(["PreemptLowerPriority", "Never"], "preemptionPolicy", of: object)
  }

  mutating func validatePriorityClassUpdate(_ object: JSONObject, replacing old: JSONObject) {
    if object["value"]?.int64 ?? 0 != old["value"]?.int64 ?? 0 {
      reportForbidden("value", "may not be changed in an update.")
    }
    validateImmutable("preemptionPolicy", of: object, replacing: old)
  }
}
