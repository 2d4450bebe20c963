import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// Runs API servers against one store and one simulated clock, without sockets.
///
///     let harness = APIHarness()
///     let created = harness.send("POST", "/api/v1/namespaces", body: ["kind": "Namespace", ...])
///     let watch = harness.begin("GET", "/api/v1/pods?watch=true")
///     harness.frames(of: watch)
final class APIHarness {
  let store = InMemoryStore()
  private(set) var servers: [APIHarnessServer] = []
  private(set) var now = Instant(nanoseconds: 1_000_000_000)
  /// The initial time, 2024-01-02T03:04:05Z.
  static let epoch: Int64 = 1_704_164_645_000
  /// The claims of the signed service account tokens, by token.
  var tokens: [String: Bytes] = [:]
  /// The usage that each node's agent reports, and the nodes that were queried last.
  var usage: [String: NodeUsage] = [:]
  var queriedAgents: [String] = []
  /// Simulates the external servers that the API server calls.
  var externalServer: (OutboundCall) -> OutboundCall.Outcome = { _ in .failed("connection refused")
  }
  /// Simulates the verification of an OIDC token with JWKs, and the server's files.
  var check: (_ token: String, _ keys: [Bytes]) -> Bytes? = { _, _ in nil }
  var files: [String: Bytes] = [:]
  private var started: UInt64 = 0

  /// Starts the first server and waits until its view is populated.
  init(settings: APISettings = APISettings()) {
    _ = startServer(settings: settings)
  }

  var moment: ClockReading {
    ClockReading(
      instant: now, wall: WallTime(milliseconds: Self.epoch + now.nanoseconds / 1_000_000 - 1000))
  }

  /// The first running server.
  var server: APIHarnessServer {
    guard let server = servers.first(where: \.isAlive) else {
      preconditionFailure("no server is alive")
    }
    return server
  }

  @discardableResult
  func startServer(
    settings: APISettings = APISettings(), isHeld: Bool = false, holdsDeliveries: Bool = false,
    _ change: (inout APICore.Configuration) -> Void = { _ in }
  ) -> APIHarnessServer {
    started += 1
    var configuration = APICore.Configuration(entropy: started, settings: settings)
    change(&configuration)
    let server = APIHarnessServer(self, stream: started, configuration)
    server.holds = { _ in isHeld }
    server.holdsDeliveries = holdsDeliveries
    servers.append(server)
    runUntilIdle()
    return server
  }

  // MARK: - Requests

  /// Sends a request to the first server and returns its complete response. The test fails if there
  /// is none.
  @discardableResult
  func send(
    _ method: String, _ target: String, user: ClientCertificate? = .administrator,
    fields: HeaderFields = HeaderFields(), body: JSONValue? = nil
  ) -> APIResponse {
    server.send(method, target, user: user, fields: fields, body: body)
  }

  /// Starts a request on the first server. The response may arrive later, or be a watch.
  func begin(
    _ method: String, _ target: String, user: ClientCertificate? = .administrator,
    fields: HeaderFields = HeaderFields(), body: JSONValue? = nil
  ) -> RequestID {
    server.begin(method, target, user: user, fields: fields, body: body)
  }

  /// Returns the frames that a watch on the first server has sent, oldest first.
  func frames(of id: RequestID) -> [JSONValue] { server.frames(of: id) }

  // MARK: - Time

  /// Runs until nothing is left to do at the current time.
  func runUntilIdle() {
    var rounds = 0
    while true {
      for (stream, id, delivery) in store.deliveries(progressing: { stream in
        servers.first { $0.stream == stream }?.watches ?? []
      }) {
        servers.first { $0.stream == stream }?.deliver(id, delivery)
      }
      var isBusy = false
      for server in servers where server.runStep() { isBusy = true }
      guard isBusy else { return }
      rounds += 1
      precondition(rounds < 100_000, "the servers never rest")
    }
  }

  /// Advances the clock, stopping at each timer.
  func advance(_ duration: Duration) {
    let end = now + duration
    runUntilIdle()
    while now < end {
      let due = servers.filter(\.isAlive).compactMap(\.wakeAt).filter { $0 > now }.min() ?? end
      let next = min(due, end)
      store.advance(next - now)
      now = next
      runUntilIdle()
    }
  }
}

