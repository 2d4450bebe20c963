import Base
public import ClusterCore
import CommandKit
import DNS
import Linux

/// A domain and one of the DNS servers that resolve its names.
public struct StubDomain: CustomStringConvertible {
  let domain: DomainName
  let server: SocketAddress

  public var description: String { "\(domain.labels.joined(separator: "."))=\(server)" }

  /// Parses the values of a flag, each of the form DOMAIN=ADDRESS[:PORT].
  public static func parseAll(_ texts: [String], flag: String) throws(InvalidFlagError)
    -> [StubDomain]
  {
    try texts.map { text throws(InvalidFlagError) in
      guard let (name, address) = text.split(atFirst: "="),
        name.utf8.allSatisfy({ $0 > 32 && $0 < 127 && $0 != UInt8(ascii: "*") }),
        let domain = DomainName(String(name)), !domain.labels.isEmpty,
        let server = DNSFlags.parseServerAddress(String(address))
      else {
        throw InvalidFlagError(
          "--\(flag): expected DOMAIN=ADDRESS[:PORT], such as corp.example=10.0.0.53, but got "
            + "\"\(text)\"; for a second server, repeat the domain")
      }
      return StubDomain(domain: domain, server: server)
    }
  }
}
