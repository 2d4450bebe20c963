import Base
import JSON
import Objects

/// Validates core/v1 PodSpec (pkg/apis/core/validation ValidatePodSpec).
extension Validator {
  private static let restartPolicies = ["Always", "OnFailure", "Never"]
  private static let dnsPolicies = ["ClusterFirstWithHostNet", "ClusterFirst", "Default", "None"]

  /// `isTemplate` is true for the spec of a pod template.
  mutating func podSpec(_ spec: JSONObject, isTemplate: Bool) {
    let volumes = self.volumes(of: spec)
    containers(of: spec, volumes: volumes)
    sleepActions(of: spec)
    requiredOneOf(Self.restartPolicies, "restartPolicy", of: spec)
    requiredOneOf(Self.dnsPolicies, "dnsPolicy", of: spec)
    labels("nodeSelector", of: spec)
    if spec["hostNetwork"]?.bool == true { hostPortsMatch(of: spec, isTemplate: isTemplate) }
    podSecurityContext(of: spec)
    hostUsers(of: spec)
    ifObject("affinity", of: spec) { $0.affinity($1) }
    dnsConfig(of: spec)
    each("readinessGates", of: spec) { validator, gate, _ in
      validator.labelName("conditionType", of: gate)
    }
    schedulingGates(of: spec)
    topologySpread(spec)
    podNames(of: spec)
    hostnameOverride(of: spec)
    resourceClaims(of: spec)
    if let deadline = spec["activeDeadlineSeconds"]?.int64,
      !(1...Int64(Int32.max)).contains(deadline)
    {
      invalid(
        "activeDeadlineSeconds", deadline, "must be between 1 and 2147483647, inclusive")
    }
    tolerations(of: spec)
    each("hostAliases", of: spec) { validator, alias, _ in
      validator.address("ip", of: alias)
      validator.eachString("hostnames", of: alias) {
        $0.invalid(nil, $1, NameSyntax.validateSubdomain($1))
      }
    }
    oneOf(["Never", "PreemptLowerPriority"], "preemptionPolicy", of: spec)
    overhead("overhead", of: spec)
    ifObject("resources", of: spec) { $0.podResources($1, of: spec) }
    operatingSystem(of: spec)
  }

  /// Validates the names of referenced nodes, accounts and classes, and the pod's hostname.
  private mutating func podNames(of spec: JSONObject) {
    let subdomains = [
      "serviceAccountName", "nodeName", "priorityClassName", "runtimeClassName",
    ]
    for field in subdomains {
      guard let name = spec[field]?.string, !name.isEmpty else { continue }
      invalid(field, name, NameSyntax.validateSubdomain(name))
    }
    for field in ["hostname", "subdomain"] {
      guard let name = spec[field]?.string, !name.isEmpty else { continue }
      invalid(field, name, NameSyntax.validateLabel(name))
    }
  }

  private mutating func hostnameOverride(of spec: JSONObject) {
    let field = "hostnameOverride"
    guard let name = spec[field]?.string else { return }
    for other in ["setHostnameAsFQDN", "hostNetwork"] where spec[other] == true {
      forbidden(field, "may not be specified when \(other) is true")
    }
    if name.utf8.count > 64 { report(.tooLong, field, "may not be more than 64 bytes") }
    invalid(field, name, NameSyntax.validateSubdomain(name))
  }

  private mutating func dnsConfig(of spec: JSONObject) {
    let config = spec["dnsConfig"]?.object
    if spec["dnsPolicy"]?.string == "None" {
      if let config {
        if (config["nameservers"]?.array ?? []).isEmpty {
          required(
            "dnsConfig.nameservers",
            "must provide at least one DNS nameserver when `dnsPolicy` is None")
        }
      } else {
        required("dnsConfig", "must provide `dnsConfig` when `dnsPolicy` is None")
      }
    }
    guard let config else { return }
    within("dnsConfig") { validator in
      let servers = config["nameservers"]?.array ?? []
      if servers.count > 3 {
        validator.report(
          .invalid, "nameservers", value: GoText.list(servers.compactMap(\.string)),
          "must not have more than 3 nameservers")
      }
      validator.eachString("nameservers", of: config) { validator, text in
        validator.address(text)
      }
      validator.each("options", of: config) { validator, option, _ in
        if (option["name"]?.string ?? "").isEmpty {
          validator.required(nil, "must not be empty")
        }
      }
    }
  }

  private mutating func schedulingGates(of spec: JSONObject) {
    var seen: Set<String> = []
    each("schedulingGates", of: spec) { validator, gate, _ in
      let name = gate["name"]?.string ?? ""
      validator.invalid(nil, name, NameSyntax.validateQualifiedName(name))
      if !seen.insert(name).inserted { validator.duplicate(nil, name) }
    }
  }

