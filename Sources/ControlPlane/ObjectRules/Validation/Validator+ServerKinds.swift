import JSON
import Objects

/// Validates APIService and RuntimeClass.
extension Validator {
  mutating func apiService(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let version = spec["version"]?.string ?? ""
    let group = spec["group"]?.string ?? ""
    let name = object["metadata"]?["name"]?.string ?? ""
    let expected = "\(version).\(group)"
    if name != expected {
      invalid("metadata.name", name, "must be `spec.version+\".\"+spec.group`: \"\(expected)\"")
    }
    within("spec") { validator in
      if version.isEmpty {
        validator.required("version")
      } else {
        validator.invalid("version", version, NameSyntax.validateServiceName(version))
      }
      let minimum = spec["groupPriorityMinimum"]?.int64 ?? 0
      if !(1...20_000).contains(minimum) {
        validator.invalid("groupPriorityMinimum", minimum, "must be positive and less than 20000")
      }
      let priority = spec["versionPriority"]?.int64 ?? 0
      if !(1...1000).contains(priority) {
        validator.invalid("versionPriority", priority, "must be positive and less than 1000")
      }
      let hasBundle = spec["caBundle"]?.string?.isEmpty == false
      let skipsVerification = spec["insecureSkipTLSVerify"] == true
      if spec["service"]?.object == nil, hasBundle || skipsVerification {
        validator.forbidden(hasBundle ? "caBundle" : "insecureSkipTLSVerify", "needs a service")
      } else if hasBundle, skipsVerification {
        validator.forbidden("insecureSkipTLSVerify", "may not be set together with caBundle")
      }
      validator.ifObject("service", of: spec) { validator, service in
        for field in ["namespace", "name"] where (service[field]?.string ?? "").isEmpty {
          validator.required(field)
        }
        validator.portNumber("port", service["port"]?.int64 ?? 443)
      }
    }
  }

  mutating func runtimeClass(_ object: JSONObject) {
    let handler = object["handler"]?.string ?? ""
    invalid("handler", handler, NameSyntax.validatePlainLabel(handler))
    ifObject("overhead", of: object) { $0.overhead("podFixed", of: $1) }
    ifObject("scheduling", of: object) { validator, scheduling in
      validator.labels("nodeSelector", of: scheduling)
      validator.tolerations(of: scheduling)
    }
  }

  mutating func runtimeClassUpdate(_ object: JSONObject, replacing old: JSONObject) {
    immutable("handler", of: object, replacing: old)
  }
}
