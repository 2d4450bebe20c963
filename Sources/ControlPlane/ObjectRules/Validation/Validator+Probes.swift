import JSON
import Objects

/// Validates core/v1 Probe and Lifecycle.
extension Validator {
  mutating func validateProbes(of container: CoreV1.Container) {
    for (field, probe) in [
      ("livenessProbe", container.livenessProbe), ("readinessProbe", container.readinessProbe),
      ("startupProbe", container.startupProbe),
    ] {
      withObjectIfPresent(field, probe) { validator, probe in
        validator.validateHandler(probe.json)
        for number in [
          "initialDelaySeconds", "timeoutSeconds", "periodSeconds", "successThreshold",
          "failureThreshold",
        ] {
          validator.validateNonnegative(number, of: probe.json)
        }
        if field == "readinessProbe" {
          if let grace = probe.terminationGracePeriodSeconds {
            validator.reportInvalid(
              "terminationGracePeriodSeconds", grace, "must not be set for readinessProbes")
          }
          return
        }
        if let grace = probe.terminationGracePeriodSeconds, grace <= 0 {
          validator.reportInvalid("terminationGracePeriodSeconds", grace, "must be greater than 0")
        }
        let threshold = probe.successThreshold
        if threshold != 1 { validator.reportInvalid("successThreshold", threshold, "must be 1") }
      }
    }
  }

  mutating func validateLifecycle(of container: CoreV1.Container) {
    withObjectIfPresent("lifecycle", container.lifecycle) { validator, lifecycle in
      validator.withObjectIfPresent("postStart", lifecycle.postStart) {
        $0.validateHandler($1.json)
      }
      validator.withObjectIfPresent("preStop", lifecycle.preStop) { $0.validateHandler($1.json) }
    }
  }

  /// A sleep hook must not exceed the termination grace period (validateSleepAction).
  mutating func validateSleepActions(of spec: CoreV1.PodSpec) {
    guard let grace = spec.terminationGracePeriodSeconds else { return }
    for (list, containers) in spec.containerLists.reversed() {
      forEach(list, containers) { validator, container in
        let lifecycle = container.lifecycle
        for (hook, handler) in [
          ("postStart", lifecycle?.postStart), ("preStop", lifecycle?.preStop),
        ] {
          // An absent duration is not checked, even if the grace period is negative.
          guard let seconds = handler?.sleep?.json["seconds"]?.int64, seconds < 0 || seconds > grace
          else { continue }
          validator.reportInvalid(
            "lifecycle.\(hook).sleep", seconds,
            "must be non-negative and less than terminationGracePeriodSeconds (\(grace))")
        }
      }
    }
  }

  private static let handlers = ["exec", "httpGet", "tcpSocket", "grpc", "sleep"]

  private mutating func validateHandler(_ handler: JSONObject) {
    requireOneObject(of: Self.handlers, in: handler, "handler type") { validator, field, action in
      validator.withFieldPath(field) { validator in
        switch field {
        case "exec":
          if CoreV1.ExecAction(action).command.isEmpty { validator.reportRequired("command") }
        case "httpGet": validator.validateHTTPGet(.init(action))
        case "sleep": break
        default: validator.validatePortNumberOrName("port", CoreV1.TCPSocketAction(action).port)
        }
      }
    }
  }

  private mutating func validateHTTPGet(_ action: CoreV1.HTTPGetAction) {
    if action.path.isEmpty { reportRequired("path") }
    validatePortNumberOrName("port", action.port)
    validateOneOf(["HTTP", "HTTPS"], "scheme", action.scheme)
    for header in action.httpHeaders {
      let name = header.name
      guard name.isEmpty || !name.utf8.allSatisfy(Self.isHeaderNameCharacter) else { continue }
      reportInvalid(
        "httpHeaders", name,
        "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', "
          + "regex used for validation is '[-A-Za-z0-9]+')")
    }
  }

  private static func isHeaderNameCharacter(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"),
      UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "a")...UInt8(ascii: "z"):
      true
    default: false
    }
  }
}