  private mutating func podSecurityContext(of spec: JSONObject) {
    ifObject("securityContext", of: spec) { validator, context in
      for field in ["fsGroup", "runAsUser", "runAsGroup"] {
        validator.userOrGroupID(field, of: context)
      }
      guard case .array(let groups)? = context["supplementalGroups"] else { return }
      for (position, group) in groups.enumerated() {
        guard let id = group.int64, !(0...Int64(Int32.max)).contains(id) else { continue }
        validator.invalid("supplementalGroups[\(position)]", id, Self.idRange)
      }
    }
    hostNamespaces(of: spec)
    ifObject("securityContext", of: spec) { validator, context in
      validator.podOnlySecurity(context)
      validator.profiles(of: context)
    }
  }

  private static let idRange = "must be between 0 and 2147483647, inclusive"

  mutating func userOrGroupID(_ field: String, of parent: JSONObject) {
    guard let id = parent[field]?.int64, !(0...Int64(Int32.max)).contains(id) else { return }
    invalid(field, id, Self.idRange)
  }

  /// With `hostNetwork`, host ports must equal container ports. A template may leave them to the
  /// pod defaults (validatePodHostNetworkDeps).
  private mutating func hostPortsMatch(of spec: JSONObject, isTemplate: Bool) {
    each("containers", of: spec) { validator, container, _ in
      validator.each("ports", of: container) { validator, port, _ in
        let hostPort = port["hostPort"]?.int64 ?? 0
        if hostPort == port["containerPort"]?.int64 ?? 0 || isTemplate && hostPort == 0 { return }
        validator.invalid(
          "hostPort", hostPort,
          "must \(isTemplate ? "be 0 or " : "")match `containerPort` when `hostNetwork` is true")
      }
    }
  }

  mutating func address(_ field: String, of parent: JSONObject) {
    let text = parent[field]?.string ?? ""
    within(field) { $0.address(text) }
  }

  private mutating func address(_ text: String) {
    if !AddressSyntax.isAddress(text) { invalidAddress(text) }
  }

  /// Validates a map of resource names to non-negative quantities.
  mutating func quantities(_ field: String, of parent: JSONObject) {
    guard case .object(let amounts)? = parent[field] else { return }
    within(field) { validator in
      for member in amounts.members {
        validator.within(key: member.name) { $0.amount(member.value, of: member.name) }
      }
    }
  }

  /// ValidateResourceQuantityValue.
  mutating func amount(_ value: JSONValue, of resource: String) {
    guard let quantity = Quantity(json: value) else {
      return invalid(
        nil, value.string ?? value.text(),
        "quantities must match the regular expression "
          + "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'")
    }
    if quantity.isNegative {
      invalid(nil, quantity.description, "must be greater than or equal to 0")
    }
    if ResourceNames.isInteger(resource), !quantity.isInteger {
      invalid(nil, quantity.description, "must be an integer")
    }
  }

  // MARK: - Pods

  mutating func pod(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      validator.podSpec(spec, isTemplate: false)
      validator.trimmedImages(of: spec)
      validator.each("volumes", of: spec) { validator, volume, _ in
        guard let image = volume["image"]?.object, (image["reference"]?.string ?? "").isEmpty else {
          return
        }
        validator.required("image.reference")
      }
    }
    deletionCost(of: object)
  }

  private static let deletionCost = "controller.kubernetes.io/pod-deletion-cost"

  /// Validates the annotation that orders ReplicaSet scale-down
  /// (GetDeletionCostFromPodAnnotations). A plus sign and leading zeros are rejected. An unchanged
  /// value is not checked.
  mutating func deletionCost(of object: JSONObject, replacing old: JSONObject? = nil) {
    let former = old?["metadata"]?["annotations"]?[Self.deletionCost]
    guard let text = object["metadata"]?["annotations"]?[Self.deletionCost]?.string,
      former != .string(text)
    else { return }
    let isPlain = text == "0" || text.first != "0" && text.first != "+"
    if Int32(text) != nil, isPlain { return }
    within("metadata") { validator in
      validator.within("annotations") { validator in
        validator.within(key: Self.deletionCost) {
          $0.invalid(nil, text, "must be a 32bit integer")
        }
      }
    }
  }

  /// Validates the additional rules for a new pod (ValidatePodCreate).
  mutating func newPod(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      if !(spec["ephemeralContainers"]?.array ?? []).isEmpty {
        validator.forbidden("ephemeralContainers", "cannot be set on create")
      }
      if !(spec["schedulingGates"]?.array ?? []).isEmpty,
        !(spec["nodeName"]?.string ?? "").isEmpty
      {
        validator.forbidden(
          "nodeName", "cannot be set until all schedulingGates have been cleared")
      }
    }
  }

  /// Rejects whitespace around image names. Templates are exempt for backward compatibility.
  private mutating func trimmedImages(of spec: JSONObject) {
    for list in ["containers", "initContainers"] {
      each(list, of: spec) { validator, container, _ in
        let image = container["image"]?.string ?? ""
        let isSpace = { (byte: UInt8?) in byte.map { $0 == 0x20 || (0x09...0x0D).contains($0) } }
        if isSpace(image.utf8.first) ?? false || isSpace(image.utf8.last) ?? false {
          validator.invalid("image", image, "must not have leading or trailing whitespace")
        }
      }
    }
  }
}
