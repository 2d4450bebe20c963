import Base
import ClusterCore
import Linux
import Netlink
import NodeNetworkCore

/// Reads the parts of the nftables ruleset that the host firewall rules depend on, over netlink.
enum NFTablesReader {
  /// The kernel's `NFPROTO_` numbers.
  enum Family: UInt8, CaseIterable { case inet = 1, ip = 2, ip6 = 10 }

  /// The kernel's `NFT_MSG_GET` numbers.
  private enum Object: UInt16 { case table = 0x0A01, chain = 0x0A04, rule = 0x0A07 }

  /// A number that changes with every nftables transaction; nil if the kernel has no nftables.
  static func generation() -> UInt32? {
    guard var kernel = try? NetlinkSocket(.netfilter) else { return nil }
    return try? kernel.reply(to: NFTQuery.generation, NFTQuery.generation(in:))
  }

  /// Returns the names, policies and rule handles of those chains that exist.
  static func fingerprint(of chains: [String], in table: String, _ family: Family) throws -> [Bytes]
  {
    guard generation() != nil else { return [] }
    var kernel = try NetlinkSocket(.netfilter)
    return try chains.flatMap { chain -> [Bytes] in
      let names = { [NetlinkAttribute(1, text: table), NetlinkAttribute($0, text: chain)] }
      guard let found = try kernel.objects(request(.chain, family, names(3))).first else {
        return []
      }
      let rules = try kernel.objects(request(.rule, family, names(2), flags: .dump))
      return [Bytes(chain), found[type: 5]?.value ?? Bytes()]
        + rules.compactMap { $0[type: 3]?.value }
    }
  }

  /// Whether an `inet` table has the flag `owner`, with which only one process can change it.
  static func hasOwnerFlag(table: String) throws -> Bool {
    var kernel = try NetlinkSocket(.netfilter)
    let found = try kernel.objects(request(.table, .inet, [NetlinkAttribute(1, text: table)]))
    return (found.first?[type: 2]?.value.array.last ?? 0) & 2 != 0
  }

  /// Returns the chains whose policy is `drop`, except in the tables that Keelson adds rules to.
  /// Each is named as in `nft list chain`.
  static func unmanagedDropChains() throws -> [String] {
    guard generation() != nil else { return [] }
    var kernel = try NetlinkSocket(.netfilter)
    return try Family.allCases.flatMap { family in
      try kernel.objects(request(.chain, family, [], flags: .dump)).compactMap { found -> String? in
        guard found[type: 5]?.value == Bytes([0, 0, 0, 0]), let table = found[type: 1]?.text,
          let chain = found[type: 3]?.text,
          family == .inet || table != "filter" || !FirewallChain.hooks.contains(chain)
        else { return nil }
        return "\(family) \(table) \(chain)"
      }
    }
  }

  /// Returns the node ports and external addresses of the host's proxy if it uses IPVS. The IPVS
  /// table is not used, because it also lists the services of other programs.
  static func ipvsFrontends(_ family: IPFamily) throws -> [Frontend] {
    var kernel = try NetlinkSocket(.netfilter)
    let table = NFTablesPlan.tableName(for: .ipvs)
    let elements = try NFTablesPlan.externalFrontendSets
      .flatMap { try kernel.objects(NFTQuery.elementsRequest(of: $0, in: table, family: family)) }
      .flatMap { try $0[type: 3]?.nestedAttributes() ?? [] }
    // A key is the address, the protocol and the port. Each is padded to a multiple of four bytes.
    return try elements.compactMap { element -> Frontend? in
      guard
        let key = try element.nestedAttributes()[type: 1]?.nestedAttributes()[type: 1]?.value.array,
        let address = IPAddress(octets: key.dropLast(8)), case let rest = Array(key.suffix(8)),
        let transport = IPProtocol(rawValue: rest[0])
      else { return nil }
      return Frontend(IPEndpoint(address, port: UInt16(rest[4]) << 8 | UInt16(rest[5])), transport)
    }.sorted()
  }

  private static func request(
    _ object: Object, _ family: Family, _ names: [NetlinkAttribute],
    flags: NetlinkMessage.Flags = []
  ) -> NetlinkMessage {
    NetlinkMessage(
      type: object.rawValue, flags: flags, header: Bytes([family.rawValue, 0, 0, 0]), names)
  }
}

extension NetlinkSocket {
  /// Returns the attributes of each nftables object in the reply, or none if it is missing.
  fileprivate mutating func objects(_ request: NetlinkMessage) throws -> [[NetlinkAttribute]] {
    do {
      // The header is a `struct nfgenmsg`.
      return try dump(request, ignoringChanges: true) { try $0.attributes(after: 4) }
    } catch {
      guard error == .notFound else { throw error }
      return []
    }
  }
}
