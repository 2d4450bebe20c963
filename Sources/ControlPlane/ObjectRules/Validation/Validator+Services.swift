import Base
import JSON
import Objects

/// Validates core/v1 Service (ValidateService).
extension Validator {
  static let protocols = ["SCTP", "TCP", "UDP"]
  private static let onlyLoadBalancers = "may only be used when `type` is 'LoadBalancer'"
  private static let policies = ["Cluster", "Local"]

  mutating func validateService(_ object: JSONObject) {
    let spec = ServiceSpecFields(CoreV1.Service(object).spec.json)
    withFieldPath("spec") { validator in
      validator.validateServiceType(spec)
      validator.validateServicePorts(spec)
      validator.validateLabels("selector", spec.fields.selector)
      validator.validateSessionAffinity(spec)
      validator.validateClusterIPs(spec)
      validator.validateExternalIPs(spec)
      validator.validateOneOf(
        ["ClusterIP", "ExternalName", "LoadBalancer", "NodePort"], "type", of: spec.json)
      validator.validateNodePorts(spec)
      validator.validateLoadBalancing(spec)
      validator.validateTrafficPolicies(spec)
    }
  }

  private mutating func validateServiceType(_ spec: ServiceSpecFields) {
    if spec.ports.isEmpty, !spec.isHeadless, spec.type != "ExternalName" { reportRequired("ports") }
    switch spec.type {
    case "LoadBalancer", "NodePort":
      for (position, port) in spec.fields.ports.enumerated()
      where spec.type == "LoadBalancer" && port.port == 10250 {
        reportInvalid(
          "ports[\(position)].port", 10250,
          "may not expose port 10250 externally since it is used by kubelet")
      }
      if spec.isHeadless {
        reportInvalid(
          "clusterIPs[0]", "None", "may not be set to 'None' for \(spec.type) services")
      }
    case "ExternalName":
      let detail = "may not be set for ExternalName services"
      if !spec.addresses.isEmpty { reportForbidden("clusterIPs", detail) }
      if !spec.families.isEmpty { reportForbidden("ipFamilies", detail) }
      if spec.fields.ipFamilyPolicy != nil { reportForbidden("ipFamilyPolicy", detail) }
      let name = spec.fields.externalName
      if name.isEmpty { return reportRequired("externalName") }
      let domain = name.hasSuffix(bytes: ".") ? String(name.dropLast()) : name
      reportInvalid("externalName", domain, NameSyntax.validateSubdomain(domain))
    default: break
    }
  }

  private mutating func validateServicePorts(_ spec: ServiceSpecFields) {
    var names: Set<String> = []
    var seen: Set<String> = []
    forEach("ports", spec.fields.ports) { validator, port in
      if port.name.isEmpty {
        if spec.ports.count > 1 { validator.reportRequired("name") }
      } else {
        validator.reportInvalid("name", port.name, NameSyntax.validateDNS1123Label(port.name))
        if !names.insert(port.name).inserted { validator.reportDuplicate("name", port.name) }
      }
      validator.validatePortNumber("port", port.port)
      validator.requireOneOf(Self.protocols, "protocol", port.protocol)
      validator.validatePortNumberOrName("targetPort", port.targetPort)
      validator.validateQualifiedName("appProtocol", port.appProtocol)
      let pair = "\(port.protocol) \(port.port)"
      if !seen.insert(pair).inserted {
        validator.report(
          .duplicate, value: GoStringFormatting.formatStruct("core.ServicePort", port.value))
      }
    }
  }

  /// A missing port counts as 0.
  mutating func validatePortNumberOrName(_ field: String, _ port: IntOrString?) {
    switch port ?? .int(0) {
    case .int(let number): validatePortNumber(field, Int64(number))
    case .string(let text): reportInvalid(field, text, NameSyntax.validatePortName(text))
    }
  }

  mutating func validateQualifiedName(_ field: String, _ name: String?) {
    guard let name else { return }
    reportInvalid(field, name, NameSyntax.validateQualifiedName(name))
  }

  private mutating func validateSessionAffinity(_ spec: ServiceSpecFields) {
    requireOneOf(["ClientIP", "None"], "sessionAffinity", spec.fields.sessionAffinity)
    guard spec.fields.sessionAffinity == "ClientIP" else { return }
    let detail = "when session affinity type is ClientIP"
    guard let client = spec.fields.sessionAffinityConfig?.clientIP else {
      return reportRequired("sessionAffinityConfig", detail)
    }
    guard let seconds = client.timeoutSeconds else {
      return reportRequired("sessionAffinityConfig.clientIP.timeoutSeconds", detail)
    }
    if !(1...86_400).contains(seconds) {
      reportInvalid(
        "sessionAffinityConfig.clientIP.timeoutSeconds", seconds,
        "must be greater than 0 and less than 86400")
    }
  }

  private mutating func validateExternalIPs(_ spec: ServiceSpecFields) {
    forEach("externalIPs", spec.fields.externalIPs) { validator, address in
      if !AddressSyntax.isAddress(address) { return validator.reportInvalidAddress(address) }
      validator.validateNonSpecialAddress(address)
    }
  }

  mutating func reportInvalidAddress(_ text: String, _ field: String? = nil) {
    reportInvalid(field, text, AddressSyntax.invalidAddressMessage)
  }

