import Base
import DNS

/// Forwards lookups to the upstream servers, trying them in order, and holds the waiting requests.
/// Requests for the same lookup share one upstream query.
struct Forwarder {
  typealias Effect = NameServer.Effect

  private var upstreams: UpstreamServers
  /// The servers of the stub domains, the longest domain first.
  private var stubs: [(domain: DomainName, upstreams: UpstreamServers)] = []
  private let seed: UInt64
  private var pendingLookups: [DNSLookup: PendingLookup] = [:]
  private var waitingClients = Multiset<IPAddress>()
  private var waitingOwners = Multiset<String>()

  private struct PendingLookup {
    var untried: ArraySlice<String>
    var requests: [DNSRequest]
  }

  enum Limits {
    /// The maximum number of pending lookups, each of which holds a socket.
    static let pendingLookups = 1000
    static let requests = 10_000
    static let requestsPerClient = 500
    /// The number of requests that a namespace may have even if the global limits are reached, as
    /// long as the totals are below twice those limits.
    static let reservedRequests = 100
    static let timeout = Duration.seconds(1)
    /// The timeout of the last attempt. With three upstreams, the timeouts add up to the C
    /// library's timeout of 5 seconds.
    static let lastAttemptTimeout = Duration.seconds(3)
  }

  init(seed: UInt64) {
    (upstreams, self.seed) = (UpstreamServers(seed: seed), seed)
  }

  var hasWaitingClients: Bool { waitingClients.total > 0 }

  mutating func setUpstreams(_ addresses: [String]) {
    upstreams.replace(by: addresses)
  }

  mutating func setUpstreams(_ addresses: [String], for domain: DomainName) {
    var servers = UpstreamServers(seed: seed &+ UInt64(stubs.count) &+ 1)
    servers.replace(by: addresses)
    stubs.append((domain, servers))
    stubs.sort { $0.domain.labels.count > $1.domain.labels.count }
  }

  /// Calls `body` with the servers that are responsible for a name. No other server is queried for
  /// it.
  private mutating func withUpstreams<Value>(
    for name: DomainName, _ body: (inout UpstreamServers) -> Value
  ) -> Value {
    guard let index = stubs.firstIndex(where: { name.relativeName(in: $0.domain) != nil }) else {
      return body(&upstreams)
    }
    return body(&stubs[index].upstreams)
  }

  func hasCapacity(for request: DNSRequest) -> Bool {
    let factor = waitingOwners.count(of: request.client.owner) < Limits.reservedRequests ? 2 : 1
    return waitingClients.count(of: request.client.endpoint.address) < Limits.requestsPerClient
      && waitingClients.total < Limits.requests * factor
      && (pendingLookups.count < Limits.pendingLookups * factor
        || pendingLookups[request.lookup] != nil)
  }

  /// Queues a request until its lookup completes. Returns false if there is no upstream server.
  mutating func forward(_ request: DNSRequest, at now: Instant, into effects: inout [Effect])
    -> Bool
  {
    let lookup = request.lookup
    if pendingLookups[lookup] == nil {
      var untried = withUpstreams(for: lookup.question.name) { $0.orderedAddresses(at: now) }
      guard let attempt = Self.nextAttempt(lookup, &untried) else { return false }
      pendingLookups[lookup] = PendingLookup(untried: untried, requests: [])
      effects.append(.forward(attempt))
    }
    pendingLookups[lookup]?.requests.append(request)
    waitingClients.add(request.client.endpoint.address)
    waitingOwners.add(request.client.owner)
    return true
  }

  /// Records the outcome of an attempt. If the lookup is complete, returns the answer and the
  /// waiting requests.
  mutating func finishAttempt(
    _ attempt: UpstreamAttempt, _ outcome: UpstreamAttempt.Outcome, at now: Instant,
    into effects: inout [Effect]
  ) -> (answer: Answer, requests: [DNSRequest])? {
    guard var pending = pendingLookups.removeValue(forKey: attempt.lookup) else { return nil }
    var answer = Answer(.serverFailure)
    switch outcome {
    case .answered(let received): if received.isConclusive { answer = received }
    case .failed(let reason):
      sendLoopProbe(after: attempt, because: reason, at: now, into: &effects)
    }
    if !answer.isConclusive, let next = Self.nextAttempt(attempt.lookup, &pending.untried) {
      pendingLookups[attempt.lookup] = pending
      effects.append(.forward(next))
      return nil
    }
    for request in pending.requests {
      waitingClients.remove(request.client.endpoint.address)
      waitingOwners.remove(request.client.owner)
    }
    return (answer, pending.requests)
  }

  /// Returns whether a question is this server's own loop probe. If so, stops using the upstream
  /// that sent it back.
  mutating func detectLoop(_ question: Question, into effects: inout [Effect]) -> Bool {
    guard let upstream = upstreams.detectLoop(of: question) else { return false }
    let text =
      "forwarding loop: an upstream DNS server sends queries back to this server; set a "
      + "different upstream server with --forward"
    effects.append(.log(LogMessage(isWarning: true, text: text, fields: [["upstream", upstream]])))
    return true
  }

  private mutating func sendLoopProbe(
    after attempt: UpstreamAttempt, because reason: String, at now: Instant,
    into effects: inout [Effect]
  ) {
    let (upstream, name) = (attempt.upstream, attempt.lookup.question.name)
    guard let question = withUpstreams(for: name, { $0.recordFailure(of: upstream, at: now) })
    else { return }
    let fields = [["upstream", upstream], ["reason", reason]]
    let text = "upstream DNS server is not responding"
    effects.append(.log(LogMessage(isWarning: true, text: text, fields: fields)))
    let lookup = DNSLookup(question: question)
    effects.append(
      .forward(UpstreamAttempt(lookup: lookup, upstream: upstream, timeout: Limits.timeout)))
  }

  private static func nextAttempt(
    _ lookup: DNSLookup, _ untried: inout ArraySlice<String>
  ) -> UpstreamAttempt? {
    guard let upstream = untried.popFirst() else { return nil }
    let timeout = untried.isEmpty ? Limits.lastAttemptTimeout : Limits.timeout
    return UpstreamAttempt(lookup: lookup, upstream: upstream, timeout: timeout)
  }
}
