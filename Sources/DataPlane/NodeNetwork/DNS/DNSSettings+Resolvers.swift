import Base
import DNS
import Linux

/// The resolv.conf files that a name server reads: the host's and the pods'.
extension DNSSettings {
  /// The size limit of a resolv.conf. It is needed because a pod can write to its own.
  private static let resolverBytesMax = 16 << 10

  /// Returns the upstream servers, except this server, which the host may also list.
  func readUpstreams() -> [SocketAddress] {
    let all =
      switch upstreams {
      case .fixed(let addresses): addresses
      case .resolvConf(let path):
        (Self.readResolverConfiguration(at: path)?.servers ?? []).compactMap { SocketHost($0) }
          .map { SocketAddress($0, port: 53) }
      }
    return all.filter { $0 != SocketAddress(address) }
  }

  /// The result is not cached, because pod IPs are reused.
  func readResolver(ofPodAt address: IPAddress) -> ResolverConfiguration? {
    resolverDirectories.compactMap { Self.readResolverConfiguration(at: "\($0)/\(address)") }.first
  }

  /// Returns nil if the file is unreadable. The C library also treats such a file as missing.
  private static func readResolverConfiguration(at path: String) -> ResolverConfiguration? {
    guard let bytes = try? Files.open(path, [.read, .nonblocking]).read(resolverBytesMax) else {
      return nil
    }
    return bytes.count < resolverBytesMax ? ResolverConfiguration(parsing: bytes.text) : nil
  }
}
