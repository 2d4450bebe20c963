import Base
import JSON
import Objects

/// Validates Nodes, Leases and Events.
extension Validator {
  mutating func validateNode(_ object: JSONObject) {
    let spec = CoreV1.Node(object).spec
    // Kubernetes reports taint errors under `metadata`.
    withFieldPath("metadata") { $0.validateTaints(of: spec) }
    withFieldPath("spec") { validator in
      validator.forEach("podCIDRs", spec.podCIDRs) { validator, network in
        if !AddressSyntax.isCIDR(network) { validator.reportInvalidNetwork(network) }
      }
      validator.validateOneOfEachFamily(
        "podCIDRs", spec.podCIDRs, "may specify no more than one CIDR for")
    }
    withFieldPath("status") { validator in
      let status = CoreV1.Node(object).status
      validator.validateQuantities("capacity", of: status.json)
      validator.validateQuantities("allocatable", of: status.json)
    }
  }

  private mutating func validateTaints(of spec: CoreV1.NodeSpec) {
    var seen: Set<String> = []
    forEach("taints", spec.taints) { validator, taint in
      validator.validateQualifiedName("key", taint.key)
      let messages = NameSyntax.validateLabelValue(taint.value)
      if !messages.isEmpty {
        validator.reportInvalid("value", taint.value, messages.joined(separator: ";"))
      }
      validator.requireOneOf(Self.taintEffects, "effect", taint.effect)
      if !seen.insert("\(taint.effect) \(taint.key)").inserted {
        validator.report(
          .duplicate, value: GoStringFormatting.formatStruct("core.Taint", taint.value),
          "taints must be unique by key and effect pair")
      }
    }
  }

  /// Rejects changes to the pod networks and the identifiers of a node, once they are set.
  mutating func validateNodeUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let before = CoreV1.Node(old).spec
    let after = CoreV1.Node(object).spec
    withFieldPath("spec") { validator in
      let networks = before.podCIDRs
      if !networks.isEmpty, networks != after.podCIDRs {
        validator.reportForbidden(
          "podCIDRs", "node updates may not change podCIDR except from \"\" to valid")
      }
      if before.externalID != after.externalID {
        validator.reportForbidden("externalID", "may not be updated")
      }
      if !before.providerID.isEmpty, before.providerID != after.providerID {
        validator.reportForbidden(
          "providerID", "node updates may not change providerID except from \"\" to valid")
      }
    }
  }

  mutating func validateLease(_ object: JSONObject) {
    let spec = CoordinationV1.Lease(object).spec
    withFieldPath("spec") { validator in
      if let seconds = spec.leaseDurationSeconds, seconds <= 0 {
        validator.reportInvalid("leaseDurationSeconds", seconds, "must be greater than 0")
      }
      validator.validateNonnegative("leaseTransitions", spec.leaseTransitions)
    }
  }

  /// Validates an Event. One with an `eventTime` must identify its reporter (legacyValidateEvent).
  mutating func validateEvent(_ object: JSONObject) {
    let event = CoreV1.Event(object)
    let namespace = event.metadata.namespace
    let involved = event.involvedObject.namespace
    let isTimed = object["eventTime"]?.string != nil
    let isCluster = namespace == "default" || isTimed && namespace == "kube-system"
    if involved.isEmpty ? !isCluster : namespace != involved {
      reportInvalid("involvedObject.namespace", involved, "does not match event.namespace")
    }
    guard isTimed else { return }
    let reporter = event.reportingComponent
    let field = apiVersion == "v1" ? "reportingComponent" : "reportingController"
    if reporter.isEmpty { reportRequired(field) }
    reportInvalid(field, reporter, NameSyntax.validateQualifiedName(reporter))
    for field in ["reportingInstance", "action", "reason"] {
      let text = object[field]?.string ?? ""
      if text.isEmpty { reportRequired(field) }
      validateMaxLength(field, text, max: 128)
    }
    validateMaxLength("message", event.message, max: 1024)
  }

  private mutating func validateMaxLength(_ field: String, _ text: String, max: Int) {
    guard text.utf8.count > max else { return }
    reportInvalid(field, "", "can have at most \(max) characters")
  }

  /// Validates the required and the forbidden legacy fields of a new `events.k8s.io` Event
  /// (ValidateEventCreate).
  mutating func validateNewEvent(_ object: JSONObject) {
    let event = CoreV1.Event(object)
    guard apiVersion == "events.k8s.io/v1" else { return }
    if object["eventTime"]?.string == nil { reportRequired("eventTime") }
    if event.type != "Normal", event.type != "Warning" {
      reportInvalid("type", "", "has invalid value: \(event.type)")
    }
    for field in ["firstTimestamp", "lastTimestamp"] where object[field]?.string != nil {
      reportInvalid(field, "", "needs to be unset")
    }
    if event.count != 0 { reportInvalid("count", "", "needs to be unset") }
    let source = event.source
    if !source.component.isEmpty || !source.host.isEmpty {
      reportInvalid("source", "", "needs to be unset")
    }
  }
}
