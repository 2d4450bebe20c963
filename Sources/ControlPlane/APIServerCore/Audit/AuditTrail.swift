import Base
import HTTP
import ReconcilerKit

/// Tracks each request from arrival to completion, and creates the audit events that the policy
/// requires.
///
///     arrived --> user known --> response started --> ended
///              RequestReceived   ResponseStarted      ResponseComplete
///
/// Only long-running requests, such as watches, have the ResponseStarted stage. As in Kubernetes, a
/// request that gets a 401 has only that stage.
struct AuditTrail: Sendable {
  /// A larger response is omitted from its event, which is marked as truncated.
  static let responseBytesMax = 8 << 20
  private static let givenIDBytesMax = 64
  private static let decision = "authorization.k8s.io/decision"
  private static let reason = "authorization.k8s.io/reason"
  private static let truncated = "audit.k8s.io/truncated"

  private let policy: AuditPolicy
  private var random: PRNG
  private var records: [RequestID: RequestRecord] = [:]
  /// The new events. `APICore` removes them at the end of each call of `step`.
  var events: [AuditEvent] = []

  private struct RequestRecord: Sendable {
    var event: AuditEvent
    var isPolicyEvaluated = false
    /// The chunks of a streamed response so far, if the event includes the response.
    var parts: ByteBuffer?
  }

  init(_ policy: AuditPolicy, entropy: UInt64) {
    self.policy = policy
    random = PRNG(seed: entropy)
  }

  func auditID(of id: RequestID) -> String? { records[id]?.event.auditID }

  /// A client may supply the audit ID, so that it is the same in the logs of all servers.
  mutating func recordArrival(_ id: RequestID, _ request: APIRequest, at time: WallTime) {
    let given = request.fields["audit-id"]?.prefix(Self.givenIDBytesMax).text ?? ""
    let auditID = given.isEmpty ? ObjectNameGenerator.generateUID(&random) : given
    records[id] = RequestRecord(event: AuditEvent(auditID: auditID, request, at: time))
  }

  /// Records the user, annotations and authorization decision of a request so far.
  mutating func recordAuthorization(_ exchange: RequestState, _ access: RBACIndex) {
    guard let requester = exchange.requester, var record = records[exchange.id] else { return }
    if !record.isPolicyEvaluated { evaluatePolicy(&record, as: requester) }
    if record.event.settings.level != .nothing {
      record.event.annotations.merge(exchange.auditAnnotations) { _, new in new }
      if exchange.request.fields["impersonate-user"]?.isEmpty == false {
        record.event.impersonated = exchange.user
      }
      if exchange.isAuthorized, let user = exchange.user,
        record.event.annotations.updateValue("allow", forKey: Self.decision) == nil
      {
        let attributes = exchange.request.auditedAttributes
        record.event.annotations[Self.reason] = access.allowReason(user, may: attributes) ?? ""
      }
    }
    records[exchange.id] = record
  }

  private mutating func evaluatePolicy(
    _ record: inout RequestRecord, as user: UserInfo, isUnauthorized: Bool = false
  ) {
    record.isPolicyEvaluated = true
    record.event.user = user
    record.event.settings = policy.settings(for: user, record.event.request.auditedAttributes)
    let level = record.event.settings.level
    if level == .nothing || level == .metadata && record.event.request.info?.verb != .create {
      record.event.request.body = Bytes()
    }
    if !isUnauthorized { log(record.event, .requestReceived, at: record.event.received) }
  }

  // MARK: - Responses

  /// Records a complete response, which ends the request.
  mutating func recordResponse(_ id: RequestID, _ response: APIResponse, at time: WallTime) {
    guard var record = records.removeValue(forKey: id) else { return }
    let isUnauthorized = !record.isPolicyEvaluated && response.status == .unauthorized
    if !record.isPolicyEvaluated {
      evaluatePolicyWithoutUser(&record, isUnauthorized: isUnauthorized)
    }
    record.event.response = response
    if response.status.rawValue < 400, !Self.includesResponse(record.event) {
      record.event.response?.body = Bytes()
    } else if response.body.count > Self.responseBytesMax {
      record.event.response?.body = Bytes()
      record.event.annotations[Self.truncated] = "true"
    }
    if response.status == .forbidden, record.event.annotations[Self.decision] == nil {
      record.event.annotations[Self.decision] = "forbid"
      record.event.annotations[Self.reason] = ""
    }
    if isUnauthorized || Self.isLongRunning(record.event) {
      log(record.event, .responseStarted, at: time)
    }
    if !isUnauthorized { log(record.event, .responseComplete, at: time) }
  }

  mutating func recordResponseStart(_ id: RequestID, _ head: APIResponse, at time: WallTime) {
    guard var record = records[id] else { return }
    record.event.response = head
    if Self.includesResponse(record.event) { record.parts = ByteBuffer() }
    if Self.isLongRunning(record.event) { log(record.event, .responseStarted, at: time) }
    records[id] = record
  }

  mutating func recordBody(_ id: RequestID, _ bytes: Bytes) {
    guard let count = records[id]?.parts?.count else { return }
    guard count + bytes.count > Self.responseBytesMax else {
      records[id]?.parts?.write(bytes)
      return
    }
    records[id]?.parts = nil
    records[id]?.event.annotations[Self.truncated] = "true"
  }

  /// Records that the last chunk was sent or that the client disconnected.
  mutating func recordEnd(_ id: RequestID, at time: WallTime) {
    guard var record = records.removeValue(forKey: id) else { return }
    if !record.isPolicyEvaluated { evaluatePolicyWithoutUser(&record, isUnauthorized: false) }
    if let parts = record.parts { record.event.response?.body = parts.bytes }
    log(record.event, .responseComplete, at: time)
  }

  mutating func endAllRecords(at time: WallTime) {
    for id in records.keys.sorted() { recordEnd(id, at: time) }
  }

  /// Evaluates the policy for a request that ended before authentication finished. The user is
  /// taken from the client certificate, if any, which is already verified.
  private mutating func evaluatePolicyWithoutUser(
    _ record: inout RequestRecord, isUnauthorized: Bool
  ) {
    let user = record.event.request.certificate.map { UserInfo($0) } ?? UserInfo(name: "")
    evaluatePolicy(&record, as: user, isUnauthorized: isUnauthorized)
  }

  private mutating func log(_ event: AuditEvent, _ stage: AuditPolicy.Stage, at time: WallTime) {
    guard event.settings.level != .nothing, !event.settings.omittedStages.contains(stage) else {
      return
    }
    var event = event
    event.stage = stage
    event.time = time
    if stage == .requestReceived { event.request.body = Bytes() }
    events.append(event)
  }

  private static func isLongRunning(_ event: AuditEvent) -> Bool {
    event.request.info?.isLongRunning == true
  }

  private static func includesResponse(_ event: AuditEvent) -> Bool {
    event.settings.level == .requestResponse && event.request.info?.resource != nil
      && !isLongRunning(event)
  }
}
