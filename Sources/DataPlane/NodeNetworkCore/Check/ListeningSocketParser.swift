public import Base

/// A parser for files such as /proc/net/tcp and /proc/net/udp6.
public enum ListeningSocketParser {
  public static func parseEndpoints(in text: String, of transport: IPProtocol) -> [IPEndpoint] {
    // The kernel calls a UDP socket without a peer "closed".
    let listeningState = transport == .tcp ? "0A" : "07"
    return text.split(byte: "\n").dropFirst().compactMap { line in
      let fields = line.split(byte: " ")
      guard fields.count > 3, fields[3] == listeningState else { return nil }
      let parts = fields[1].split(byte: ":")
      guard parts.count == 2, let address = parseAddress(parts[0]),
        let port = UInt16(parts[1], radix: 16)
      else { return nil }
      return IPEndpoint(address, port: port)
    }
  }

  /// The kernel prints an address as words of 32 bits, each in the host's byte order.
  private static func parseAddress(_ digits: Substring) -> IPAddress? {
    var bits: UInt128 = 0
    for start in stride(from: 0, to: digits.count, by: 8) {
      guard let word = UInt32(digits.dropFirst(start).prefix(8), radix: 16) else { return nil }
      bits = bits << 32 | UInt128(UInt32(bigEndian: word))
    }
    // An IPv6 socket receives IPv4 packets at ::ffff:a.b.c.d (RFC 4291 section 2.5.5.2).
    return IPAddress(digits.count == 8 || bits >> 32 == 0xFFFF ? .v4 : .v6, bits: bits)
  }
}
