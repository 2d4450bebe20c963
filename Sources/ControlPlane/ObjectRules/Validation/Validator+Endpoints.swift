import JSON
import Objects

/// Validates core/v1 Endpoints and discovery/v1 EndpointSlice.
extension Validator {
  mutating func validateEndpoints(_ object: JSONObject) {
    forEach("subsets", CoreV1.Endpoints(object).subsets) { validator, subset in
      if subset.addresses.isEmpty, subset.notReadyAddresses.isEmpty {
        validator.reportRequired(nil, "must specify `addresses` or `notReadyAddresses`")
      }
      validator.forEach("addresses", subset.addresses) { $0.validateEndpointAddress($1) }
      validator.forEach("notReadyAddresses", subset.notReadyAddresses) {
        $0.validateEndpointAddress($1)
      }
      let requiresNames = subset.ports.count > 1
      validator.forEach("ports", subset.ports) { validator, port in
        if port.name.isEmpty {
          if requiresNames { validator.reportRequired("name") }
        } else {
          validator.reportInvalid("name", port.name, NameSyntax.validateDNS1123Label(port.name))
        }
        validator.validatePortNumber("port", port.port)
        validator.requireOneOf(Self.protocols, "protocol", port.protocol)
        validator.validateQualifiedName("appProtocol", port.appProtocol)
      }
    }
  }

  private mutating func validateEndpointAddress(_ address: CoreV1.EndpointAddress) {
    if !AddressSyntax.isAddress(address.ip) { reportInvalidAddress(address.ip, "ip") }
    if !address.hostname.isEmpty {
      reportInvalid("hostname", address.hostname, NameSyntax.validateDNS1123Label(address.hostname))
    }
    validateSubdomain("nodeName", address.nodeName)
    validateNonSpecialAddress(address.ip, "ip", isOnNode: address.nodeName != nil)
  }

  mutating func validateSubdomain(_ field: String, _ name: String?) {
    guard let name else { return }
    reportInvalid(field, name, NameSyntax.validateSubdomain(name))
  }

  // MARK: - Slices

  private static let endpointsMax = 1000
  private static let slicePortsMax = 20_000
  private static let addressesMax = 100

  mutating func validateEndpointSlice(_ object: JSONObject) {
    let slice = DiscoveryV1.EndpointSlice(object)
    let (type, endpoints) = (slice.addressType, slice.endpoints)
    requireOneOf(["FQDN", "IPv4", "IPv6"], "addressType", type)
    guard validateCount("endpoints", endpoints.count, atMost: Self.endpointsMax) else { return }
    forEach("endpoints", endpoints) { validator, endpoint in
      validator.validateSliceAddresses(endpoint.addresses, type, isOnNode: endpoint.nodeName != nil)
      validator.validateSubdomain("nodeName", endpoint.nodeName)
      if let host = endpoint.hostname {
        validator.reportInvalid("hostname", host, NameSyntax.validateDNS1123Label(host))
      }
      validator.withObjectIfPresent("hints", endpoint.hints) { $0.validateHints($1) }
    }
    validateSlicePorts(slice.ports)
  }

  private mutating func validateHints(_ hints: DiscoveryV1.EndpointHints) {
    for (field, list, syntax) in [
      ("forZones", hints.forZones.map(\.name), NameSyntax.validateLabelValue),
      ("forNodes", hints.forNodes.map(\.name), NameSyntax.validateSubdomain),
    ] {
      validateCount(field, list.count, atMost: 8)
      var names: Set<String> = []
      forEach(field, list) { validator, name in
        validator.reportInvalid("name", name, syntax(name))
        if !names.insert(name).inserted { validator.reportDuplicate("name", name) }
      }
    }
  }

  private mutating func validateSliceAddresses(
    _ addresses: [String], _ type: String, isOnNode: Bool
  ) {
    withFieldPath("addresses") { validator in
      if addresses.isEmpty { validator.reportRequired(nil, "must contain at least 1 address") }
      validator.validateCount(nil, addresses.count, atMost: Self.addressesMax)
      // Kubernetes reports the path of the list, not of the element.
      for text in addresses {
        switch type {
        case "IPv4", "IPv6":
          let isIPv4 = AddressLiteral(text)?.isIPv4
          if isIPv4 != (type == "IPv4") {
            validator.reportInvalid(nil, text, "must be an \(type) address")
          }
          if isIPv4 != nil { validator.validateNonSpecialAddress(text, isOnNode: isOnNode) }
        case "FQDN":
          validator.reportInvalid(nil, text, NameSyntax.validateSubdomain(text))
        default: break
        }
      }
    }
  }

  private mutating func validateSlicePorts(_ ports: [DiscoveryV1.EndpointPort]) {
    guard validateCount("ports", ports.count, atMost: Self.slicePortsMax) else { return }
    var names: Set<String> = []
    forEach("ports", ports) { validator, port in
      let name = port.name ?? ""
      if !name.isEmpty {
        validator.reportInvalid("name", name, NameSyntax.validateDNS1123Label(name))
      }
      if !names.insert(name).inserted { validator.reportDuplicate("name", name) }
      validator.requireOneOf(Self.protocols, "protocol", port.protocol)
      validator.validateQualifiedName("appProtocol", port.appProtocol)
    }
  }
}
