import Base
import Netlink

/// The nftables fields that identify a `Frontend`. The keys of most sets start with them.
enum FrontendKey {
  /// The frontend that a packet is addressed to.
  static let current: [NFTField] = [.destinationAddress, .transport, .destinationPort]
  /// The frontend that a packet was addressed to before destination NAT.
  static let original: [NFTField] = [.originalAddress, .transport, .originalPort]

  /// Returns one rule per protocol for connections whose original frontend is in a set. A single
  /// rule would work in the kernel, but `nft` could not load it from a saved ruleset.
  static func rules(originallyIn set: NFTSet, _ action: NFTStatement) -> [NFTRule] {
    IPProtocol.allCases.map { [.transport($0), .isMember(original, in: set), action] }
  }
}

extension Frontend {
  var tuple: NFTTuple {
    NFTTuple().appending(endpoint.address).appending(transport).appending(port: endpoint.port)
  }
}