/// One simulated API server. It performs the core's effects unless the test holds them.
final class APIHarnessServer {
  unowned let harness: APIHarness
  let stream: UInt64
  private(set) var core: APICore
  private(set) var isAlive = true
  private(set) var wakeAt: Instant?
  private(set) var watches: [StoreWatchID] = []
  private(set) var notes: [LogMessage] = []
  private(set) var auditEvents: [AuditEvent] = []
  private(set) var hasStopped = false
  /// The responses and response parts, by request.
  private(set) var responses: [RequestID: APIResponse] = [:]
  private(set) var heads: [RequestID: APIResponse] = [:]
  private(set) var bodies: [RequestID: [Bytes]] = [:]
  private(set) var ended: Set<RequestID> = []
  /// The responses that were aborted.
  private(set) var aborted: Set<RequestID> = []
  private(set) var forwarded: [RequestID: NodeAgentRequest] = [:]
  private(set) var delegated: [RequestID: ExtensionServerRequest] = [:]
  private(set) var pageRequests: [RequestID: DashboardRequest] = [:]
  private(set) var addedFields: [RequestID: HeaderFields] = [:]
  private(set) var proxied: [RequestID: ProxyRequest] = [:]
  /// The store calls that the server has made.
  private(set) var calls: [StoreCall] = []
  /// While it is true, watch deliveries are held back.
  var holdsDeliveries = false {
    didSet {
      guard !holdsDeliveries else { return }
      inbox += heldDeliveries
      heldDeliveries = []
    }
  }
  /// Selects the calls to hold back. `release` sends them.
  var holds: (StoreCall) -> Bool = { _ in false }
  /// Runs before each store call, so that a test can write first.
  var beforeCall: (StoreCall) -> Void = { _ in }
  private var heldDeliveries: [APICore.Event] = []
  private var heldCalls: [(StoreCallID, StoreCall)] = []
  private var inbox: [APICore.Event] = [.start]
  private var nextRequest: UInt64 = 0

  init(_ harness: APIHarness, stream: UInt64, _ configuration: APICore.Configuration) {
    self.harness = harness
    self.stream = stream
    core = APICore(configuration)
  }

  // MARK: - Requests

  @discardableResult
  func send(
    _ method: String, _ target: String, user: ClientCertificate? = .administrator,
    fields: HeaderFields = HeaderFields(), body: JSONValue? = nil,
    source: SourceLocation = #_sourceLocation
  ) -> APIResponse {
    let id = begin(method, target, user: user, fields: fields, body: body)
    guard let response = responses[id] ?? completeResponse(id) else {
      Issue.record("\(method) \(target) has no answer", sourceLocation: source)
      return APIResponse(StatusCode(rawValue: 599))
    }
    return response
  }

  /// Starts a request. The content type of a body is JSON unless `fields` sets it.
  func begin(
    _ method: String, _ target: String, user: ClientCertificate? = .administrator,
    fields: HeaderFields = HeaderFields(), body: JSONValue? = nil
  ) -> RequestID {
    var fields = fields
    if body != nil, fields["content-type"] == nil {
      fields.append("content-type", "application/json")
    }
    var request = APIRequest(
      method: method, target: target, fields: fields, body: Bytes(body?.text() ?? ""))
    request.certificate = user
    return begin(request)
  }

  func begin(_ request: APIRequest) -> RequestID {
    nextRequest += 1
    let id = RequestID(nextRequest)
    inbox.append(.request(id, request))
    harness.runUntilIdle()
    return id
  }

  /// Starts a request whose client stops reading after the first bytes of the response.
  func beginUnread(_ request: APIRequest) -> RequestID {
    nextRequest += 1
    let id = RequestID(nextRequest)
    inbox += [.request(id, request), .congested(id)]
    harness.runUntilIdle()
    return id
  }

  /// Returns a finished streamed response as one response.
  func completeResponse(_ id: RequestID) -> APIResponse? {
    guard ended.contains(id), var response = heads[id] else { return nil }
    response.body = joined(id)
    return response
  }

  func joined(_ id: RequestID) -> Bytes {
    Bytes((bodies[id] ?? []).flatMap(\.array))
  }

  /// The frames of a JSON watch, oldest first.
  func frames(of id: RequestID) -> [JSONValue] {
    joined(id).text.split(separator: "\n").compactMap { line in
      do throws(JSONError) { return try JSONValue(parsing: Bytes(String(line))) } catch {
        Issue.record("a frame is no JSON: \(line)")
        return nil
      }
    }
  }

  /// Discards the frames that a watch has sent so far.
  func clear(_ id: RequestID) { bodies[id] = nil }

  func inject(_ event: APICore.Event) {
    inbox.append(event)
    harness.runUntilIdle()
  }

  // MARK: - Faults

  /// Simulates SIGKILL: the server's store watches end and its client connections break.
  func kill() {
    isAlive = false
    harness.store.close(stream: stream)
  }

  /// Simulates a watch that resumes after a compaction: the held deliveries are lost.
  func loseHeldDeliveries(oldest: Int64) {
    heldDeliveries = []
    holdsDeliveries = false
    guard let watch = watches.last else { return }
    harness.store.cancelWatch(watch, stream: stream)
    inbox.append(.store(.delivered(watch, .compacted(oldest: oldest))))
    harness.runUntilIdle()
  }

  /// Sends the held calls.
  func release() {
    let released = heldCalls
    heldCalls = []
    for (id, call) in released { execute(id, call) }
    harness.runUntilIdle()
  }

  enum Order { case before, after }

  /// Delivers the responses to the held calls and the held deliveries in one step.
  func completeHeldCalls(andDeliver order: Order) {
    if order == .before { holdsDeliveries = false }
    let completed = heldCalls
    heldCalls = []
    for (id, call) in completed { execute(id, call) }
    if order == .after { holdsDeliveries = false }
    harness.runUntilIdle()
  }

