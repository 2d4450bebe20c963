public import Base

/// A DNS resource record (RFC 1035 §3.2.1).
public struct ResourceRecord: Hashable, Sendable {
  public var name: DomainName
  public var ttlSeconds: UInt32
  public var data: RecordData
  var recordClass = Question.internetClass

  public init(_ name: DomainName, ttlSeconds: UInt32, _ data: RecordData) {
    self.name = name
    self.ttlSeconds = ttlSeconds
    self.data = data
  }

  public var type: RecordType { data.type }
}

/// The data of a record of any type: leading octets, compressible names, and trailing octets.
public struct RecordData: Hashable, Sendable {
  public let type: RecordType
  var head = Bytes()
  public internal(set) var names: [DomainName] = []
  var tail = Bytes()

  public static func a(_ address: IPv4Address) -> Self {
    Self(type: .a, tail: octets(of: [address.bits]))
  }

  public var address: IPAddress? {
    type == .a || type == .aaaa ? IPAddress(octets: tail.array) : nil
  }

  public static func aaaa(_ address: IPv6Address) -> Self {
    Self(type: .aaaa, tail: octets(of: [address.high, address.low]))
  }

  public static func ns(_ server: DomainName) -> Self { Self(type: .ns, names: [server]) }
  public static func cname(_ target: DomainName) -> Self { Self(type: .cname, names: [target]) }
  public static func ptr(_ target: DomainName) -> Self { Self(type: .ptr, names: [target]) }

  /// Creates TXT data with one string of at most 255 bytes.
  public static func txt(_ text: String) -> Self {
    Self(type: .txt, tail: Bytes([UInt8(text.utf8.count)] + text.utf8))
  }

  public static func srv(priority: UInt16, weight: UInt16, port: UInt16, target: DomainName) -> Self
  {
    Self(type: .srv, head: octets(of: [priority, weight, port]), names: [target])
  }

  public var service: (target: DomainName, port: UInt16)? {
    guard type == .srv, head.count == 6, let target = names.first else { return nil }
    return (target, UInt16(head[4]) << 8 | UInt16(head[5]))
  }

  /// Creates SOA data for a zone that is never transferred, so its serial number and timers are
  /// constants.
  public static func soa(server: DomainName, mailbox: DomainName, negativeSeconds: UInt32) -> Self {
    let numbers = octets(of: [1, 7200, 1800, 86400, negativeSeconds])
    return Self(type: .soa, names: [server, mailbox], tail: numbers)
  }

  /// The negative caching TTL of an SOA record (RFC 2308 §4).
  public var negativeSeconds: UInt32? {
    guard type == .soa, tail.count == 20 else { return nil }
    return (16..<20).reduce(0) { $0 << 8 | UInt32(tail[$1]) }
  }

  private static func octets(of numbers: [some FixedWidthInteger]) -> Bytes {
    var buffer = ByteBuffer()
    for number in numbers { buffer.write(bigEndian: number) }
    return buffer.take()
  }
}
