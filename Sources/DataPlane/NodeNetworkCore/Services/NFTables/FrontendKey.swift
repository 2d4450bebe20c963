import Base
import Netlink

/// The ways in which rules spell a `Frontend`, with which the keys of most sets begin.
enum FrontendKey {
  /// The frontend that a packet is addressed to.
  static let current: [NFTField] = [.destinationAddress, .transport, .destinationPort]
  /// The frontend that a packet was addressed to before it got its endpoint.
  static let original: [NFTField] = [.originalAddress, .transport, .originalPort]

  /// Makes the rules for connections whose original frontend is in a set. The kernel would need
  /// only one, but `nft` could not load that from a saved ruleset.
  static func rules(originallyIn set: NFTSet, _ action: NFTStatement) -> [NFTRule] {
    IPProtocol.allCases.map { [.transport($0), .isMember(original, in: set), action] }
  }
}

extension Frontend {
  var tuple: NFTTuple {
    NFTTuple().appending(endpoint.address).appending(transport).appending(port: endpoint.port)
  }
}