  /// Ends the held calls with an unknown outcome.
  func loseHeldCalls() {
    for (id, _) in heldCalls { inbox.append(.store(.completed(id, .unknown))) }
    heldCalls = []
    harness.runUntilIdle()
  }

  // MARK: - Running

  func deliver(_ id: StoreWatchID, _ delivery: StoreWatchDelivery) {
    guard isAlive, watches.contains(id) else { return }
    if case .compacted = delivery { watches.removeAll { $0 == id } }
    let event = APICore.Event.store(.delivered(id, delivery))
    if holdsDeliveries { heldDeliveries.append(event) } else { inbox.append(event) }
  }

  /// Runs one step with all pending events. Returns false if there were none.
  func runStep() -> Bool {
    guard isAlive else { return false }
    if let due = wakeAt, due <= harness.now {
      wakeAt = nil
      inbox.append(.tick)
    }
    guard !inbox.isEmpty else { return false }
    var effects: [APICore.Effect] = []
    let events = inbox
    inbox = []
    core.step(events, at: harness.moment, into: &effects)
    for effect in effects { perform(effect) }
    return true
  }

  private func perform(_ effect: APICore.Effect) {
    switch effect {
    case .store(.call(let id, let call)):
      calls.append(call)
      if holds(call) { heldCalls.append((id, call)) } else { execute(id, call) }
    case .store(.watch(let id, let request)):
      watches.append(id)
      harness.store.watch(id, request, stream: stream)
    case .store(.cancelWatch(let id)):
      watches.removeAll { $0 == id }
      harness.store.cancelWatch(id, stream: stream)
    case .store(.requestProgress): harness.store.requestProgress(stream: stream)
    case .respond(let id, let response):
      precondition(responses.updateValue(response, forKey: id) == nil, "answered twice")
    case .head(let id, let status, let fields):
      let head = APIResponse(status, fields)
      precondition(heads.updateValue(head, forKey: id) == nil, "two heads")
    case .body(let id, let bytes, let isLast):
      precondition(heads[id] != nil && !ended.contains(id), "a body without a head, or after it")
      bodies[id, default: []].append(bytes)
      if isLast { ended.insert(id) }
    case .abort(let id):
      precondition(heads[id] != nil && !ended.contains(id), "no answer is under way")
      ended.insert(id)
      aborted.insert(id)
    case .callShell(let id, let request):
      inbox.append(.shellResponded(id, handleShellRequest(request)))
    case .forward(let id, let request): forwarded[id] = request
    case .proxy(let id, let request): proxied[id] = request
    case .delegate(let id, let call): delegated[id] = call
    case .page(let id, let request): pageRequests[id] = request
    case .history: Issue.record("the harness has no history")
    case .decodeObjects(let page): inbox.append(.objectsDecoded(page.decodeObjects()))
    case .wake(let at): wakeAt = min(wakeAt ?? at, at)
    case .log(let note): notes.append(note)
    case .audit(let events): auditEvents += events
    case .handOver(let id, let fields): addedFields[id] = fields
    case .stopped: hasStopped = true
    }
  }

  private func execute(_ id: StoreCallID, _ call: StoreCall) {
    beforeCall(call)
    inbox.append(.store(.completed(id, harness.store.execute(call))))
  }

  /// Simulates the shell. Tokens are numbered instead of signed, and are verified by lookup.
  private func handleShellRequest(_ request: ShellRequest) -> ShellResponse {
    switch request {
    case .verify(let token): return .verified(claims: harness.tokens[token])
    case .sign(let claims):
      let token = "header.claims.\(harness.tokens.count)"
      harness.tokens[token] = claims
      return .signed(token: token)
    case .check(let token, let keys): return .verified(claims: harness.check(token, keys))
    case .read(let file):
      return harness.files[file].map { .called([.responded(APIResponse(.ok, body: $0))]) }
        ?? .failed("no such file")
    case .metrics: return .metrics("requests 1\n")
    case .call(let calls): return .called(calls.map(harness.externalServer))
    case .callExtensions(let calls): return .called(calls.map { harness.externalServer($0.call) })
    case .callAgents(let calls): return .called(calls.map { _ in .failed("no agent runs") })
    case .usage(let agents):
      harness.queriedAgents = agents.map(\.node)
      return .usage(harness.usage.filter { harness.queriedAgents.contains($0.key) })
    }
  }
}

extension ClientCertificate {
  /// A user with all permissions.
  static let administrator = ClientCertificate(
    commonName: "admin", organizations: ["system:masters"])
}

extension APIResponse {
  /// The body as JSON. If it is invalid, the test fails and this is an empty object.
  var json: JSONValue {
    do throws(JSONError) { return try JSONValue(parsing: body) } catch {
      Issue.record("the body is no JSON: \(body)")
      return .object(JSONObject())
    }
  }

  var code: Int { Int(status.rawValue) }
}
