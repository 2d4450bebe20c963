import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// API Priority and Fairness: limits concurrent requests, and shares the capacity among flows
/// according to the cluster's FlowSchemas and PriorityLevelConfigurations.
///
///     admit --> seated --> (seat released) --> finished
///       |         ^
///       +-----> queued --> rejected
///
/// A seat represents a share of the server's own time. A request releases it permanently once it
/// waits for something else: a webhook, an agent, changes to watch, or a slow client.
struct FlowControl: Sendable {
  private let seatCount: Int
  private let waitMax: Duration
  /// The schemas in matching order. The last one matches everything.
  private var schemas: [FlowSchema] = []
  private var levels: [String: PriorityLevel] = [:]
  /// The round-robin order in which the levels get borrowed seats.
  private var levelNames: [String] = []
  private var tickets: [RequestID: RequestEntry] = [:]
  /// The times at which requests are rejected if they are still queued.
  private var deadlines = Deque<(id: RequestID, at: Instant)>()
  private var waitingCount = 0
  private var metrics = FlowMetrics()

  enum AdmissionResult: Sendable {
    case seated
    case queued
    case rejected
  }

  private struct RequestEntry: Sendable {
    let schema: FlowSchema
    let flow: UInt64
    var state = State.unseated
  }

  private enum State: Sendable {
    case queued(queue: Int, since: Instant)
    case seated
    case unseated
  }

  static let tooManyRequests = APIResponse(
    .tooManyRequests, ["content-type": "text/plain; charset=utf-8", "retry-after": "1"],
    body: "Too many requests, please try again later.\n")

  /// The levels share `seats`, and a request waits at most `waitMax` for a seat.
  init(seats: Int, waitMax: Duration) {
    seatCount = seats
    self.waitMax = waitMax
    configure(schemas: [], levels: [])
  }

  // MARK: - Cache changes

  private static let schemaKind = Kind.storedKind(plural: "flowschemas")
  private static let levelKind = Kind.storedKind(plural: "prioritylevelconfigurations")

  mutating func apply(_ changes: [ObjectChange], in view: ClusterView) {
    guard let schemaKind = Self.schemaKind, let levelKind = Self.levelKind else {
      preconditionFailure("the flow control kinds are stored kinds")
    }
    let isAffected = changes.contains { change in
      let kind = (change.new ?? change.old)?.objectKey?.kind
      return kind == schemaKind || kind == levelKind
    }
    guard isAffected else { return }
    configure(schemas: view.objects(schemaKind), levels: view.objects(levelKind))
  }

  private mutating func configure(
    schemas objects: ArraySlice<StoredObject>, levels levelObjects: ArraySlice<StoredObject>
  ) {
    var settings = Self.fallbackLevels
    var uids: [String: String] = [:]
    for level in levelObjects {
      settings[level.meta.name] = PriorityLevel.Settings(
        FlowcontrolV1.PriorityLevelConfiguration(level).spec)
      uids[level.meta.name] = level.meta.uid
    }
    schemas = objects.compactMap { object in
      let spec = FlowcontrolV1.FlowSchema(object).spec
      return uids[spec.priorityLevelConfiguration.name].map {
        FlowSchema(name: object.meta.name, spec: spec, uid: object.meta.uid, levelUID: $0)
      }
    }
    if !schemas.contains(where: { $0.name == "exempt" }) { schemas += Self.fallbackSchemas }
    schemas.sort { ($0.precedence, $0.name) < ($1.precedence, $1.name) }
    schemas.append(Self.catchAllSchema)
    // A deleted level keeps its seats until its requests have finished.
    levels = levels.filter { settings[$0] != nil || $1.usedSeats > 0 || $1.hasWaiting }
    let shares = max(1, settings.values.reduce(0) { $0 + $1.shares })
    for (name, settings) in settings {
      levels[name, default: PriorityLevel(settings)].settings = settings
      levels[name]?.nominalSeats = (seatCount * settings.shares + shares - 1) / shares
    }
    levelNames = levels.keys.sorted()
    metrics.retain(only: schemas)
  }

  /// Defaults for missing objects, so that deleting them cannot lock out administrators and probes.
  private static let fallbackLevels = [
    "exempt": PriorityLevel.Settings(.init { $0.type = "Exempt" }),
    "catch-all": PriorityLevel.Settings(
      .init {
        $0.limited = .init { ($0.nominalConcurrencyShares, $0.limitResponse.type) = (5, "Queue") }
      }),
  ]
  private static let fallbackSchemas = [
    fallbackSchema("exempt", group: "system:masters", paths: ["*"], precedence: 1),
    fallbackSchema("probes", group: "*", paths: ["/healthz", "/livez", "/readyz"], precedence: 2),
  ]
  private static let catchAllSchema = FlowSchema(
    name: "catch-all",
    spec: .init {
      $0.priorityLevelConfiguration.name = "catch-all"
      $0.distinguisherMethod = .init { $0.type = "ByUser" }
    })

