import JSON
import Objects

/// Validates APIService and RuntimeClass.
extension Validator {
  mutating func validateAPIService(_ object: JSONObject) {
    let spec = APIRegistrationV1.APIService(object).spec
    let name = APIRegistrationV1.APIService(object).metadata.name
    let expected = "\(spec.version).\(spec.group)"
    if name != expected {
      reportInvalid(
        "metadata.name", name, "must be `spec.version+\".\"+spec.group`: \"\(expected)\"")
    }
    withFieldPath("spec") { validator in
      validator.requireName("version", spec.version, NameSyntax.validateServiceName)
      let minimum = spec.groupPriorityMinimum
      if !(1...20_000).contains(minimum) {
        validator.reportInvalid(
          "groupPriorityMinimum", minimum, "must be positive and less than 20000")
      }
      let priority = spec.versionPriority
      if !(1...1000).contains(priority) {
        validator.reportInvalid("versionPriority", priority, "must be positive and less than 1000")
      }
      let hasBundle = !spec.caBundle.isEmpty
      let skipsVerification = spec.insecureSkipTLSVerify
      if spec.service == nil, hasBundle || skipsVerification {
        validator.reportForbidden(
          hasBundle ? "caBundle" : "insecureSkipTLSVerify", "needs a service")
      } else if hasBundle, skipsVerification {
        validator.reportForbidden("insecureSkipTLSVerify", "may not be set together with caBundle")
      }
      validator.withObjectIfPresent("service", spec.service) { validator, service in
        validator.requireStrings(["namespace", "name"], of: service.json)
        validator.validatePortNumber("port", service.port ?? 443)
      }
    }
  }

  mutating func validateRuntimeClass(_ object: JSONObject) {
    let runtime = NodeV1.RuntimeClass(object)
    reportInvalid("handler", runtime.handler, NameSyntax.validateDNS1123Label(runtime.handler))
    withObjectIfPresent("overhead", runtime.overhead) {
      $0.validateOverhead("podFixed", of: $1.json)
    }
    withObjectIfPresent("scheduling", runtime.scheduling) { validator, scheduling in
      validator.validateLabels("nodeSelector", scheduling.nodeSelector)
      validator.validateTolerations(scheduling.tolerations)
    }
  }

}
