import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

extension WriteRequest {
  mutating func handleDelete(_ exchange: inout RequestState) throws(APIStatus) -> HandlerAction {
    let request = try DeleteRequest(exchange)
    exchange.warnings = request.warnings(for: target.kind)
    let current = try requireExistingObject()
    try checkPreconditions(request, current)
    let transaction = try makeTransaction(
      [.delete(current, request.options(for: current))], manager: nil)
    guard case .delete? = transaction.writes.first, !Self.respondsWithObject(target.kind) else {
      return try commitAndRespond(exchange, transaction, isDryRun: request.isDryRun)
    }
    let deletedResponse = deletedResponse(current)
    if request.isDryRun { return exchange.isFresh ? .respond(deletedResponse) : .refresh }
    return .commit(PendingCommit(transaction, then: .respond { _ in deletedResponse }))
  }

  func checkPreconditions(_ request: DeleteRequest, _ current: StoredObject) throws(APIStatus) {
    if let uid = request.uid, uid != current.meta.uid {
      throw conflictError(
        "the UID in the precondition (\(uid)) does not match the UID in record "
          + "(\(current.meta.uid)). The object might have been deleted and then recreated")
    }
    if let version = request.resourceVersion, version != String(current.modRevision) {
      throw conflictError(
        "the ResourceVersion in the precondition (\(version)) does not match the ResourceVersion "
          + "in record (\(current.modRevision)). The object might have been modified")
    }
  }

  /// Returns a 409 whose message names the kind instead of the resource, as Kubernetes does for a
  /// failed delete precondition.
  private func conflictError(_ reason: String) -> APIStatus {
    let kind = target.kind
    let name = kind.group.isEmpty ? kind.name : "\(kind.name).\(kind.group)"
    return APIStatus(
      409, "Conflict",
      "Operation cannot be fulfilled on \(name) \"\(target.name)\": \(reason)",
      APIStatus.Details(name: target.name, group: kind.group, kind: kind.name))
  }

  private static func respondsWithObject(_ kind: Kind) -> Bool {
    [
      "csidrivers", "csinodes", "persistentvolumeclaims", "persistentvolumes", "pods",
      "podtemplates", "resourcequotas", "serviceaccounts", "services", "storageclasses",
      "volumeattachments", "volumeattributesclasses", "deviceclasses", "resourceclaims",
      "resourceclaimtemplates", "resourceslices",
    ].contains(kind.directory)
  }

  private func deletedResponse(_ object: StoredObject) -> APIResponse {
    var details = APIStatus.Details(
      name: target.name, group: target.served.group, kind: target.served.plural)
    details.uid = object.meta.uid
    let status = JSONObject([
      .init(name: "kind", value: "Status"), .init(name: "apiVersion", value: "v1"),
      .init(name: "metadata", value: [:]), .init(name: "status", value: "Success"),
      .init(name: "details", value: details.json),
    ])
    return representation.response(.ok, document: status)
  }
}
