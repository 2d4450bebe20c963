/// An address with a port, written `10.244.0.2:80` or `[fd00:244::2]:80`.
public struct IPEndpoint: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var address: IPAddress
  public var port: UInt16

  public init(_ address: IPAddress, port: UInt16) {
    self.address = address
    self.port = port
  }

  public init(_ address: IPv4Address, port: UInt16) {
    self.init(.v4(address), port: port)
  }

  public var description: String {
    address.family == .v4 ? "\(address):\(port)" : "[\(address)]:\(port)"
  }

  public static func < (left: Self, right: Self) -> Bool {
    (left.address, left.port) < (right.address, right.port)
  }
}
