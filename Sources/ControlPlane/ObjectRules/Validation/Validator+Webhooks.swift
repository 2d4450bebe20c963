import Base
import JSON
import Objects
import ReconcilerKit

/// Validates admissionregistration.k8s.io/v1 webhooks (apis/admissionregistration/validation).
extension Validator {
  mutating func validateWebhooks(_ object: JSONObject) {
    var names: Set<String> = []
    forEach("webhooks", of: object) { validator, hook, _ in
      let name = hook["name"]?.string ?? ""
      validator.reportInvalid("name", name, NameSyntax.validateQualifiedDomain(name))
      if !names.insert(name).inserted { validator.reportDuplicate("name", name) }
      validator.validateWebhook(hook)
    }
  }

  private mutating func validateWebhook(_ hook: JSONObject) {
    forEach("rules", of: hook) { validator, rule, _ in validator.validateOperationRule(rule) }
    validateOneOf(["Fail", "Ignore"], "failurePolicy", of: hook)
    validateOneOf(["Equivalent", "Exact"], "matchPolicy", of: hook)
    validateOneOf(["IfNeeded", "Never"], "reinvocationPolicy", of: hook)
    let effects = ["None", "NoneOnDryRun"]
    let effect = hook["sideEffects"]?.string ?? ""
    if effect.isEmpty {
      reportRequired("sideEffects", "must specify one of \(effects.joined(separator: ", "))")
    } else if !effects.contains(effect) {
      reportUnsupported("sideEffects", effect, effects)
    }
    if let seconds = hook["timeoutSeconds"]?.int64, !(1...30).contains(seconds) {
      reportInvalid(
        "timeoutSeconds", seconds, "the timeout value must be between 1 and 30 seconds")
    }
    for field in ["namespaceSelector", "objectSelector"] {
      withObjectIfPresent(field, of: hook) { $0.validateLabelSelector(.init($1)) }
    }
    validateClientConfiguration("clientConfig", hook["clientConfig"])
    validateMatchConditions(Webhook(.object(hook), of: "", isMutating: false).conditions)
    let field = "admissionReviewVersions"
    let versions = (hook[field]?.array ?? []).compactMap(\.string)
    if versions.isEmpty {
      reportRequired(field, "must specify one of v1, v1beta1")
    } else if !versions.contains(where: { $0 == "v1" || $0 == "v1beta1" }) {
      reportInvalid(field, list: versions, "must include at least one of v1, v1beta1")
    }
  }

  private static let operations = ["*", "CONNECT", "CREATE", "DELETE", "UPDATE"]

  mutating func validateOperationRule(_ rule: JSONObject) {
    let operations = (rule["operations"]?.array ?? []).compactMap(\.string)
    if operations.isEmpty { reportRequired("operations") }
    if operations.count > 1, operations.contains("*") {
      report(
        .invalid, "operations",
        value: "[]admissionregistration.OperationType{"
          + operations.map(GoStringFormatting.quoted).joined(separator: ", ") + "}",
        "if '*' is present, must not specify other operations")
    }
    forEachString("operations", of: rule) { $0.validateOneOf(Self.operations, nil, $1) }
    for (field, noun) in [("apiGroups", "API groups"), ("apiVersions", "API versions")] {
      let values = (rule[field]?.array ?? []).compactMap(\.string)
      if values.isEmpty { reportRequired(field) }
      if values.count > 1, values.contains("*") {
        reportInvalid(field, list: values, "if '*' is present, must not specify other \(noun)")
      }
    }
    requireLists(["resources"], of: rule)
    for field in ["apiVersions", "resources"] {
      forEachString(field, of: rule) { if $1.isEmpty { $0.reportRequired() } }
    }
    validateOneOf(["*", "Cluster", "Namespaced"], "scope", of: rule)
  }

  mutating func validateClientConfiguration(_ field: String, _ value: JSONValue?) {
    let client = value?.object ?? JSONObject()
    let url = client["url"]?.string
    let service = client["service"]?.object
    guard (url == nil) != (service == nil) else {
      return reportRequired(field, "exactly one of url or service is required")
    }
    withFieldPath(field) { validator in
      if let url { validator.validateWebhookURL(url) }
      validator.withObjectIfPresent("service", of: client) { validator, service in
        for field in ["name", "namespace"] where (service[field]?.string ?? "").isEmpty {
          validator.reportRequired(field, "service \(field) is required")
        }
        if let path = service["path"]?.string, !path.isEmpty {
          if !path.hasPrefix(bytes: "/") || path.contains(bytes: "//") {
            validator.reportInvalid("path", path, "must be an absolute path without empty segments")
          }
          for segment in path.split(byte: "/") {
            validator.reportInvalid("path", path, NameSyntax.validateSubdomain(String(segment)))
          }
        }
        if let port = service["port"]?.int64 {
          for message in NameSyntax.validatePortNumber(port) {
            validator.reportInvalid("port", port, "port is not valid: \(message)")
          }
        }
      }
    }
  }

  private mutating func validateWebhookURL(_ url: String) {
    let form = "desired format: https://host[/path]"
    let parts = url.split(byte: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let scheme = parts.count == 2 ? String(parts[0]) : ""
    if scheme != "https" {
      reportInvalid("url", scheme, "'https' is the only allowed URL scheme; \(form)")
    }
    let rest = parts.count == 2 ? parts[1] : parts[0]
    let host = rest.hasPrefix(bytes: "//") ? rest.dropFirst(2).prefix { $0 != "/" } : ""
    if host.isEmpty { reportInvalid("url", String(host), "host must be specified; \(form)") }
    for (mark, what) in [("@", "user information is"), ("#", "fragments are")]
    where url.contains(mark) {
      reportInvalid("url", url, "\(what) not permitted in the URL")
    }
  }
}
