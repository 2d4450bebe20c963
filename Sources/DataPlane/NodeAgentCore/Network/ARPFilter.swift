import Base

/// The nftables table that suppresses ARP broadcasts on a bridge.
///
/// A bridge copies each ARP request to all ports, so n pods that contact each other receive about
/// n³ requests. With this table, a pod receives only the requests for its own address, and the
/// gratuitous ARP of new pods, which updates cached entries for a reused address.
public struct ARPFilter: Sendable {
  public let table: String

  public init(network: String) {
    table = "keelson-arp-" + String(CRC32C.checksum(Bytes(network)), radix: 16)
  }

  /// A script for `nft -f` that fails if the table does not exist.
  public var existenceCheck: String { "list table bridge \(table)\n" }

  /// Returns a script for `nft -f` that replaces the table, or removes it if there are no pods.
  public func nftScript(for records: [CNIAttachmentRecord]) -> String {
    let removal = "add table bridge \(table)\ndelete table bridge \(table)\n"
    let pods = records.flatMap { record in
      record.addresses.filter { $0.family == .v4 }.map { ("\"\(record.link.name)\"", $0) }
    }
    guard !pods.isEmpty else { return removal }
    func set(_ element: ((port: String, address: IPAddress)) -> String) -> String {
      "{ " + Set(pods.map { element($0) }).sorted().joined(separator: ", ") + " }"
    }
    return removal + """
      table bridge \(table) {
        chain requests {
          oifname . arp daddr ip \(set { "\($0.port) . \($0.address)" }) accept
          arp saddr ip . arp daddr ip \(set { "\($0.address) . \($0.address)" }) accept
          oifname \(set { $0.port }) drop
        }
        chain leaving {
          type filter hook postrouting priority 0
          arp operation request jump requests
        }
      }

      """
  }
}