  /// Rejects addresses whose meaning depends on the host (ValidateNonSpecialIP). An endpoint on a
  /// node may use loopback, because nodes that share a host are reached through it.
  mutating func validateNonSpecialAddress(
    _ text: String, _ field: String? = nil, isOnNode: Bool = false
  ) {
    guard let address = AddressLiteral(text) else {
      return reportInvalid(field, text, "must be a valid IP address")
    }
    if address.isUnspecified { reportInvalid(field, text, "may not be unspecified (\(text))") }
    if address.isLoopback && !isOnNode {
      reportInvalid(field, text, "may not be in the loopback range (127.0.0.0/8, ::1/128)")
    }
    if address.isLinkLocal {
      reportInvalid(field, text, "may not be in the link-local range (169.254.0.0/16, fe80::/10)")
    }
    if address.isLinkLocalMulticast {
      reportInvalid(
        field, text, "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)")
    }
  }

  private mutating func validateNodePorts(_ spec: ServiceSpecFields) {
    var seen: Set<String> = []
    forEach("ports", spec.fields.ports) { validator, port in
      let number = port.nodePort
      guard number != 0 else { return }
      if spec.type == "ClusterIP" {
        validator.reportForbidden("nodePort", "may not be used when `type` is 'ClusterIP'")
      }
      if !seen.insert("\(port.protocol) \(number)").inserted {
        validator.report(.duplicate, "nodePort", value: String(number))
      }
    }
  }

  private mutating func validateLoadBalancing(_ spec: ServiceSpecFields) {
    let isBalanced = spec.type == "LoadBalancer"
    // Kubernetes capitalizes this field name in errors.
    let ranges = "LoadBalancerSourceRanges"
    let networks = spec.fields.loadBalancerSourceRanges
    if !networks.isEmpty, !isBalanced { reportForbidden(ranges, Self.onlyLoadBalancers) }
    for (position, network) in networks.enumerated() {
      let trimmed = network.trimmingSpaces
      if !AddressSyntax.isCIDR(trimmed) {
        reportInvalidNetwork(trimmed, "\(ranges)[\(position)]")
      }
    }
    if spec.fields.allocateLoadBalancerNodePorts != nil, !isBalanced {
      reportForbidden("allocateLoadBalancerNodePorts", Self.onlyLoadBalancers)
    }
    validateLoadBalancerClass(spec)
  }

  mutating func reportInvalidNetwork(_ text: String, _ field: String? = nil) {
    reportInvalid(field, text, AddressSyntax.invalidNetworkMessage)
  }

  private mutating func validateLoadBalancerClass(_ spec: ServiceSpecFields) {
    guard let name = spec.fields.loadBalancerClass else { return }
    if spec.type == "LoadBalancer" {
      validateQualifiedName("loadBalancerClass", name)
    } else {
      reportForbidden("loadBalancerClass", Self.onlyLoadBalancers)
    }
  }

  private mutating func validateTrafficPolicies(_ spec: ServiceSpecFields) {
    let external = spec.fields.externalTrafficPolicy
    if spec.isExternallyAccessible {
      requireOneOf(Self.policies, "externalTrafficPolicy", external)
    } else if !external.isEmpty {
      reportInvalid(
        "externalTrafficPolicy", external,
        "may only be set for externally-accessible services")
    }
    let port = spec.fields.healthCheckNodePort
    if port != 0 {
      if spec.needsHealthPort {
        validatePortNumber("healthCheckNodePort", port)
      } else {
        reportInvalid(
          "healthCheckNodePort", port,
          "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'")
      }
    }
    validateOneOf(Self.policies, "internalTrafficPolicy", spec.fields.internalTrafficPolicy)
    validateOneOf(
      ["PreferClose", "PreferSameNode", "PreferSameZone"], "trafficDistribution",
      spec.fields.trafficDistribution)
  }

  // MARK: - Updates

  mutating func validateServiceUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let spec = ServiceSpecFields(CoreV1.Service(object).spec.json)
    let before = ServiceSpecFields(CoreV1.Service(old).spec.json)
    withFieldPath("spec") { validator in
      validator.validateClusterIPsUpdate(spec, replacing: before)
      if spec.type == "LoadBalancer", before.type == "LoadBalancer",
        spec.fields.loadBalancerClass != before.fields.loadBalancerClass
      {
        validator.reportInvalid(
          "loadBalancerClass", spec.fields.loadBalancerClass ?? "", "may not change once set")
      }
      // Kubernetes validates the class twice for an update.
      validator.validateLoadBalancerClass(spec)
    }
  }

  private mutating func validateClusterIPsUpdate(
    _ spec: ServiceSpecFields, replacing before: ServiceSpecFields
  ) {
    guard spec.type != "ExternalName", before.type != "ExternalName",
      !(spec.isHeadless && before.isHeadless), !before.addresses.isEmpty
    else { return }
    guard !spec.addresses.isEmpty else {
      return reportInvalid("clusterIPs[0]", list: [], "primary clusterIP can not be unset")
    }
    for (position, pair) in zip(spec.addresses, before.addresses).enumerated()
    where pair.0 != pair.1 {
      reportInvalid("clusterIPs[\(position)]", list: spec.addresses, "may not change once set")
    }
  }
}
