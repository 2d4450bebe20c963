import Base
import JSON
import Objects

/// Validates networking.k8s.io/v1 (apis/networking/validation).
extension Validator {
  static let ingressClassKey = "kubernetes.io/ingress.class"

  mutating func validateNewIngress(_ object: JSONObject) {
    let ingress = NetworkingV1.Ingress(object)
    guard let annotation = ingress.metadata.annotations[Self.ingressClassKey],
      let name = ingress.spec.ingressClassName, name != annotation
    else { return }
    reportInvalid(
      "annotations.\(Self.ingressClassKey)", annotation,
      "must match `ingressClassName` when both are specified")
  }

  mutating func validateIngress(_ object: JSONObject) {
    let spec = NetworkingV1.Ingress(object).spec
    if spec.rules.isEmpty, spec.defaultBackend == nil {
      report(
        .invalid, "spec", value: "[]networking.IngressRule(nil)",
        "either `defaultBackend` or `rules` must be specified")
    }
    withFieldPath("spec") { validator in
      validator.withObjectIfPresent("defaultBackend", spec.defaultBackend) {
        $0.validateBackend($1)
      }
      validator.forEach("tls", spec.tls) { validator, tls in
        validator.forEach("hosts", tls.hosts) { $0.reportInvalid(nil, $1, Self.hostErrors($1)) }
        if !tls.secretName.isEmpty { validator.validateSubdomain("secretName", tls.secretName) }
      }
      validator.forEach("rules", spec.rules) { $0.validateIngressRule($1) }
      validator.validateSubdomain("ingressClassName", spec.ingressClassName)
    }
  }

  private static func hostErrors(_ host: String) -> [String] {
    host.contains("*") ? NameSyntax.validateWildcard(host) : NameSyntax.validateSubdomain(host)
  }

  private mutating func validateIngressRule(_ rule: NetworkingV1.IngressRule) {
    if !rule.host.isEmpty {
      if AddressSyntax.isAddress(rule.host) {
        reportInvalid("host", rule.host, "must be a DNS name, not an IP address")
      }
      reportInvalid("host", rule.host, Self.hostErrors(rule.host))
    }
    withObjectIfPresent("http", rule.http) { validator, http in
      if http.paths.isEmpty { validator.reportRequired("paths") }
      validator.forEach("paths", http.paths) { $0.validateIngressPath($1) }
    }
  }

  private mutating func validateIngressPath(_ path: NetworkingV1.HTTPIngressPath) {
    guard let type = path.pathType else {
      return reportRequired("pathType", "pathType must be specified")
    }
    let text = path.path
    switch type {
    case "Exact", "Prefix":
      if !text.hasPrefix(bytes: "/") { reportInvalid("path", text, "must be an absolute path") }
      for part in ["//", "/./", "/../", "%2f", "%2F"] where text.contains(bytes: part) {
        reportInvalid("path", text, "must not contain '\(part)'")
      }
      for end in ["/..", "/."] where text.hasSuffix(bytes: end) {
        reportInvalid("path", text, "cannot end with '\(end)'")
      }
    case "ImplementationSpecific":
      if !text.isEmpty, !text.hasPrefix(bytes: "/") {
        reportInvalid("path", text, "must be an absolute path")
      }
    default: reportUnsupported("pathType", type, ["Exact", "ImplementationSpecific", "Prefix"])
    }
    withFieldPath("backend") { $0.validateBackend(path.backend) }
  }

  private mutating func validateBackend(_ backend: NetworkingV1.IngressBackend) {
    let service = backend.service
    if let resource = backend.resource {
      if service != nil { reportInvalid(nil, "", "cannot set both resource and service backends") }
      return withFieldPath("resource") { $0.validateTypedReference(resource.json) }
    }
    guard let service else {
      return reportInvalid(nil, "", "resource or service backend is required")
    }
    requireName("service.name", service.name, NameSyntax.validateDNSLabel)
    let portName = service.port.name
    let number = service.port.number
    switch (portName.isEmpty, number == 0) {
    case (false, false): reportInvalid(nil, "", "cannot set both port name & port number")
    case (true, true): reportRequired(nil, "port name or number is required")
    case (false, true):
      reportInvalid("service.port.name", portName, NameSyntax.validatePortName(portName))
    case (true, false): validatePortNumber("service.port.number", number)
    }
  }

  // MARK: - Ingress classes

  mutating func validateIngressClass(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    withFieldPath("spec") { validator in
      let controller = spec["controller"]?.string ?? ""
      if controller.isEmpty {
        validator.reportRequired("controller")
      } else if controller.utf8.count > 250 {
        validator.report(.tooLong, "controller", "may not be more than 250 bytes")
      } else {
        validator.reportInvalid("controller", controller, NameSyntax.validateDomainPath(controller))
      }
      validator.withObjectIfPresent("parameters", of: spec) { validator, parameters in
        validator.validateTypedReference(parameters)
        validator.requireOneOf(["Cluster", "Namespace"], "scope", of: parameters)
        let namespace = parameters["namespace"]?.string
        if parameters["scope"] == "Namespace", (namespace ?? "").isEmpty {
          validator.reportRequired("namespace", "`parameters.scope` is set to 'Namespace'")
        }
        if parameters["scope"] == "Cluster", namespace != nil {
          validator.reportForbidden("namespace", "`parameters.scope` is set to 'Cluster'")
        }
      }
    }
  }

