public import Base
import JSON

/// The results that Keelson's CNI plugin reads and writes (CNI specification 1.1, section 5).
extension CNIRequest {
  private func previousResultEntries(_ key: String) -> [JSONValue] {
    configuration["prevResult"]?[key]?.array ?? []
  }

  /// `prevResult` as it was received.
  public var unchangedResult: Bytes { Bytes((configuration["prevResult"] ?? .null).text() + "\n") }

  /// Returns the addresses that `prevResult` lists for the container's interface.
  public func previousResultAddresses() throws(CNIError) -> [IPAddress] {
    let index = previousResultEntries("interfaces").firstIndex {
      $0["name"]?.string == attachment.interfaceName && $0["sandbox"]?.string?.isEmpty == false
    }
    guard let index else {
      throw Self.invalidFieldError(
        "prevResult", "a result with the interface \(attachment.interfaceName)")
    }
    return previousResultEntries("ips").filter { $0["interface"]?.int64 == Int64(index) }.compactMap
    {
      $0["address"]?.string?.split(byte: "/").first.flatMap { IPAddress(String($0)) }
    }
  }

  /// Whether `prevResult` lists a default route. A later plugin may have removed it.
  public func expectsDefaultRoute(_ family: IPFamily) -> Bool {
    previousResultEntries("routes").contains {
      IPRange($0["dst"]?.string ?? "") == IPRange(all: family)
    }
  }

  /// Returns the bridge port from the result of the `bridge` plugin, which lists the bridge first.
  public func bridgePort() throws(CNIError) -> String {
    let onHost = previousResultEntries("interfaces").filter {
      $0["sandbox"]?.string?.isEmpty != false
    }
    guard onHost.count >= 2, let name = onHost[1]["name"]?.string, Self.isInterfaceName(name) else {
      throw Self.invalidFieldError("mode", "arp-suppression only directly after the bridge plugin")
    }
    return name
  }

  /// Returns `prevResult` with a new veth pair and its addresses and routes appended.
  public func encodeResult(link: PodLink, hardwareAddress: [UInt8], addresses: [IPAddress]) -> Bytes
  {
    func macAddressJSON(_ bytes: [UInt8]) -> JSONValue {
      .string(bytes.map { Hex.encode(Bytes([$0])) }.joined(separator: ":"))
    }
    let pair: [JSONValue] = [
      ["name": .string(link.name), "mac": macAddressJSON(PodLink.gatewayHardwareAddress)],
      [
        "name": .string(link.podInterface), "mac": macAddressJSON(hardwareAddress),
        "sandbox": .string(namespace),
      ],
    ]
    let interfaces = previousResultEntries("interfaces") + pair
    var (ips, routes) = (previousResultEntries("ips"), previousResultEntries("routes"))
    for address in addresses {
      let gateway = JSONValue.string("\(PodLink.gatewayAddress(address.family))")
      var entry = JSONObject()
      if version.hasPrefix(bytes: "0.") { entry["version"] = address.family == .v4 ? "4" : "6" }
      entry["address"] = .string("\(IPRange(only: address))")
      entry["gateway"] = gateway
      entry["interface"] = .number(JSONNumber(Int64(interfaces.count - 1)))
      ips.append(.object(entry))
      routes.append(["dst": .string("\(IPRange(all: address.family))"), "gw": gateway])
    }
    var result = configuration["prevResult"]?.object ?? JSONObject()
    result["cniVersion"] = .string(version)
    result["interfaces"] = .array(interfaces)
    result["ips"] = .array(ips)
    result["routes"] = .array(routes)
    return Bytes(JSONValue.object(result).text() + "\n")
  }
}