  private static func fallbackSchema(
    _ name: String, group: String, paths: [String], precedence: Int64
  ) -> FlowSchema {
    let everything: JSONValue = [
      "verbs": ["*"], "apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"],
      "clusterScope": true,
    ]
    let rule: JSONValue = [
      "subjects": [["group": ["name": .string(group)]]],
      "nonResourceRules": [["verbs": ["*"], "nonResourceURLs": .strings(paths)]],
      "resourceRules": paths == ["*"] ? [everything] : [],
    ]
    let spec = FlowcontrolV1.FlowSchemaSpec {
      $0.priorityLevelConfiguration.name = "exempt"
      ($0.rules, $0.matchingPrecedence) = ([.init(value: rule)], precedence)
    }
    return FlowSchema(name: name, spec: spec)
  }

  // MARK: - Requests

  /// A queued request is later returned by `dispatchNextRequest` or `removeNextTimedOut`.
  mutating func admit(
    _ id: RequestID, of user: UserInfo, _ info: RequestInfo, now: Instant
  ) -> AdmissionResult {
    let schema = schemas.first { $0.matches(user, info) } ?? Self.catchAllSchema
    var ticket = RequestEntry(schema: schema, flow: schema.flowHash(of: user, info))
    defer { tickets[id] = ticket }
    if levels[schema.level]?.hasWaiting == false, hasFreeSeat(schema.level) {
      assignSeat(&ticket, after: .zero)
      return .seated
    }
    guard levels[schema.level]?.settings.queueCount != 0 else {
      metrics[schema].rejected[.concurrencyLimit, default: 0] += 1
      return .rejected
    }
    guard let queue = levels[schema.level]?.enqueue(id, of: ticket.flow) else {
      metrics[schema].rejected[.queueFull, default: 0] += 1
      return .rejected
    }
    ticket.state = .queued(queue: queue, since: now)
    metrics[schema].waiting += 1
    waitingCount += 1
    deadlines.append((id, now + waitMax))
    return .queued
  }

  /// Seats one queued request, if possible. A level's own seats are used before borrowed ones.
  mutating func dispatchNextRequest(now: Instant) -> RequestID? {
    guard waitingCount > 0 else { return nil }
    let waiting = levelNames.filter { levels[$0]?.hasWaiting == true }
    guard
      let name = waiting.first(where: { levels[$0]?.hasOwnSeat == true })
        ?? waiting.first(where: hasFreeSeat), let id = levels[name]?.dequeue(),
      var ticket = tickets[id], case .queued(_, let since) = ticket.state
    else { return nil }
    levelNames = levelNames.filter { $0 != name } + [name]
    metrics[ticket.schema].waiting -= 1
    waitingCount -= 1
    assignSeat(&ticket, after: now - since)
    tickets[id] = ticket
    return id
  }

  mutating func removeNextTimedOut(now: Instant) -> RequestID? {
    while let first = deadlines.first {
      guard case .queued? = tickets[first.id]?.state else {
        _ = deadlines.popFirst()
        continue
      }
      guard first.at <= now else { return nil }
      releaseSeat(first.id, as: .timeOut)
      return first.id
    }
    return nil
  }

  var nextDue: Instant? { deadlines.first?.at }

  /// Releases the request's seat, or removes it from its queue for `reason`.
  mutating func releaseSeat(_ id: RequestID, as reason: FlowMetrics.RejectionReason = .cancelled) {
    guard let ticket = tickets[id] else { return }
    tickets[id]?.state = .unseated
    releaseSeatOrDequeue(id, ticket, reason)
  }

  /// Ends a request. Returns the headers that name its flow schema and priority level.
  @discardableResult
  mutating func finishRequest(_ id: RequestID) -> HeaderFields? {
    guard let ticket = tickets.removeValue(forKey: id) else { return nil }
    releaseSeatOrDequeue(id, ticket, .cancelled)
    return ticket.schema.fields
  }

  func responseHeaders(of id: RequestID) -> HeaderFields? { tickets[id]?.schema.fields }

  func flowIdentity(of id: RequestID) -> FairWorkScheduler.FlowIdentity {
    let ticket = tickets[id] ?? RequestEntry(schema: Self.catchAllSchema, flow: 0)
    let settings = levels[ticket.schema.level]?.settings
    return FairWorkScheduler.FlowIdentity(
      level: ticket.schema.level,
      weight: settings?.isExempt == true
        ? FairWorkScheduler.exemptWeight : max(1, settings?.shares ?? 1), flow: ticket.flow)
  }

  var metricsText: String {
    metrics.render(seats: levels.map { ($0, $1.nominalSeats) }.sorted(by: <))
  }

  // MARK: - Seats

  private func hasFreeSeat(_ name: String) -> Bool {
    guard let level = levels[name] else { return false }
    return level.hasOwnSeat || level.mayBorrow && levels.values.reduce(0) { $0 + $1.spareSeats } > 0
  }

  private mutating func assignSeat(_ ticket: inout RequestEntry, after wait: Duration) {
    ticket.state = .seated
    levels[ticket.schema.level]?.usedSeats += 1
    metrics[ticket.schema].recordDispatched(after: wait)
  }

  private mutating func releaseSeatOrDequeue(
    _ id: RequestID, _ ticket: RequestEntry, _ reason: FlowMetrics.RejectionReason
  ) {
    switch ticket.state {
    case .unseated: break
    case .seated:
      levels[ticket.schema.level]?.usedSeats -= 1
      metrics[ticket.schema].executing -= 1
    case .queued(let queue, _):
      levels[ticket.schema.level]?.remove(id, from: queue)
      waitingCount -= 1
      metrics[ticket.schema].waiting -= 1
      metrics[ticket.schema].rejected[reason, default: 0] += 1
    }
  }
}
