import Base
import JSON
import Objects

/// Validates core/v1 PodSpec (pkg/apis/core/validation ValidatePodSpec).
extension Validator {
  private static let restartPolicies = ["Always", "OnFailure", "Never"]
  private static let dnsPolicies = ["ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"]

  mutating func validatePodSpec(_ spec: CoreV1.PodSpec, isTemplate: Bool) {
    let volumes = validateVolumes(of: spec)
    validateContainers(of: spec, volumes: volumes)
    validateSleepActions(of: spec)
    requireOneOf(Self.restartPolicies, "restartPolicy", spec.restartPolicy)
    requireOneOf(Self.dnsPolicies, "dnsPolicy", spec.dnsPolicy)
    validateLabels("nodeSelector", spec.nodeSelector)
    if spec.hostNetwork { validateHostNetworkPorts(of: spec, isTemplate: isTemplate) }
    validatePodSecurityContext(of: spec)
    validateHostUsers(of: spec)
    withObjectIfPresent("affinity", spec.affinity) { $0.validateAffinity($1) }
    validateDNSConfig(of: spec)
    forEach("readinessGates", spec.readinessGates) { validator, gate in
      validator.validateQualifiedName("conditionType", gate.conditionType)
    }
    validateSchedulingGates(of: spec)
    validateTopologySpread(spec)
    validatePodNames(of: spec)
    validateHostnameOverride(of: spec)
    validateResourceClaims(of: spec)
    if let deadline = spec.activeDeadlineSeconds, !(1...Int64(Int32.max)).contains(deadline) {
      reportInvalid(
        "activeDeadlineSeconds", deadline, "must be between 1 and 2147483647, inclusive")
    }
    validateTolerations(spec.tolerations)
    forEach("hostAliases", spec.hostAliases) { validator, alias in
      if !AddressSyntax.isAddress(alias.ip) { validator.reportInvalidAddress(alias.ip, "ip") }
      validator.forEach("hostnames", alias.hostnames) {
        $0.reportInvalid(nil, $1, NameSyntax.validateSubdomain($1))
      }
    }
    validateOneOf(["Never", "PreemptLowerPriority"], "preemptionPolicy", spec.preemptionPolicy)
    validateOverhead("overhead", of: spec.json)
    withObjectIfPresent("resources", spec.resources) { $0.validatePodResources($1, of: spec) }
    validateOperatingSystem(of: spec)
  }

  /// Validates the names of referenced nodes, accounts and classes, and the pod's hostname.
  private mutating func validatePodNames(of spec: CoreV1.PodSpec) {
    for field in ["serviceAccountName", "nodeName", "priorityClassName", "runtimeClassName"] {
      guard let name = spec.json[field]?.string, !name.isEmpty else { continue }
      reportInvalid(field, name, NameSyntax.validateSubdomain(name))
    }
    for field in ["hostname", "subdomain"] {
      guard let name = spec.json[field]?.string, !name.isEmpty else { continue }
      reportInvalid(field, name, NameSyntax.validateDNSLabel(name))
    }
  }

  private mutating func validateHostnameOverride(of spec: CoreV1.PodSpec) {
    let field = "hostnameOverride"
    guard let name = spec.hostnameOverride else { return }
    for other in ["setHostnameAsFQDN", "hostNetwork"] where spec.json[other] == true {
      reportForbidden(field, "may not be specified when \(other) is true")
    }
    if name.utf8.count > 64 { report(.tooLong, field, "may not be more than 64 bytes") }
    reportInvalid(field, name, NameSyntax.validateSubdomain(name))
  }

  private mutating func validateDNSConfig(of spec: CoreV1.PodSpec) {
    let isRequired = spec.dnsPolicy == "None"
    if isRequired, spec.dnsConfig == nil {
      reportRequired("dnsConfig", "must provide `dnsConfig` when `dnsPolicy` is None")
    }
    withObjectIfPresent("dnsConfig", spec.dnsConfig) { validator, config in
      let servers = config.nameservers
      if isRequired, servers.isEmpty {
        validator.reportRequired(
          "nameservers", "must provide at least one DNS nameserver when `dnsPolicy` is None")
      }
      if servers.count > 3 {
        validator.reportInvalid(
          "nameservers", list: servers, "must not have more than 3 nameservers")
      }
      validator.forEach("nameservers", servers) { validator, text in
        if !AddressSyntax.isAddress(text) { validator.reportInvalidAddress(text) }
      }
      validator.forEach("options", config.options) { validator, option in
        if option.name.isEmpty { validator.reportRequired(nil, "must not be empty") }
      }
    }
  }

  private mutating func validateSchedulingGates(of spec: CoreV1.PodSpec) {
    var seen: Set<String> = []
    forEach("schedulingGates", spec.schedulingGates) { validator, gate in
      validator.reportInvalid(nil, gate.name, NameSyntax.validateQualifiedName(gate.name))
      if !seen.insert(gate.name).inserted { validator.reportDuplicate(nil, gate.name) }
    }
  }

