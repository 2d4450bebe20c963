import Base
import DNS
import Linux

/// The resolv.conf files that a name server reads: the host's and the pods'.
extension DNSSettings {
  /// A pod can write to its own file.
  private static let resolverBytesMax = 16 << 10

  /// Lists the upstreams as they are now. A host may name this very server, which is left out.
  func readUpstreams() -> [SocketAddress] {
    let all =
      switch upstreams {
      case .fixed(let addresses): addresses
      case .resolvConf(let path):
        (Self.resolver(at: path)?.servers ?? []).compactMap { SocketHost($0) }
          .map { SocketAddress($0, port: 53) }
      }
    return all.filter { $0 != SocketAddress(address) }
  }

  /// Reads the file anew each time, since addresses pass from pod to pod.
  func readResolver(ofPodAt address: IPAddress) -> ResolverConfiguration? {
    resolverDirectories.compactMap { Self.resolver(at: "\($0)/\(address)") }.first
  }

  /// A file that cannot be read counts as none, as it does for the C library.
  private static func resolver(at path: String) -> ResolverConfiguration? {
    guard let bytes = try? Files.open(path, [.read, .nonblocking]).read(resolverBytesMax) else {
      return nil
    }
    return bytes.count < resolverBytesMax ? ResolverConfiguration(parsing: bytes.text) : nil
  }
}
