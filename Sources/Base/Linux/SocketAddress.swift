public import Base
internal import CLinux

/// An IP address for sockets. Unlike an `IPAddress`, it can have an IPv6 scope.
public enum SocketHost: Hashable, Sendable {
  /// Four octets, the first one the most significant.
  case v4(UInt32)
  /// Sixteen octets as two big-endian halves, and the interface's index for link-local ones.
  case v6(high: UInt64, low: UInt64, scope: UInt32 = 0)

  public static let loopbackV4 = SocketHost.v4(0x7F00_0001)
  public static let loopbackV6 = SocketHost.v6(high: 0, low: 1)
  public static let anyV4 = SocketHost.v4(0)
  public static let anyV6 = SocketHost.v6(high: 0, low: 0)

  /// Parses `192.0.2.1`, `2001:db8::1` or `::ffff:192.0.2.1` (RFC 4291 section 2.2), without
  /// brackets or a zone. Returns nil for other text.
  public init?(_ text: String) {
    let address =
      IPv4Address(canonical: text).map(IPAddress.v4) ?? IPv6Address(text).map { .v6($0) }
    guard let address else { return nil }
    self.init(address)
  }

  public init(_ address: IPAddress) {
    switch address {
    case .v4(let address): self = .v4(address.bits)
    case .v6(let address): self = .v6(high: address.high, low: address.low)
    }
  }

  public var address: IPAddress {
    switch self {
    case .v4(let bits): .v4(IPv4Address(bits: bits))
    case .v6(let high, let low, _): .v6(IPv6Address(high: high, low: low))
    }
  }

  public var isLoopback: Bool { address.isLoopback }

  /// `0.0.0.0` or `::`.
  public var isWildcard: Bool { self == .anyV4 || self == .anyV6 }

  var isV4: Bool { address.family == .v4 }

  /// 4 or 16 octets in network order.
  public var octets: [UInt8] { address.octets }
}

extension SocketHost: CustomStringConvertible {
  /// Canonical text (RFC 5952): lower case, the longest run of zero groups as `::`.
  public var description: String { address.description }
}

/// The host and port that a socket listens on or connects to.
public struct SocketAddress: Hashable, Sendable {
  public var host: SocketHost
  public var port: UInt16

  public init(_ host: SocketHost, port: UInt16) {
    self.host = host
    self.port = port
  }

  public init(_ endpoint: IPEndpoint) {
    self.init(SocketHost(endpoint.address), port: endpoint.port)
  }

  public var endpoint: IPEndpoint { IPEndpoint(host.address, port: port) }

  init(_ system: clinux_address) {
    // Safety: reads the sixteen bytes of a local structure.
    let octets = unsafe withUnsafeBytes(of: system.bytes) { unsafe Array($0) }
    let word = { (range: Range<Int>) in octets[range].reduce(UInt64(0)) { $0 << 8 | UInt64($1) } }
    port = system.port
    guard system.family == 6 else {
      host = .v4(UInt32(word(0..<4)))
      return
    }
    let (high, low) = (word(0..<8), word(8..<16))
    // An IPv4 client of a dual-stack socket has an IPv4-mapped address (RFC 4291 section 2.5.5.2).
    let isMapped = high == 0 && low >> 32 == 0xFFFF
    host =
      isMapped
      ? .v4(UInt32(truncatingIfNeeded: low)) : .v6(high: high, low: low, scope: system.scope)
  }

  /// Returns the address families that a listener on this address should accept. A wildcard
  /// excludes the other family if one of `others` listens for that family on the same port.
  public func listeningFamilies(beside others: [SocketAddress]) -> ListeningFamilies {
    let isShared = others.contains {
      $0.port == port && port != 0 && $0.host.isV4 != host.isV4
    }
    return isShared ? .addressFamilyOnly : .both
  }

  var system: clinux_address {
    var system = clinux_address()
    system.port = port
    switch host {
    case .v4: system.family = 4
    case .v6(_, _, let scope):
      system.family = 6
      system.scope = scope
    }
    // Safety: copies 4 or 16 octets into a field of 16.
    unsafe withUnsafeMutableBytes(of: &system.bytes) { unsafe $0.copyBytes(from: host.octets) }
    return system
  }
}

extension SocketAddress: CustomStringConvertible {
  /// `127.0.0.1:2379` or `[::1]:2379`.
  public var description: String { endpoint.description }
}

/// The reason why a host name could not be resolved.
public enum ResolveError: Error, Hashable, Sendable {
  /// getaddrinfo(3)'s reason.
  case failed(host: String, reason: String)
  case system(host: String, Errno)
}

public enum HostNameResolver {
  /// Returns the addresses of a host name in the order to try. Literals and `localhost` resolve
  /// immediately (RFC 6761 section 6.3). Other names block on the system's resolver.
  public static func resolve(_ host: String, port: UInt16) throws(ResolveError) -> [SocketAddress] {
    if let address = SocketHost(host) { return [SocketAddress(address, port: port)] }
    if host == "localhost" {
      return [SocketAddress(.loopbackV4, port: port), SocketAddress(.loopbackV6, port: port)]
    }
    var addresses = [clinux_address](repeating: clinux_address(), count: 16)
    // Safety: the call writes at most 16 addresses.
    let outcome = unsafe clinux_resolve(host, &addresses, 16)
    if outcome <= -10000 {
      let reason = unsafe String(cString: clinux_resolve_message(-outcome - 10000))
      throw .failed(host: host, reason: reason)
    }
    if outcome < 0 { throw .system(host: host, Errno(rawValue: -outcome)) }
    return addresses[..<Int(outcome)].map { SocketAddress(SocketAddress($0).host, port: port) }
  }
}

extension ResolveError: CustomStringConvertible {
  /// The reason for the failure, without the host name.
  public var description: String {
    switch self {
    case .failed(_, let reason): reason
    case .system(_, let cause): cause.description
    }
  }
}
