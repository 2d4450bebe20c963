import Base
import HTTP

/// Every outgoing response passes through this extension, so that each request releases its flow
/// control seat and is audited.
extension APICore {
  /// Returns the effect with the header fields that flow control and the audit log add to a
  /// response.
  mutating func finalizeResponse(_ effect: consuming Effect) -> Effect {
    switch consume effect {
    case .respond(let id, var response):
      response.fields.append(auditID: audit?.auditID(of: id), flow: flows.finishRequest(id))
      audit?.recordResponse(id, response, at: now.wall)
      return .respond(id, response)
    case .head(let id, let status, var fields):
      fields.append(auditID: audit?.auditID(of: id), flow: flows.responseHeaders(of: id))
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
    flows.finishRequest(id)
    audit?.recordEnd(id, at: now.wall)
  }

  /// Passes the request to `APIServer`, which relays the response from another server.
  ///
  /// A browser may receive that response on the dashboard's origin, anonymously or with a dashboard
  /// session. Such a response is sandboxed in its own origin, so that its scripts cannot read the
  /// session key.
  mutating func handOverToShell(_ id: RequestID) {
    let sandbox: HeaderFields = ["content-security-policy": "sandbox allow-scripts allow-forms"]
    let isConfined = exchanges[id].map { $0.requester == .anonymous || $0.request.hasPageKey }
    handOverToShell(id, adding: isConfined == true ? sandbox : HeaderFields())
  }

  /// Passes the request to `APIServer`, which adds `fields` to the response.
  mutating func handOverToShell(_ id: RequestID, adding fields: HeaderFields) {
    removeRequest(id)
    var fields = fields
    fields.append(auditID: audit?.auditID(of: id), flow: flows.finishRequest(id))
    emit(.handOver(id, fields))
  }

  mutating func auditProxyProgress(_ id: RequestID, _ progress: ProxyResponseProgress) {
    switch progress {
    case .started(let status): audit?.recordResponseStart(id, APIResponse(status), at: now.wall)
    case .ended: audit?.recordEnd(id, at: now.wall)
    }
  }

  /// Audits a request that `APIServer` rejected before it was fully received.
  mutating func auditRejected(_ request: APIRequest, _ response: APIResponse) {
    let id = nextInternalID()
    audit?.recordArrival(id, request, at: now.wall)
    audit?.recordResponse(id, response, at: now.wall)
  }
}

extension HeaderFields {
  fileprivate mutating func append(auditID: String?, flow: HeaderFields?) {
    if let auditID { append("audit-id", Bytes(auditID)) }
    for field in flow ?? HeaderFields() { append(field) }
  }
}
