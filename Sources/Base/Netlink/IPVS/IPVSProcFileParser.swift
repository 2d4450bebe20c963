public import Base

/// Reads the destinations of all services from /proc/net/ip_vs. Netlink needs a request for each
/// service, which takes seven times as long.
///
///     TCP  0A600007:0050 rr
///       -> 0AF40002:1F90      Masq    1      0          0
///     TCP  [fd00:0010:0096:0000:0000:0000:0000:0007]:0050 rr
public enum IPVSProcFileParser {
  public static let path = "/proc/net/ip_vs"

  /// Parses the listing. Skips the headings and firewall mark services.
  public static func destinations(
    in text: Bytes
  ) throws(NetlinkError) -> [IPVSService.Key: [IPVSDestination]] {
    var table: [IPVSService.Key: [IPVSDestination]] = [:]
    var service: IPVSService.Key?
    for line in text.array.split(separator: UInt8(ascii: "\n")) {
      let columns = line.split(separator: UInt8(ascii: " "))
      guard columns.count >= 2 else { throw .malformed }
      let endpoint = parseEndpoint(columns[1])
      if string(columns[0]) != "->" {
        service = IPProtocol(string(columns[0])).flatMap { transport in
          endpoint.map { IPVSService.Key($0, transport) }
        }
      } else if let service, let endpoint {
        guard columns.count == 6, let weight = UInt32(string(columns[3])),
          let active = Int32(string(columns[4])), let inactive = Int32(string(columns[5]))
        else { throw .malformed }
        table[service, default: []].append(
          IPVSDestination(
            endpoint, weight: weight, isTranslated: string(columns[2]) == "Masq",
            connections: Int(active) + Int(inactive)))
      }
    }
    return table
  }

  private static func parseEndpoint(_ column: ArraySlice<UInt8>) -> IPEndpoint? {
    guard let port = UInt16(string(column.suffix(4)), radix: 16) else { return nil }
    let host = column.dropLast(5)
    let address =
      host.count == 8
      ? UInt32(string(host), radix: 16).map { IPAddress.v4(IPv4Address(bits: $0)) }
      : IPv6Address(string(host.dropFirst().dropLast())).map(IPAddress.v6)
    return address.map { IPEndpoint($0, port: port) }
  }

  private static func string(_ column: ArraySlice<UInt8>) -> String {
    String(decoding: column, as: UTF8.self)
  }
}
