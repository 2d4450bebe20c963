public import DNS

/// One attempt to resolve a lookup with one upstream server.
public struct UpstreamAttempt: Hashable, Sendable {
  public let lookup: DNSLookup
  /// The upstream's address and port.
  public let upstream: String
  public let timeout: Duration

  public enum Outcome: Hashable, Sendable {
    case answered(Answer)
    case failed(reason: String)
  }
}
