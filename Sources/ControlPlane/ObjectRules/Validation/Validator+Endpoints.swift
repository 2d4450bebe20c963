import JSON
import Objects

/// Validates core/v1 Endpoints and discovery/v1 EndpointSlice.
extension Validator {
  mutating func endpoints(_ object: JSONObject) {
    each("subsets", of: object) { validator, subset, _ in
      if (subset["addresses"]?.array ?? []).isEmpty,
        (subset["notReadyAddresses"]?.array ?? []).isEmpty
      {
        validator.required(nil, "must specify `addresses` or `notReadyAddresses`")
      }
      for list in ["addresses", "notReadyAddresses"] {
        validator.each(list, of: subset) { validator, address, _ in
          let text = address["ip"]?.string ?? ""
          if !AddressSyntax.isAddress(text) { validator.invalidAddress(text, "ip") }
          if let host = address["hostname"]?.string, !host.isEmpty {
            validator.invalid("hostname", host, NameSyntax.validatePlainLabel(host))
          }
          validator.subdomain("nodeName", of: address)
          validator.nonSpecialAddress(text, "ip", isOnNode: address["nodeName"]?.string != nil)
        }
      }
      let requiresNames = (subset["ports"]?.array ?? []).count > 1
      validator.each("ports", of: subset) { validator, port, _ in
        let name = port["name"]?.string ?? ""
        if name.isEmpty {
          if requiresNames { validator.required("name") }
        } else {
          validator.invalid("name", name, NameSyntax.validatePlainLabel(name))
        }
        validator.portNumber("port", port["port"]?.int64 ?? 0)
        validator.requiredOneOf(Self.protocols, "protocol", of: port)
        validator.qualifiedName("appProtocol", of: port)
      }
    }
  }

  mutating func subdomain(_ field: String, of parent: JSONObject) {
    guard let name = parent[field]?.string else { return }
    invalid(field, name, NameSyntax.validateSubdomain(name))
  }

  // MARK: - Slices

  private static let endpointsMax = 1000
  private static let slicePortsMax = 20_000
  private static let addressesMax = 100

  mutating func endpointSlice(_ object: JSONObject) {
    let type = object["addressType"]?.string ?? ""
    requiredOneOf(["FQDN", "IPv4", "IPv6"], "addressType", of: object)
    guard atMost(Self.endpointsMax, "endpoints", of: object) else { return }
    each("endpoints", of: object) { validator, endpoint, _ in
      validator.sliceAddresses(
        endpoint["addresses"]?.array ?? [], type, isOnNode: endpoint["nodeName"]?.string != nil)
      validator.subdomain("nodeName", of: endpoint)
      if let host = endpoint["hostname"]?.string {
        validator.invalid("hostname", host, NameSyntax.validatePlainLabel(host))
      }
      validator.ifObject("hints", of: endpoint) { $0.hints($1) }
    }
    slicePorts(of: object)
  }

  private mutating func hints(_ hints: JSONObject) {
    for field in ["forZones", "forNodes"] {
      atMost(8, field, of: hints)
      var names: Set<String> = []
      each(field, of: hints) { validator, hint, _ in
        let name = hint["name"]?.string ?? ""
        let syntax =
          field == "forZones" ? NameSyntax.validateLabelValue : NameSyntax.validateSubdomain
        validator.invalid("name", name, syntax(name))
        if !names.insert(name).inserted { validator.duplicate("name", name) }
      }
    }
  }

  private mutating func sliceAddresses(
    _ addresses: [JSONValue], _ type: String, isOnNode: Bool
  ) {
    within("addresses") { validator in
      if addresses.isEmpty {
        validator.required(nil, "must contain at least 1 address")
      } else if addresses.count > Self.addressesMax {
        validator.report(
          .tooMany, value: String(addresses.count),
          "must have at most \(Self.addressesMax) items")
      }
      // Kubernetes reports the path of the list, not of the element.
      for address in addresses {
        let text = address.string ?? ""
        switch type {
        case "IPv4", "IPv6":
          let isIPv4 = AddressLiteral(text)?.isIPv4
          if isIPv4 != (type == "IPv4") {
            validator.invalid(nil, text, "must be an \(type) address")
          }
          if isIPv4 != nil { validator.nonSpecialAddress(text, isOnNode: isOnNode) }
        case "FQDN":
          validator.invalid(nil, text, NameSyntax.validateSubdomain(text))
        default: break
        }
      }
    }
  }

  private mutating func slicePorts(of object: JSONObject) {
    guard atMost(Self.slicePortsMax, "ports", of: object) else { return }
    var names: Set<String> = []
    each("ports", of: object) { validator, port, _ in
      let name = port["name"]?.string ?? ""
      if !name.isEmpty {
        validator.invalid("name", name, NameSyntax.validatePlainLabel(name))
      }
      if !names.insert(name).inserted { validator.duplicate("name", name) }
      validator.requiredOneOf(Self.protocols, "protocol", of: port)
      validator.qualifiedName("appProtocol", of: port)
    }
  }
}
