/// The type of a record or of a question, by its number in IANA's registry.
public struct RecordType: Hashable, Sendable {
  public let number: UInt16

  public init(_ number: UInt16) {
    self.number = number
  }

  public static let a = RecordType(1)
  public static let ns = RecordType(2)
  public static let cname = RecordType(5)
  public static let soa = RecordType(6)
  public static let ptr = RecordType(12)
  public static let hinfo = RecordType(13)
  public static let txt = RecordType(16)
  public static let aaaa = RecordType(28)
  public static let srv = RecordType(33)
  static let opt = RecordType(41)
  public static let ixfr = RecordType(251)
  public static let axfr = RecordType(252)
  public static let any = RecordType(255)

  /// The position of possibly compressed names in the record data of this type. The data of other
  /// types can be forwarded without parsing (RFC 3597 §4).
  var nameLayout: (headOctets: Int, nameCount: Int) {
    switch number {
    case 2...5, 7...9, 12, 30, 39: (0, 1)  // NS, MD, MF, CNAME, MB, MG, MR, PTR, NXT, DNAME
    case 6, 14, 17: (0, 2)  // SOA, MINFO, RP
    case 15, 18, 21: (2, 1)  // MX, AFSDB, RT
    case 26: (2, 2)  // PX
    case 33: (6, 1)  // SRV
    default: (0, 0)
    }
  }

  /// Whether names in the record data may be compressed. Receivers must support this only for the
  /// types of RFC 1035.
  var allowsCompression: Bool { number <= 16 }
}
