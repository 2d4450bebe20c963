import Base
import JSON
import Objects

/// Validates networking.k8s.io/v1 IPAddress and ServiceCIDR, and the addresses in a status.
extension Validator {
  // MARK: - IPAddress

  mutating func parentReference(_ object: JSONObject) {
    let parent = object["spec"]?["parentRef"]?.object
    if parent == nil { return required("spec.parentRef") }
    for field in ["resource", "name"] where (parent?[field]?.string ?? "").isEmpty {
      required("spec.parentRef.\(field)")
    }
  }

  mutating func parentReferenceUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let parent = object["spec"]?["parentRef"]
    guard parent != old["spec"]?["parentRef"] else { return }
    report(
      .invalid, "spec.parentRef", value: GoText.structure("networking.ParentReference", parent),
      "field is immutable")
  }

  // MARK: - ServiceCIDR

  mutating func serviceNetworks(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let networks = spec["cidrs"]?.array ?? []
    within("spec") { validator in
      if networks.isEmpty { validator.required("cidrs", "at least one CIDR required") }
      guard networks.count <= 2 else {
        return validator.report(
          .invalid, "cidrs",
          value: GoText.structure("networking.ServiceCIDRSpec", .object(spec)),
          "may only hold up to 2 values")
      }
      validator.eachString("cidrs", of: spec) {
        $0.invalid(nil, $1, AddressSyntax.networkErrors($1))
      }
      validator.oneOfEachFamily(
        "cidrs", of: spec, "may specify no more than one IP for",
        ", i.e 192.168.0.0/24 and 2001:db8::/64")
    }
  }

  /// An update may only add a second CIDR, of the other IP family.
  mutating func serviceNetworksUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let networks = (object["spec"]?["cidrs"]?.array ?? []).compactMap(\.string)
    let before = (old["spec"]?["cidrs"]?.array ?? []).compactMap(\.string)
    guard networks.count == before.count || before.count == 1 && networks.count == 2 else {
      return report(
        .invalid, "spec.cidrs", value: GoText.list(networks), "field is immutable")
    }
    for (position, pair) in zip(networks, before).enumerated() where pair.0 != pair.1 {
      invalid("spec.cidrs[\(position)]", pair.0, "field is immutable")
    }
  }

  /// Requires at most one CIDR of each IP family. Invalid CIDRs are reported elsewhere.
  mutating func oneOfEachFamily(
    _ field: String, of parent: JSONObject, _ detail: String, _ example: String = ""
  ) {
    let texts = (parent[field]?.array ?? []).compactMap(\.string)
    let networks = texts.compactMap(NetworkLiteral.init)
    guard texts.count > 1, networks.count == texts.count,
      texts.count > 2 || networks[0].base.isIPv4 == networks[1].base.isIPv4
    else { return }
    report(.invalid, field, value: GoText.list(texts), "\(detail) each IP family\(example)")
  }

  // MARK: - Status

  /// ValidateLoadBalancerStatus and ValidateIngressLoadBalancerStatus.
  mutating func loadBalancerStatus(_ status: JSONObject) {
    ifObject("loadBalancer", of: status) { validator, balancer in
      validator.each("ingress", of: balancer) { validator, ingress, _ in
        if let address = ingress["ip"]?.string, !address.isEmpty,
          !AddressSyntax.isAddress(address)
        {
          validator.invalidAddress(address, "ip")
        }
        guard let host = ingress["hostname"]?.string, !host.isEmpty else { return }
        validator.subdomain("hostname", of: ingress)
        if AddressSyntax.isAddress(host) {
          validator.invalid("hostname", host, "must be a DNS name, not an IP address")
        }
      }
    }
  }

  /// Validates the addresses of a pod and its host (ValidatePodStatusUpdate). Existing addresses
  /// remain valid.
  mutating func podStatus(_ status: JSONObject) {
    for (list, field) in [("podIPs", "podIP"), ("hostIPs", "hostIP")] {
      let listed = (status[list]?.array ?? []).map { $0["ip"]?.string ?? "" }
      // Without the list, the legacy field is its only element.
      let addresses = listed.isEmpty ? [status[field]?.string ?? ""].filter { !$0.isEmpty } : listed
      let known = Set((old?["status"]?[list]?.array ?? []).compactMap { $0["ip"]?.string })
      for (position, address) in addresses.enumerated()
      where !known.contains(address) && !AddressSyntax.isAddress(address) {
        invalidAddress(address, "\(list)[\(position)]")
      }
      let families = addresses.compactMap { AddressLiteral($0)?.isIPv4 }
      if families.count > 1, families.count > 2 || families[0] == families[1] {
        report(
          .invalid, list,
          value: "[]core.\(list == "podIPs" ? "PodIP" : "HostIP")"
            + "{\(addresses.map(GoText.quoted).joined(separator: ", "))}",
          "may specify no more than one IP for each IP family")
      }
    }
  }
}
