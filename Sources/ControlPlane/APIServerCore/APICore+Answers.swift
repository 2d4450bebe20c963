import Base
import HTTP

/// Every answer passes here on its way out, whichever part of the core has made it. So no request
/// keeps its seat or misses the audit log.
extension APICore {
  /// Returns the effect with the fields that flow control and the audit log add to an answer.
  mutating func witnessed(_ effect: consuming Effect) -> Effect {
    switch consume effect {
    case .respond(let id, var response):
      add(flows.finish(id), of: id, to: &response.fields)
      audit?.answered(id, response, at: now.wall)
      return .respond(id, response)
    case .head(let id, let status, var fields):
      add(flows.fields(of: id), of: id, to: &fields)
      audit?.began(id, APIResponse(status, fields), at: now.wall)
      return .head(id, status, fields)
    case .body(let id, let bytes, let isLast):
      audit?.sent(id, bytes)
      if isLast { ended(id) }
      return .body(id, bytes, isLast: isLast)
    case .abort(let id):
      ended(id)
      return .abort(id)
    case let other: return other
    }
  }

  mutating func ended(_ id: RequestID) {
    flows.finish(id)
    audit?.ended(id, at: now.wall)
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
    forget(id)
    var fields = fields
    add(flows.finish(id), of: id, to: &fields)
    emit(.handOver(id, fields))
  }

  mutating func relayed(_ id: RequestID, _ progress: RelayProgress) {
    switch progress {
    case .began(let status): audit?.began(id, APIResponse(status), at: now.wall)
    case .ended: audit?.ended(id, at: now.wall)
    }
  }

  /// The shell has turned a request away before it was whole.
  mutating func turnedAway(_ request: APIRequest, _ response: APIResponse) {
    let id = ownID()
    audit?.arrived(id, request, at: now.wall)
    audit?.answered(id, response, at: now.wall)
  }

  private func add(_ flow: HeaderFields?, of id: RequestID, to fields: inout HeaderFields) {
    if let auditID = audit?.auditID(of: id) { fields.append("audit-id", Bytes(auditID)) }
    for field in flow ?? HeaderFields() { fields.append(field) }
  }
}
