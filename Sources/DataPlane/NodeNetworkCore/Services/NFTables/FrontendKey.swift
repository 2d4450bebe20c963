import Base
import Netlink

/// The nftables fields that identify a `Frontend`. The keys of most sets start with them.
enum FrontendKey {
  /// The frontend that a packet is addressed to.
  static let current: [NFTField] = [.destinationAddress, .transport, .destinationPort]
  /// The frontend that a packet was addressed to before destination NAT.
  static let original: [NFTField] = [.originalAddress, .transport, .originalPort]

  /// Returns the rules for connections whose original frontend is in a set. The kernel needs only
  /// one rule, but `nft` could not load that rule from a saved ruleset.
  static func rules(originallyIn set: NFTSet, _ action: NFTStatement) -> [NFTRule] {
    IPProtocol.allCases.map { [.transport($0), .isMember(original, in: set), action] }
  }
}

extension Frontend {
  var tuple: NFTTuple {
    NFTTuple().appending(endpoint.address).appending(transport).appending(port: endpoint.port)
  }
}
