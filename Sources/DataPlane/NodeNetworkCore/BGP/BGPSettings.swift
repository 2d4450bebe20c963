public import Base

/// A router to which a node advertises routes.
public struct BGPPeer: Hashable, Sendable, CustomStringConvertible {
  public let address: IPAddress
  public let asNumber: UInt32

  /// Parses `ADDRESS=AS`.
  public init?(_ text: String) {
    let parts = text.split(byte: "=", omittingEmptySubsequences: false).map(String.init)
    guard parts.count == 2, let address = IPAddress(parts[0]), address.isUnicast,
      let number = BGPSettings.parseASNumber(parts[1])
    else { return nil }
    self.address = address
    asNumber = number
  }

  public var description: String { "\(address)=\(asNumber)" }
}

/// The BGP configuration of a node. It holds only numbers and addresses, so no text from a user
/// reaches BIRD's configuration file.
public struct BGPSettings: Hashable, Sendable {
  /// The node's autonomous system (AS). The default is the first private number (RFC 6996).
  public var asNumber: UInt32 = 64512
  /// BGP is disabled if there are no peers.
  public var peers: [BGPPeer] = []

  public static let port: UInt16 = 179
  public static let peersMax = 64

  public init() {}

  public var isEnabled: Bool { !peers.isEmpty }

  /// Returns nil for the reserved AS numbers 0, 23456 and 4294967295 (RFC 7607, 6793, 7300).
  public static func parseASNumber(_ text: String) -> UInt32? {
    guard let number = UInt32(text), ![0, 23456, UInt32.max].contains(number) else { return nil }
    return number
  }
}
