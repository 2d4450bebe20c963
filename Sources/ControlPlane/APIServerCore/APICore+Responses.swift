import Base
import HTTP

/// Every answer passes here on its way out, whichever part of the core has made it. So no request
/// keeps its seat or misses the audit log.
extension APICore {
  /// Returns the effect with the fields that flow control and the audit log add to an answer.
  mutating func finalizeResponse(_ effect: consuming Effect) -> Effect {
    switch consume effect {
    case .respond(let id, var response):
      add(flows.finish(id), of: id, to: &response.fields)
      audit?.recordResponse(id, response, at: now.wall)
      return .respond(id, response)
    case .head(let id, let status, var fields):
      add(flows.fields(of: id), of: id, to: &fields)
      audit?.recordResponseStart(id, APIResponse(status, fields), at: now.wall)
      return .head(id, status, fields)
    case .body(let id, let bytes, let isLast):
      audit?.recordBody(id, bytes)
      if isLast { finishRequest(id) }
      return .body(id, bytes, isLast: isLast)
    case .abort(let id):
      finishRequest(id)
      return .abort(id)
    case let other: return other
    }
  }

  mutating func finishRequest(_ id: RequestID) {
    flows.finish(id)
    audit?.recordEnd(id, at: now.wall)
  }

  /// The shell is about to answer the request from another server.
  ///
  /// A browser may get that answer on the page's origin, anonymously or by the page's session. It
  /// is then given an origin of its own, where its scripts cannot read the session's key.
  mutating func handOver(_ id: RequestID) {
    let sandbox: HeaderFields = ["content-security-policy": "sandbox allow-scripts allow-forms"]
    let isConfined = exchanges[id].map { $0.requester == .anonymous || $0.request.hasPageKey }
    handOver(id, adding: isConfined == true ? sandbox : HeaderFields())
  }

  /// The shell is about to answer the request, and is to add these fields to its answer.
  mutating func handOver(_ id: RequestID, adding fields: HeaderFields) {
    removeRequest(id)
    var fields = fields
    add(flows.finish(id), of: id, to: &fields)
    emit(.handOver(id, fields))
  }

  mutating func auditRelayProgress(_ id: RequestID, _ progress: RelayProgress) {
    switch progress {
    case .started(let status): audit?.recordResponseStart(id, APIResponse(status), at: now.wall)
    case .ended: audit?.recordEnd(id, at: now.wall)
    }
  }

  /// The shell has turned a request away before it was whole.
  mutating func auditRejected(_ request: APIRequest, _ response: APIResponse) {
    let id = nextInternalID()
    audit?.recordArrival(id, request, at: now.wall)
    audit?.recordResponse(id, response, at: now.wall)
  }

  private func add(_ flow: HeaderFields?, of id: RequestID, to fields: inout HeaderFields) {
    if let auditID = audit?.auditID(of: id) { fields.append("audit-id", Bytes(auditID)) }
    for field in flow ?? HeaderFields() { fields.append(field) }
  }
}
