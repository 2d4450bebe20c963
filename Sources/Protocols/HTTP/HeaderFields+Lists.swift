public import Base

extension HeaderFields {
  /// Returns the elements of a list field, which may be comma-separated or repeated (RFC 9110
  /// §5.6.1).
  public func listElements(_ name: Bytes) -> [String] {
    values(of: name)
      .flatMap { $0.array.split(separator: UInt8(ascii: ",")) }
      .map { HTTP1Syntax.trimmed(Bytes(Array($0))).text }
      .filter { !$0.isEmpty }
  }

  /// The protocols that a request wants to switch to, in lower case (RFC 9110 §7.8).
  public var upgrades: [String] {
    guard listElements("connection").contains(where: { $0.lowercased() == "upgrade" }) else {
      return []
    }
    return listElements("upgrade").map { $0.lowercased() }
  }

  /// Whether a request names gzip as a coding, with a weight above zero (RFC 9110 §12.5.3).
  public var acceptsGzip: Bool {
    listElements("accept-encoding").contains { member in
      let parts = member.lowercased().filter { $0 != " " }.split(byte: ";")
      return parts.first == "gzip"
        && !parts.contains { $0.hasPrefix("q=") && Double($0.dropFirst(2)) == 0 }
    }
  }
}
