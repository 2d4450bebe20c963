/// A query or a response (RFC 1035 §4.1).
public struct DNSMessage: Hashable, Sendable {
  public var id: UInt16
  public var flags: Flags
  /// The kind of query, 0...15. A standard query has opcode 0.
  public var opcode: UInt8 = 0
  /// A message has at most one question (RFC 9619).
  public var question: Question?
  public var answer = Answer(.noError)
  public var edns: EDNS?

  public static let streamBytesMax = 65_535

  public struct Flags: OptionSet, Hashable, Sendable {
    public let rawValue: UInt16

    public init(rawValue: UInt16) {
      self.rawValue = rawValue
    }

    public static let response = Flags(rawValue: 0x8000)
    public static let authoritative = Flags(rawValue: 0x0400)
    public static let truncated = Flags(rawValue: 0x0200)
    public static let recursionDesired = Flags(rawValue: 0x0100)
    public static let recursionAvailable = Flags(rawValue: 0x0080)
    public static let checkingDisabled = Flags(rawValue: 0x0010)
  }

  /// The contents of the OPT record (RFC 6891), without its options.
  public struct EDNS: Hashable, Sendable {
    /// The largest datagram that the sender accepts. The default avoids fragmentation on common
    /// paths.
    public var payloadBytes: UInt16 = 1232
    public var version: UInt8 = 0
    /// The DO bit of RFC 3225.
    public var wantsSignatures: Bool

    public init(wantsSignatures: Bool = false) {
      self.wantsSignatures = wantsSignatures
    }
  }

  public init(id: UInt16, flags: Flags, question: Question? = nil, edns: EDNS? = nil) {
    self.id = id
    self.flags = flags
    self.question = question
    self.edns = edns
  }

  /// The maximum size of a UDP response to this query.
  public var datagramBytesMax: Int { min(max(Int(edns?.payloadBytes ?? 0), 512), 4096) }

  public func response(_ answer: Answer) -> DNSMessage {
    var response = self
    response.flags.formIntersection([.recursionDesired, .checkingDisabled])
    response.flags.formUnion([.response, .recursionAvailable])
    response.answer = answer
    response.edns = edns.map { EDNS(wantsSignatures: $0.wantsSignatures) }
    return response
  }
}

/// The question of a DNS query: a name and a record type.
public struct Question: Hashable, Sendable {
  public var name: DomainName
  public var type: RecordType
  public var recordClass = Question.internetClass

  public static let internetClass: UInt16 = 1

  public init(_ name: DomainName, _ type: RecordType) {
    self.name = name
    self.type = type
  }
}

/// The result of a DNS query: a response code and three sections of records.
public struct Answer: Hashable, Sendable {
  public var code: ResponseCode
  public var records: [ResourceRecord]
  public var authorities: [ResourceRecord]
  public var additionals: [ResourceRecord] = []

  public init(
    _ code: ResponseCode, records: [ResourceRecord] = [], authorities: [ResourceRecord] = []
  ) {
    self.code = code
    self.records = records
    self.authorities = authorities
  }

  /// Whether the code is a result for the name (NOERROR or NXDOMAIN) rather than a server error.
  public var isConclusive: Bool { code == .noError || code == .noSuchName }
}

/// The RCODE of a response, including the eight upper bits that EDNS adds.
public struct ResponseCode: Hashable, Sendable, CustomStringConvertible {
  var number: UInt16

  public static let noError = ResponseCode(number: 0)
  public static let formatError = ResponseCode(number: 1)
  public static let serverFailure = ResponseCode(number: 2)
  public static let noSuchName = ResponseCode(number: 3)
  public static let notImplemented = ResponseCode(number: 4)
  public static let refused = ResponseCode(number: 5)
  public static let badVersion = ResponseCode(number: 16)

  public var description: String {
    switch self {
    case .noError: "NOERROR"
    case .formatError: "FORMERR"
    case .serverFailure: "SERVFAIL"
    case .noSuchName: "NXDOMAIN"
    case .notImplemented: "NOTIMP"
    case .refused: "REFUSED"
    case .badVersion: "BADVERS"
    default: "RCODE\(number)"
    }
  }
}