  mutating func validateIngressClassUpdate(_ object: JSONObject, replacing old: JSONObject) {
    withFieldPath("spec") {
      $0.validateImmutable(
        "controller", of: object["spec"]?.object ?? JSONObject(),
        replacing: old["spec"]?.object ?? JSONObject())
    }
  }

  // MARK: - Network policies

  mutating func validateNetworkPolicy(_ object: JSONObject) {
    let spec = NetworkingV1.NetworkPolicy(object).spec
    withFieldPath("spec") { validator in
      validator.withFieldPath("podSelector") { $0.validateLabelSelector(spec.podSelector) }
      validator.validateNetworkPolicyRules(
        "ingress", spec.ingress.map { ($0.ports, $0.from) }, peers: "from")
      validator.validateNetworkPolicyRules(
        "egress", spec.egress.map { ($0.ports, $0.to) }, peers: "to")
      let types = spec.policyTypes
      if types.count > 2 {
        return validator.report(
          .invalid, "policyTypes",
          value:
            "[]networking.PolicyType{\(types.map(GoStringFormatting.quoted).joined(separator: ", "))}",
          "may not specify more than two policyTypes")
      }
      validator.forEach("policyTypes", types) { $0.validateOneOf(["Ingress", "Egress"], nil, $1) }
    }
  }

  private mutating func validateNetworkPolicyRules(
    _ list: String,
    _ rules: [(ports: [NetworkingV1.NetworkPolicyPort], peers: [NetworkingV1.NetworkPolicyPeer])],
    peers field: String
  ) {
    // Limit the selectors and port names, because each is an nftables set, and the kernel creates
    // sets in quadratic time.
    let setsMax = 1024
    let selectors = rules.flatMap(\.peers).count { $0.ipBlock == nil }
    let names = Set(rules.flatMap(\.ports).compactMap { $0.json["port"]?.string })
    if selectors + names.count > setsMax {
      report(
        .tooMany, list, value: String(selectors + names.count),
        "must have at most \(setsMax) named ports and peers with selectors in total")
    }
    forEach(list, rules) { validator, rule in
      validator.forEach("ports", rule.ports) { $0.validateNetworkPolicyPort($1) }
      validator.forEach(field, rule.peers) { $0.validateNetworkPolicyPeer($1) }
    }
  }

  private mutating func validateNetworkPolicyPort(_ port: NetworkingV1.NetworkPolicyPort) {
    validateOneOf(["TCP", "UDP", "SCTP"], "protocol", port.protocol)
    let end = port.endPort
    switch port.port {
    case .int(let number):
      validatePortNumber("port", Int64(number))
      guard let end else { return }
      if end < Int64(number) {
        reportInvalid("endPort", end, "must be greater than or equal to `port`")
      }
      validatePortNumber("endPort", end)
    case .string(let name):
      if let end {
        reportInvalid("endPort", end, "may not be specified when `port` is non-numeric")
      }
      reportInvalid("port", name, NameSyntax.validatePortName(name))
    case nil:
      if let end {
        reportInvalid("endPort", end, "may not be specified when `port` is not specified")
      }
    }
  }

  private mutating func validateNetworkPolicyPeer(_ peer: NetworkingV1.NetworkPolicyPeer) {
    withObjectIfPresent("podSelector", peer.podSelector) { $0.validateLabelSelector($1) }
    withObjectIfPresent("namespaceSelector", peer.namespaceSelector) {
      $0.validateLabelSelector($1)
    }
    withObjectIfPresent("ipBlock", peer.ipBlock) { $0.validateIPBlock($1) }
    let hasSelector = peer.podSelector != nil || peer.namespaceSelector != nil
    if !hasSelector, peer.ipBlock == nil {
      reportRequired(nil, "must specify a peer")
    } else if hasSelector, peer.ipBlock != nil {
      reportForbidden(nil, "may not specify both ipBlock and another peer")
    }
  }

  private mutating func validateIPBlock(_ block: NetworkingV1.IPBlock) {
    let text = block.cidr
    if text.isEmpty { return reportRequired("cidr") }
    guard let network = CIDRLiteral(text) else { return reportInvalidNetwork(text, "cidr") }
    forEach("except", block.except) { validator, text in
      guard let except = CIDRLiteral(text) else { return validator.reportInvalidNetwork(text) }
      if !network.contains(except.base) || network.length >= except.length {
        validator.reportInvalid(nil, text, "must be a strict subset of `cidr`")
      }
    }
  }
}
