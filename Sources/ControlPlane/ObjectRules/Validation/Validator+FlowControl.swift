import Base
import JSON
import Objects

/// Validates FlowSchema and PriorityLevelConfiguration.
extension Validator {
  mutating func validateFlowSchema(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    withFieldPath("spec") { validator in
      let precedence = spec["matchingPrecedence"]?.int64 ?? 0
      if !(1...10_000).contains(precedence) {
        validator.reportInvalid(
          "matchingPrecedence", precedence,
          precedence < 1 ? "must be a positive value" : "must not be greater than 10000")
      } else if precedence == 1, AnyKind.Object(object).metadata.name != "exempt" {
        validator.reportInvalid(
          "matchingPrecedence", precedence, "is reserved for the schema `exempt`")
      }
      let level = spec["priorityLevelConfiguration"]?["name"]?.string ?? ""
      validator.requireName("priorityLevelConfiguration.name", level, NameSyntax.validateSubdomain)
      validator.withObjectIfPresent("distinguisherMethod", of: spec) {
        $0.requireOneOf(["ByNamespace", "ByUser"], "type", of: $1)
      }
      validator.forEach("rules", of: spec) { validator, rule, _ in validator.validateFlowRule(rule)
      }
    }
  }

  private mutating func validateFlowRule(_ rule: JSONObject) {
    requireLists(["subjects"], of: rule)
    forEach("subjects", of: rule) { validator, subject, _ in validator.validateFlowSubject(subject)
    }
    if ["resourceRules", "nonResourceRules"].allSatisfy({ (rule[$0]?.array ?? []).isEmpty }) {
      reportRequired(nil, "must have resourceRules or nonResourceRules")
    }
    forEach("resourceRules", of: rule) { validator, rule, _ in
      validator.validateWildcardLists(["verbs", "apiGroups", "resources"], of: rule)
      if rule["clusterScope"] != true { validator.requireLists(["namespaces"], of: rule) }
      validator.forEachString("namespaces", of: rule) {
        if $1 != "*" { $0.reportInvalid(nil, $1, NameSyntax.validateDNSLabel($1)) }
      }
    }
    forEach("nonResourceRules", of: rule) { validator, rule, _ in
      validator.validateWildcardLists(["verbs", "nonResourceURLs"], of: rule)
      validator.forEachString("nonResourceURLs", of: rule) {
        if $1 != "*", !$1.hasPrefix(bytes: "/") {
          $0.reportInvalid(nil, $1, "must be `*` or a path")
        }
      }
    }
  }

  private static let flowVerbs = [
    "*", "create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", "watch",
  ]

  private mutating func validateWildcardLists(_ fields: [String], of rule: JSONObject) {
    requireLists(fields, of: rule)
    for field in fields {
      guard let values = rule[field]?.array, values.count > 1, values.contains("*") else {
        continue
      }
      reportForbidden(field, "may not have other entries beside `*`")
    }
    forEachString("verbs", of: rule) { $0.validateOneOf(Self.flowVerbs, nil, $1) }
  }

  private mutating func validateFlowSubject(_ subject: JSONObject) {
    let fields = [("Group", "group"), ("ServiceAccount", "serviceAccount"), ("User", "user")]
    requireOneOf(fields.map(\.0), "kind", of: subject)
    for (kind, field) in fields {
      let details = subject[field]?.object
      if subject["kind"]?.string == kind {
        let names = kind == "ServiceAccount" ? ["name", "namespace"] : ["name"]
        withFieldPath(field) { $0.requireStrings(names, of: details ?? JSONObject()) }
      } else if details != nil {
        reportForbidden(field, "may be set only if the kind is \(kind)")
      }
    }
  }

  mutating func validatePriorityLevel(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    withFieldPath("spec") { validator in
      validator.requireOneOf(["Exempt", "Limited"], "type", of: spec)
      if (spec["type"] == "Exempt") != (AnyKind.Object(object).metadata.name == "exempt") {
        validator.reportForbidden("type", "must be Exempt for the level `exempt`, and for no other")
      }
      if spec["type"] == "Limited", spec["limited"]?.object == nil {
        validator.reportRequired("limited", "must not be empty when type is Limited")
      }
      for (type, field) in [("Limited", "limited"), ("Exempt", "exempt")] {
        validator.withObjectIfPresent(field, of: spec) { validator, level in
          if spec["type"]?.string != type {
            validator.reportForbidden(nil, "must be nil if the type is not \(type)")
          }
          validator.validateNonnegative("nominalConcurrencyShares", of: level)
          validator.validateNonnegative("borrowingLimitPercent", of: level)
          validator.validateRange(0...100, "lendablePercent", of: level)
          validator.withObjectIfPresent("limitResponse", of: level) { $0.validateLimitResponse($1) }
        }
      }
    }
  }

  private mutating func validateLimitResponse(_ response: JSONObject) {
    requireOneOf(["Queue", "Reject"], "type", of: response)
    if (response["type"] == "Queue") != (response["queuing"]?.object != nil) {
      reportForbidden("queuing", "must be set if the type is Queue, and only then")
    }
    withObjectIfPresent("queuing", of: response) { validator, queuing in
      validator.validateRange(1...10_000_000, "queues", of: queuing)
      validator.validateRange(1...max(1, queuing["queues"]?.int64 ?? 1), "handSize", of: queuing)
      validator.validateRange(1...Int64(Int32.max), "queueLengthLimit", of: queuing)
    }
  }
}
