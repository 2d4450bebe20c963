public import Base
import JSON

/// The result of connecting one pod, in the format of a CNI result (CNI specification 1.1, section
/// 5). The built-in network uses the same format.
public struct PodNetworkResult: Equatable, Sendable {
  let json: JSONValue

  public init(addresses: [IPAddress]) {
    let entries: [JSONValue] = addresses.map { ["address": .string("\(IPRange(only: $0))")] }
    json = ["cniVersion": "1.0.0", "ips": .array(entries)]
  }

  public init(decoding bytes: Bytes) throws(PodFileError) {
    json = try JSONValue(parsing: bytes, orThrow: PodFileError.notJSON)
  }

  public var encoded: Bytes { Bytes(json.text() + "\n") }

  /// The addresses for the pod's status: at most one of each family, IPv4 first.
  public var addresses: [String] {
    let listed = (json["ips"]?.array ?? []).filter(isOnPodInterface).map { $0["address"] }
    // Results before version 0.3 have one member for each family.
    let all = (listed + [json["ip4"]?["ip"], json["ip6"]?["ip"]])
      .compactMap { $0?.string?.split(byte: "/").first.map(String.init) }
    return [all.first { IPv4Address($0) != nil }, all.first(where: Self.looksLikeIPv6)]
      .compactMap { $0 }
  }

  private func isOnPodInterface(_ entry: JSONValue) -> Bool {
    guard let index = entry["interface"]?.int64, let interfaces = json["interfaces"]?.array,
      interfaces.indices.contains(Int(index))
    else { return true }
    return interfaces[Int(index)]["name"]?.string == PodLink.defaultPodInterface
  }

  private static func looksLikeIPv6(_ text: String) -> Bool {
    text.contains(":") && text.allSatisfy { $0 == ":" || $0.isHexDigit }
  }
}
