public import Base
public import DNS

/// A question with all else in a query that can change its answer.
public struct Lookup: Hashable, Sendable {
  var question: Question
  var wantsSignatures = false
  var disablesChecking = false
}

/// The conversation with one upstream about one lookup. It begins by UDP with EDNS, and falls back
/// once to TCP and once to plain DNS.
public struct UpstreamQuery: Sendable {
  private var query: DNSMessage
  public private(set) var usesTCP = false

  public enum ResponseOutcome: Equatable, Sendable {
    case answered(Answer)
    /// The query has changed, and is to be sent anew.
    case resend
    /// The bytes are no response to this query. The true one may yet come (RFC 5452 §9.1).
    case ignored
  }

  /// Nobody must be able to guess the `id`.
  public init(_ lookup: Lookup, id: UInt16) {
    query = DNSMessage(id: id, flags: .recursionDesired, question: lookup.question)
    query.edns = DNSMessage.EDNS(wantsSignatures: lookup.wantsSignatures)
    if lookup.disablesChecking { query.flags.insert(.checkingDisabled) }
  }

  public var bytes: Bytes { query.encoded() }

  public mutating func handleResponse(_ bytes: Bytes) -> ResponseOutcome {
    guard let header = DNSMessage(headerOf: bytes), header.id == query.id,
      header.flags.contains(.response), header.opcode == query.opcode
    else { return .ignored }
    // The header decides these cases: servers cut such responses anywhere behind it.
    if header.flags.contains(.truncated), !usesTCP {
      usesTCP = true
      return .resend
    }
    if header.answer.code == .formatError, query.edns != nil {
      query.edns = nil
      return .resend
    }
    guard header.answer.isConclusive else { return .answered(header.answer) }
    do {
      let response = try DNSMessage(decoding: bytes)
      guard response.question == query.question else { return .ignored }
      // A server that neither recurses nor owns the name only refers to others (RFC 2308 §2.2).
      let isReferral =
        response.answer.code == .noError && response.answer.records.isEmpty
        && response.flags.isDisjoint(with: [.authoritative, .recursionAvailable])
        && !response.answer.authorities.contains { $0.data.negativeSeconds != nil }
      return .answered(isReferral ? Answer(.serverFailure) : response.answer)
    } catch {
      return .ignored
    }
  }
}
