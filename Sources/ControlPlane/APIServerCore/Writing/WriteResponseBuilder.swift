import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// Builds the response of a write. The format is chosen first, so that nothing is written for a
/// client that accepts no response format.
struct WriteResponseBuilder: Sendable {
  let representation: ResponseFormat
  let target: WriteTarget
  let objectPart: ObjectPart
  let status: StatusCode
  let now: WallTime

  func response(_ object: StoredObject) -> APIResponse {
    guard objectPart != .scale, let state = ObjectAtRevision(object) else {
      return documentResponse(object.json, revision: object.modRevision)
    }
    return representation.response(status, state, as: target.served, now: now)
  }

  /// Returns the response for an object that a Txn writes. `revision` is 0 if it was not stored.
  func response(_ written: ObjectTransaction.WrittenObject, revision: Int64) -> APIResponse {
    guard objectPart != .scale, revision > 0 else {
      return documentResponse(written.json, revision: revision)
    }
    return representation.response(
      status, ObjectAtRevision(written.key, written.value, revision: revision), as: target.served,
      now: now)
  }

  private func documentResponse(_ json: JSONObject, revision: Int64) -> APIResponse {
    var shown = objectPart.servedRepresentation(json, target)
    shown.metadata.resourceVersion = revision > 0 ? String(revision) : ""
    return representation.response(status, document: shown)
  }
}
