import Base
import DNS

/// Takes lookups to the upstreams, one after another, and holds the requests that wait for them.
/// Requests for the same lookup share one flight.
struct Forwarder {
  typealias Effect = NameServer.Effect

  private var upstreams: Upstreams
  /// The servers of the stub domains, the longest domain first.
  private var stubs: [(domain: DomainName, upstreams: Upstreams)] = []
  private let seed: UInt64
  private var flights: [Lookup: Flight] = [:]
  private var waitingClients = Tally<IPAddress>()
  private var waitingOwners = Tally<String>()

  private struct Flight {
    var untried: ArraySlice<String>
    var requests: [NameRequest]
  }

  enum Limits {
    /// Each flight holds a socket.
    static let flights = 1000
    static let requests = 10_000
    static let requestsOfOneClient = 500
    /// A namespace can have this many even if others have reached the limits, up to twice those.
    static let reservedRequests = 100
    static let patience = Duration.seconds(1)
    /// With three upstreams the sum is the 5 s for which a C library waits.
    static let patienceWithLast = Duration.seconds(3)
  }

  init(seed: UInt64) {
    (upstreams, self.seed) = (Upstreams(seed: seed), seed)
  }

  var hasWaitingClients: Bool { waitingClients.total > 0 }

  mutating func use(_ addresses: [String]) {
    upstreams.replace(by: addresses)
  }

  mutating func use(_ addresses: [String], for domain: DomainName) {
    var servers = Upstreams(seed: seed &+ UInt64(stubs.count) &+ 1)
    servers.replace(by: addresses)
    stubs.append((domain, servers))
    stubs.sort { $0.domain.labels.count > $1.domain.labels.count }
  }

  /// Changes the servers that are responsible for a name. No other server is ever asked for it.
  private mutating func withUpstreams<Value>(
    for name: DomainName, _ body: (inout Upstreams) -> Value
  ) -> Value {
    guard let index = stubs.firstIndex(where: { name.stem(in: $0.domain) != nil }) else {
      return body(&upstreams)
    }
    return body(&stubs[index].upstreams)
  }

  func hasRoom(for request: NameRequest) -> Bool {
    let factor = waitingOwners.count(of: request.client.owner) < Limits.reservedRequests ? 2 : 1
    return waitingClients.count(of: request.client.endpoint.address) < Limits.requestsOfOneClient
      && waitingClients.total < Limits.requests * factor
      && (flights.count < Limits.flights * factor || flights[request.lookup] != nil)
  }

  /// Lets a request wait for its lookup. Returns false if there is no upstream server.
  mutating func forward(_ request: NameRequest, at now: Instant, into effects: inout [Effect])
    -> Bool
  {
    let lookup = request.lookup
    if flights[lookup] == nil {
      var untried = withUpstreams(for: lookup.question.name) { $0.order(at: now) }
      guard let attempt = Self.attempt(lookup, &untried) else { return false }
      flights[lookup] = Flight(untried: untried, requests: [])
      effects.append(.ask(attempt))
    }
    flights[lookup]?.requests.append(request)
    waitingClients.add(request.client.endpoint.address)
    waitingOwners.add(request.client.owner)
    return true
  }

  /// Takes the outcome of an attempt. If that ends its flight, returns the answer and its takers.
  mutating func finish(
    _ attempt: UpstreamAttempt, _ outcome: UpstreamAttempt.Outcome, at now: Instant,
    into effects: inout [Effect]
  ) -> (answer: Answer, requests: [NameRequest])? {
    guard var flight = flights.removeValue(forKey: attempt.lookup) else { return nil }
    var answer = Answer(.serverFailure)
    switch outcome {
    case .answered(let given): if given.isConclusive { answer = given }
    case .failed(let reason): probe(after: attempt, because: reason, at: now, into: &effects)
    }
    if !answer.isConclusive, let next = Self.attempt(attempt.lookup, &flight.untried) {
      flights[attempt.lookup] = flight
      effects.append(.ask(next))
      return nil
    }
    for request in flight.requests {
      waitingClients.remove(request.client.endpoint.address)
      waitingOwners.remove(request.client.owner)
    }
    return (answer, flight.requests)
  }

  /// Tells whether a question is a probe that has come back, and shuns its upstream if so.
  mutating func noticeLoop(_ question: Question, into effects: inout [Effect]) -> Bool {
    guard let upstream = upstreams.noteArrival(of: question) else { return false }
    let text =
      "forwarding loop: an upstream DNS server sends queries back to this server; set a "
      + "different upstream server with --forward"
    effects.append(.note(Note(isWarning: true, text: text, fields: [["upstream", upstream]])))
    return true
  }

  private mutating func probe(
    after attempt: UpstreamAttempt, because reason: String, at now: Instant,
    into effects: inout [Effect]
  ) {
    let (upstream, name) = (attempt.upstream, attempt.lookup.question.name)
    guard let question = withUpstreams(for: name, { $0.noteSilence(of: upstream, at: now) }) else {
      return
    }
    let fields = [["upstream", upstream], ["reason", reason]]
    effects.append(
      .note(Note(isWarning: true, text: "upstream DNS server is not responding", fields: fields)))
    let lookup = Lookup(question: question)
    effects.append(
      .ask(UpstreamAttempt(lookup: lookup, upstream: upstream, patience: Limits.patience)))
  }

  private static func attempt(
    _ lookup: Lookup, _ untried: inout ArraySlice<String>
  ) -> UpstreamAttempt? {
    guard let upstream = untried.popFirst() else { return nil }
    let patience = untried.isEmpty ? Limits.patienceWithLast : Limits.patience
    return UpstreamAttempt(lookup: lookup, upstream: upstream, patience: patience)
  }
}
