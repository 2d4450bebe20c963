import Base
import ClusterCore
import Linux
import Netlink
import NodeNetworkCore

/// Reads the parts of the nftables ruleset that the host firewall rules depend on, over netlink.
enum NFTablesReader {
  /// `NFT_MSG_GETTABLE`, `NFT_MSG_GETCHAIN` and `NFT_MSG_GETRULE`.
  private static let (getTable, getChain, getRule): (UInt16, UInt16, UInt16) = (
    0x0A01, 0x0A04, 0x0A07
  )
  /// The size of `struct nfgenmsg`.
  private static let headerBytes = 4

  /// A number that changes with every nftables transaction; nil if the kernel has no nftables.
  static func generation() -> UInt32? {
    do throws(Errno) {
      var kernel = try NetlinkSocket(.netfilter)
      return try kernel.reply(to: NFTQuery.generation, NFTQuery.generation(in:))
    } catch {
      return nil
    }
  }

  /// Returns the names, policies and rule handles of those chains that exist. A nil family means
  /// `inet`.
  static func chainFingerprint(of chains: [String], in table: String, family: IPFamily?)
    throws(Errno)
    -> [Bytes]
  {
    guard generation() != nil else { return [] }
    var kernel = try NetlinkSocket(.netfilter)
    let number: UInt8 = family == nil ? 1 : family == .v4 ? 2 : 10
    let (header, tableName) = (Bytes([number, 0, 0, 0]), NetlinkAttribute(1, text: table))
    var version: [Bytes] = []
    for chain in chains {
      let request = NetlinkMessage(
        type: getChain, header: header, [tableName, NetlinkAttribute(3, text: chain)])
      do throws(Errno) {
        let policy = try kernel.reply(to: request) { try field(5, of: $0)?.value }
        version += [Bytes(chain), policy ?? Bytes()]
      } catch {
        guard error == .notFound else { throw error }
        continue
      }
      let rules = NetlinkMessage(
        type: getRule, flags: .dump, header: header, [tableName, NetlinkAttribute(2, text: chain)])
      version += try kernel.dump(rules, ignoringChanges: true) { try field(3, of: $0)?.value }
    }
    return version
  }

  /// Whether an `inet` table has the flag `owner`, with which only one process can change it.
  static func hasOwnerFlag(table: String) throws(Errno) -> Bool {
    var kernel = try NetlinkSocket(.netfilter)
    let request = NetlinkMessage(
      type: getTable, header: Bytes([1, 0, 0, 0]), [NetlinkAttribute(1, text: table)])
    let flags = try kernel.reply(to: request) { try field(2, of: $0)?.value.array ?? [] }
    return (flags.last ?? 0) & 2 != 0
  }

  /// Returns the chains whose policy is `drop`, except in the tables that Keelson adds rules to.
  /// Each is named as in `nft list chain`.
  static func unmanagedDropChains() throws(Errno) -> [String] {
    guard generation() != nil else { return [] }
    var kernel = try NetlinkSocket(.netfilter)
    var names: [String] = []
    for (family, number): (String, UInt8) in [("inet", 1), ("ip", 2), ("ip6", 10)] {
      let request = NetlinkMessage(
        type: getChain, flags: .dump, header: Bytes([number, 0, 0, 0]), [])
      names += try kernel.dump(request, ignoringChanges: true) { message -> String? in
        guard try field(5, of: message)?.value == Bytes([0, 0, 0, 0]),
          let table = try field(1, of: message)?.text, let chain = try field(3, of: message)?.text,
          family == "inet" || table != "filter" || !FirewallChain.hooks.contains(chain)
        else { return nil }
        return "\(family) \(table) \(chain)"
      }
    }
    return names
  }

  /// Returns the node ports and external addresses of the host's proxy if it uses IPVS. The IPVS
  /// table is not used, because it also lists the services of other programs.
  static func ipvsFrontends(_ family: IPFamily) throws(Errno) -> [RequiredFirewallTraffic.Frontend]
  {
    var kernel = try NetlinkSocket(.netfilter)
    var keys: [[UInt8]] = []
    for set in NFTablesPlan.externalFrontendSets {
      let request = NFTQuery.elementsRequest(
        of: set, in: NFTablesPlan.tableName(for: .ipvs), family: family)
      do throws(Errno) {
        keys += try kernel.dump(request, ignoringChanges: true, elementKeys).joined()
      } catch {
        guard error == .notFound else { throw error }
      }
    }
    // A key is the address, the protocol and the port. Each is padded to a multiple of four bytes.
    return keys.sorted { $0.lexicographicallyPrecedes($1) }.compactMap { key in
      let rest = Array(key.suffix(8))
      guard let address = IPAddress(octets: key.dropLast(8)),
        let transport = IPProtocol(rawValue: rest[0])
      else { return nil }
      return .init(IPEndpoint(address, port: UInt16(rest[4]) << 8 | UInt16(rest[5])), transport)
    }
  }

  private static func elementKeys(in message: NetlinkMessage) throws -> [[UInt8]]? {
    try field(3, of: message)?.nestedAttributes().compactMap {
      try $0.nestedAttributes()[type: 1]?.nestedAttributes()[type: 1]?.value.array
    }
  }

  private static func field(_ type: UInt16, of message: NetlinkMessage) throws -> NetlinkAttribute?
  {
    try message.attributes(after: headerBytes)[type: type]
  }
}
