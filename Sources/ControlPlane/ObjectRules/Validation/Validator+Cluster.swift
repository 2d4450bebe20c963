import Base
import JSON
import Objects

/// Validates Nodes, Leases and Events.
extension Validator {
  mutating func node(_ object: JSONObject) {
    let spec = CoreV1.Node(object).spec
    // Kubernetes reports taint errors under `metadata`.
    within("metadata") { $0.taints(of: spec) }
    within("spec") { validator in
      validator.each("podCIDRs", spec.podCIDRs) { validator, network in
        if !AddressSyntax.isNetwork(network) { validator.invalidNetwork(network) }
      }
      validator.oneOfEachFamily("podCIDRs", spec.podCIDRs, "may specify no more than one CIDR for")
    }
    within("status") { validator in
      let status = CoreV1.Node(object).status
      validator.quantities("capacity", of: status.json)
      validator.quantities("allocatable", of: status.json)
    }
  }

  private mutating func taints(of spec: CoreV1.NodeSpec) {
    var seen: Set<String> = []
    each("taints", spec.taints) { validator, taint in
      validator.labelName("key", taint.key)
      let messages = NameSyntax.validateLabelValue(taint.value)
      if !messages.isEmpty {
        validator.invalid("value", taint.value, messages.joined(separator: ";"))
      }
      validator.requiredOneOf(Self.taintEffects, "effect", taint.effect)
      if !seen.insert("\(taint.effect) \(taint.key)").inserted {
        validator.report(
          .duplicate, value: GoText.structure("core.Taint", taint.value),
          "taints must be unique by key and effect pair")
      }
    }
  }

  /// Rejects changes to the pod networks and the identifiers of a node, once they are set.
  mutating func nodeUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let before = CoreV1.Node(old).spec
    let after = CoreV1.Node(object).spec
    within("spec") { validator in
      let networks = before.podCIDRs
      if !networks.isEmpty, networks != after.podCIDRs {
        validator.forbidden(
          "podCIDRs", "node updates may not change podCIDR except from \"\" to valid")
      }
      if before.externalID != after.externalID {
        validator.forbidden("externalID", "may not be updated")
      }
      if !before.providerID.isEmpty, before.providerID != after.providerID {
        validator.forbidden(
          "providerID", "node updates may not change providerID except from \"\" to valid")
      }
    }
  }

  mutating func lease(_ object: JSONObject) {
    let spec = CoordinationV1.Lease(object).spec
    within("spec") { validator in
      if let seconds = spec.leaseDurationSeconds, seconds <= 0 {
        validator.invalid("leaseDurationSeconds", seconds, "must be greater than 0")
      }
      validator.nonnegative("leaseTransitions", spec.leaseTransitions)
    }
  }

  /// Validates an Event. One with an `eventTime` must identify its reporter (legacyValidateEvent).
  mutating func event(_ object: JSONObject) {
    let event = CoreV1.Event(object)
    let namespace = event.metadata.namespace
    let involved = event.involvedObject.namespace
    let isTimed = object["eventTime"]?.string != nil
    let isCluster = namespace == "default" || isTimed && namespace == "kube-system"
    if involved.isEmpty ? !isCluster : namespace != involved {
      within("involvedObject") {
        $0.invalid("namespace", involved, "does not match event.namespace")
      }
    }
    guard isTimed else { return }
    let reporter = event.reportingComponent
    let field = apiVersion == "v1" ? "reportingComponent" : "reportingController"
    if reporter.isEmpty { required(field) }
    invalid(field, reporter, NameSyntax.validateQualifiedName(reporter))
    for field in ["reportingInstance", "action", "reason"] {
      let text = object[field]?.string ?? ""
      if text.isEmpty { required(field) }
      maxLength(field, text, max: 128)
    }
    maxLength("message", event.message, max: 1024)
  }

  private mutating func maxLength(_ field: String, _ text: String, max: Int) {
    guard text.utf8.count > max else { return }
    invalid(field, "", "can have at most \(max) characters")
  }

  /// Validates the required and the forbidden legacy fields of a new `events.k8s.io` Event
  /// (ValidateEventCreate).
  mutating func newEvent(_ object: JSONObject) {
    let event = CoreV1.Event(object)
    guard apiVersion == "events.k8s.io/v1" else { return }
    if object["eventTime"]?.string == nil { required("eventTime") }
    if event.type != "Normal", event.type != "Warning" {
      invalid("type", "", "has invalid value: \(event.type)")
    }
    for field in ["firstTimestamp", "lastTimestamp"] where object[field]?.string != nil {
      invalid(field, "", "needs to be unset")
    }
    if event.count != 0 { invalid("count", "", "needs to be unset") }
    let source = event.source
    if !source.component.isEmpty || !source.host.isEmpty {
      invalid("source", "", "needs to be unset")
    }
  }
}