  private mutating func validatePodSecurityContext(of spec: CoreV1.PodSpec) {
    withObjectIfPresent("securityContext", spec.securityContext) { validator, context in
      validator.validateUserOrGroupID("fsGroup", context.fsGroup)
      validator.validateUserOrGroupID("runAsUser", context.runAsUser)
      validator.validateUserOrGroupID("runAsGroup", context.runAsGroup)
      validator.forEach("supplementalGroups", context.supplementalGroups) {
        $0.validateUserOrGroupID(nil, $1)
      }
    }
    validateHostNamespaces(of: spec)
    withObjectIfPresent("securityContext", spec.securityContext) { validator, context in
      validator.validatePodOnlySecurity(context)
      validator.validateSeccompAndAppArmorProfiles(context.seccompProfile, context.appArmorProfile)
    }
  }

  mutating func validateUserOrGroupID(_ field: String?, _ id: Int64?) {
    guard let id, !(0...Int64(Int32.max)).contains(id) else { return }
    reportInvalid(field, id, "must be between 0 and 2147483647, inclusive")
  }

  /// With `hostNetwork`, host ports must equal container ports. A template may leave them to the
  /// pod defaults (validatePodHostNetworkDeps).
  private mutating func validateHostNetworkPorts(of spec: CoreV1.PodSpec, isTemplate: Bool) {
    forEach("containers", spec.containers) { validator, container in
      validator.forEach("ports", container.ports) { validator, port in
        let hostPort = port.hostPort
        if hostPort == port.containerPort || isTemplate && hostPort == 0 { return }
        validator.reportInvalid(
          "hostPort", hostPort,
          "must \(isTemplate ? "be 0 or " : "")match `containerPort` when `hostNetwork` is true")
      }
    }
  }

  mutating func validateQuantities(_ field: String, of parent: JSONObject) {
    guard case .object(let amounts)? = parent[field] else { return }
    withFieldPath(field) { validator in
      for member in amounts.members {
        validator.withFieldPath(key: member.name) {
          $0.validateResourceQuantity(member.value, of: member.name)
        }
      }
    }
  }

  /// Validates a resource quantity, like Kubernetes' `ValidateResourceQuantityValue`.
  mutating func validateResourceQuantity(_ value: JSONValue, of resource: String) {
    guard let quantity = Quantity(json: value) else {
      return reportInvalid(
        nil, value.string ?? value.text(),
        "quantities must match the regular expression "
          + "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'")
    }
    if quantity.isNegative {
      reportInvalid(nil, quantity.description, "must be greater than or equal to 0")
    }
    if ResourceNames.isInteger(resource), !quantity.isInteger {
      reportInvalid(nil, quantity.description, "must be an integer")
    }
  }

  // MARK: - Pods

  mutating func validatePod(_ object: JSONObject) {
    let spec = CoreV1.Pod(object).spec
    withFieldPath("spec") { validator in
      validator.validatePodSpec(spec, isTemplate: false)
      validator.validateTrimmedImages(of: spec)
      validator.forEach("volumes", spec.volumes) { validator, volume in
        guard let image = volume.image, (image["reference"]?.string ?? "").isEmpty else { return }
        validator.reportRequired("image.reference")
      }
    }
    validateDeletionCost(of: object)
  }

  private static let deletionCost = "controller.kubernetes.io/pod-deletion-cost"

  /// Validates the annotation that orders ReplicaSet scale-down
  /// (GetDeletionCostFromPodAnnotations). A plus sign and leading zeros are rejected. An unchanged
  /// value is not checked.
  mutating func validateDeletionCost(of object: JSONObject, replacing old: JSONObject? = nil) {
    let former = old.flatMap { CoreV1.Pod($0).metadata.annotations[Self.deletionCost] }
    guard let text = CoreV1.Pod(object).metadata.annotations[Self.deletionCost], text != former
    else { return }
    let isPlain = text == "0" || text.first != "0" && text.first != "+"
    if Int32(text) != nil, isPlain { return }
    reportInvalid("metadata.annotations[\(Self.deletionCost)]", text, "must be a 32bit integer")
  }

  /// Validates the additional rules for a new pod (ValidatePodCreate).
  mutating func validateNewPod(_ object: JSONObject) {
    let spec = CoreV1.Pod(object).spec
    withFieldPath("spec") { validator in
      if !spec.ephemeralContainers.isEmpty {
        validator.reportForbidden("ephemeralContainers", "cannot be set on create")
      }
      if !spec.schedulingGates.isEmpty, !spec.nodeName.isEmpty {
        validator.reportForbidden(
          "nodeName", "cannot be set until all schedulingGates have been cleared")
      }
    }
  }

  /// Rejects whitespace around image names. Templates are exempt for backward compatibility.
  private mutating func validateTrimmedImages(of spec: CoreV1.PodSpec) {
    for (list, containers) in spec.containerLists {
      forEach(list, containers) { validator, container in
        let image = container.image
        let isSpace = { (byte: UInt8?) in byte.map { $0 == 0x20 || (0x09...0x0D).contains($0) } }
        if isSpace(image.utf8.first) ?? false || isSpace(image.utf8.last) ?? false {
          validator.reportInvalid("image", image, "must not have leading or trailing whitespace")
        }
      }
    }
  }
}

extension CoreV1.PodSpec {
  var containerLists: [(field: String, containers: [CoreV1.Container])] {
    [("containers", containers), ("initContainers", initContainers)]
  }
}
