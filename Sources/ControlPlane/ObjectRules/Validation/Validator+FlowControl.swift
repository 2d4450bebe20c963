import Base
import JSON
import Objects

/// Validates FlowSchema and PriorityLevelConfiguration.
extension Validator {
  mutating func flowSchema(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      let precedence = spec["matchingPrecedence"]?.int64 ?? 0
      if !(1...10_000).contains(precedence) {
        validator.invalid(
          "matchingPrecedence", precedence,
          precedence < 1 ? "must be a positive value" : "must not be greater than 10000")
      } else if precedence == 1, AnyKind.Object(object).metadata.name != "exempt" {
        validator.invalid("matchingPrecedence", precedence, "is reserved for the schema `exempt`")
      }
      let level = spec["priorityLevelConfiguration"]?["name"]?.string ?? ""
      validator.requiredName("priorityLevelConfiguration.name", level, NameSyntax.validateSubdomain)
      validator.ifObject("distinguisherMethod", of: spec) {
        $0.requiredOneOf(["ByNamespace", "ByUser"], "type", of: $1)
      }
      validator.each("rules", of: spec) { validator, rule, _ in validator.flowRule(rule) }
    }
  }

  private mutating func flowRule(_ rule: JSONObject) {
    requiredLists(["subjects"], of: rule)
    each("subjects", of: rule) { validator, subject, _ in validator.flowSubject(subject) }
    if ["resourceRules", "nonResourceRules"].allSatisfy({ (rule[$0]?.array ?? []).isEmpty }) {
      required(nil, "must have resourceRules or nonResourceRules")
    }
    each("resourceRules", of: rule) { validator, rule, _ in
      validator.flowLists(["verbs", "apiGroups", "resources"], of: rule)
      if rule["clusterScope"] != true { validator.requiredLists(["namespaces"], of: rule) }
      validator.eachString("namespaces", of: rule) {
        if $1 != "*" { $0.invalid(nil, $1, NameSyntax.validateLabel($1)) }
      }
    }
    each("nonResourceRules", of: rule) { validator, rule, _ in
      validator.flowLists(["verbs", "nonResourceURLs"], of: rule)
      validator.eachString("nonResourceURLs", of: rule) {
        if $1 != "*", !$1.hasPrefix(bytes: "/") { $0.invalid(nil, $1, "must be `*` or a path") }
      }
    }
  }

  private static let flowVerbs = [
    "*", "create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", "watch",
  ]

  private mutating func flowLists(_ fields: [String], of rule: JSONObject) {
    requiredLists(fields, of: rule)
    for field in fields {
      guard let values = rule[field]?.array, values.count > 1, values.contains("*") else {
        continue
      }
      forbidden(field, "may not have other entries beside `*`")
    }
    eachString("verbs", of: rule) {
      if !Self.flowVerbs.contains($1) { $0.unsupported(nil, $1, Self.flowVerbs) }
    }
  }

  private mutating func flowSubject(_ subject: JSONObject) {
    let fields = [("Group", "group"), ("ServiceAccount", "serviceAccount"), ("User", "user")]
    requiredOneOf(fields.map(\.0), "kind", of: subject)
    for (kind, field) in fields {
      let details = subject[field]?.object
      if subject["kind"]?.string == kind {
        let names = kind == "ServiceAccount" ? ["name", "namespace"] : ["name"]
        within(field) { $0.requiredTexts(names, of: details ?? JSONObject()) }
      } else if details != nil {
        forbidden(field, "may be set only if the kind is \(kind)")
      }
    }
  }

  mutating func priorityLevel(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      validator.requiredOneOf(["Exempt", "Limited"], "type", of: spec)
      if (spec["type"] == "Exempt") != (AnyKind.Object(object).metadata.name == "exempt") {
        validator.forbidden("type", "must be Exempt for the level `exempt`, and for no other")
      }
      if spec["type"] == "Limited", spec["limited"]?.object == nil {
        validator.required("limited", "must not be empty when type is Limited")
      }
      for (type, field) in [("Limited", "limited"), ("Exempt", "exempt")] {
        validator.ifObject(field, of: spec) { validator, level in
          if spec["type"]?.string != type {
            validator.forbidden(nil, "must be nil if the type is not \(type)")
          }
          validator.nonnegative("nominalConcurrencyShares", of: level)
          validator.nonnegative("borrowingLimitPercent", of: level)
          validator.inRange(0...100, "lendablePercent", of: level)
          validator.ifObject("limitResponse", of: level) { $0.limitResponse($1) }
        }
      }
    }
  }

  private mutating func limitResponse(_ response: JSONObject) {
    requiredOneOf(["Queue", "Reject"], "type", of: response)
    if (response["type"] == "Queue") != (response["queuing"]?.object != nil) {
      forbidden("queuing", "must be set if the type is Queue, and only then")
    }
    ifObject("queuing", of: response) { validator, queuing in
      validator.inRange(1...10_000_000, "queues", of: queuing)
      validator.inRange(1...max(1, queuing["queues"]?.int64 ?? 1), "handSize", of: queuing)
      validator.inRange(1...Int64(Int32.max), "queueLengthLimit", of: queuing)
    }
  }
}
