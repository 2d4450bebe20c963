import Base
public import JSON
import Objects

/// Validates a Service's cluster IPs and IP families (ValidateServiceClusterIPsRelatedFields).
extension Validator {
  mutating func validateClusterIPs(_ spec: ServiceSpecFields) {
    guard spec.type != "ExternalName" else { return }
    let address = spec.fields.clusterIP
    if address.isEmpty {
      if !spec.addresses.isEmpty {
        reportInvalid(
          "clusterIPs", list: spec.addresses, "must be empty when `clusterIP` is not specified")
      }
    } else if spec.addresses.isEmpty {
      reportRequired("clusterIPs")
    } else if spec.addresses[0] != address {
      reportInvalid("clusterIPs", list: spec.addresses, "first value must match `clusterIP`")
    }
    validateIPFamilies(spec)
    validateOneOf(
      ["PreferDualStack", "RequireDualStack", "SingleStack"], "ipFamilyPolicy",
      spec.fields.ipFamilyPolicy)
    guard validateAddressSyntax(spec) else { return }
    let parsed = spec.addresses.compactMap(AddressLiteral.init)
    if spec.addresses.count == 2, parsed.count == 2, parsed[0].isIPv4 == parsed[1].isIPv4 {
      reportInvalid(
        "clusterIPs", list: spec.addresses, "may specify no more than one IP for each IP family")
    }
    guard !spec.isHeadless else { return }
    for (position, pair) in zip(parsed, spec.families).enumerated()
    where pair.0.isIPv4 != (pair.1 == "IPv4") {
      reportInvalid(
        "clusterIPs[\(position)]", spec.addresses[position],
        "expected an \(pair.1) value as indicated by `ipFamilies[\(position)]`")
    }
  }

  private mutating func validateIPFamilies(_ spec: ServiceSpecFields) {
    var seen: Set<String> = []
    forEach("ipFamilies", spec.families) { validator, family in
      validator.validateOneOf(["IPv4", "IPv6"], nil, family)
      if !seen.insert(family).inserted { validator.reportDuplicate(nil, family) }
    }
  }

  /// Returns false if any cluster IP is invalid, in which case further checks are skipped.
  private mutating func validateAddressSyntax(_ spec: ServiceSpecFields) -> Bool {
    var areValid = true
    for (position, address) in spec.addresses.enumerated() {
      if position == 0, address == "None" {
        if spec.addresses.count > 1 {
          areValid = false
          reportInvalid(
            "clusterIPs", list: spec.addresses, "'None' must be the first and only value")
        }
      } else if !AddressSyntax.isAddress(address) {
        areValid = false
        reportInvalidAddress(address, "clusterIPs[\(position)]")
      }
    }
    if spec.addresses.count > 2 {
      areValid = false
      reportInvalid("clusterIPs", list: spec.addresses, "may only hold up to 2 values")
    }
    return areValid
  }
}

/// Accessors for the fields of a Service spec that its rules use.
public struct ServiceSpecFields {
  let json: JSONObject

  public init(_ json: JSONObject) { self.json = json }

  var fields: CoreV1.ServiceSpec { CoreV1.ServiceSpec(json) }

  public var type: String { fields.type }
  public var ports: [JSONValue] { json["ports"]?.array ?? [] }
  public var addresses: [String] { fields.clusterIPs }
  public var families: [String] { fields.ipFamilies }

  /// Whether the Service has no cluster IP and resolves directly to its pods.
  public var isHeadless: Bool { addresses == ["None"] }

  public var needsAddress: Bool { type != "ExternalName" }
  public var needsNodePorts: Bool {
    type == "NodePort" || type == "LoadBalancer" && fields.allocateLoadBalancerNodePorts != false
  }
  public var needsHealthPort: Bool {
    type == "LoadBalancer" && fields.externalTrafficPolicy == "Local"
  }
  var isExternallyAccessible: Bool {
    type == "NodePort" || type == "LoadBalancer"
      || type == "ClusterIP" && !fields.externalIPs.isEmpty
  }
}

extension String {
  var trimmingSpaces: String {
    guard let first = firstIndex(where: { $0 != " " }),
      let last = lastIndex(where: { $0 != " " })
    else { return "" }
    return String(self[first...last])
  }
}
