public import Base
public import DNS

/// A DNS question together with the query flags that can change its answer.
public struct DNSLookup: Hashable, Sendable {
  var question: Question
  var wantsSignatures = false
  var disablesChecking = false
}

/// The protocol state of one lookup with one upstream. It starts with UDP and EDNS, and falls back
/// at most once to TCP and once to plain DNS.
public struct UpstreamQuery: Sendable {
  private var query: DNSMessage
  public private(set) var usesTCP = false

  public enum ResponseOutcome: Equatable, Sendable {
    case answered(Answer)
    /// The query has changed and must be sent again.
    case resend
    /// The bytes are not a response to this query. The real response may still arrive (RFC 5452
    /// §9.1).
    case ignored
  }

  /// `id` must be unpredictable.
  public init(_ lookup: DNSLookup, id: UInt16) {
    query = DNSMessage(id: id, flags: .recursionDesired, question: lookup.question)
    query.edns = DNSMessage.EDNS(wantsSignatures: lookup.wantsSignatures)
    if lookup.disablesChecking { query.flags.insert(.checkingDisabled) }
  }

  public var bytes: Bytes { query.encoded() }

  public mutating func handleResponse(_ bytes: Bytes) -> ResponseOutcome {
    guard let header = DNSMessage(headerOf: bytes), header.id == query.id,
      header.flags.contains(.response), header.opcode == query.opcode
    else { return .ignored }
    // Check these cases with the header only, because servers may truncate such responses anywhere
    // after it.
    if header.flags.contains(.truncated), !usesTCP {
      usesTCP = true
      return .resend
    }
    if header.answer.code == .formatError, query.edns != nil {
      query.edns = nil
      return .resend
    }
    guard header.answer.isConclusive else { return .answered(header.answer) }
    guard let response = try? DNSMessage(decoding: bytes), response.question == query.question
    else { return .ignored }
    // A server that is neither recursive nor authoritative returns a referral (RFC 2308 §2.2).
    let isReferral =
      response.answer.code == .noError && response.answer.records.isEmpty
      && response.flags.isDisjoint(with: [.authoritative, .recursionAvailable])
      && !response.answer.authorities.contains { $0.data.negativeSeconds != nil }
    return .answered(isReferral ? Answer(.serverFailure) : response.answer)
  }
}
