import JSON
import ObjectRules
import Objects
import ReconcilerKit

extension SigningRequest.Decision {
  /// Returns the request with this decision appended as a condition. The registry sets the
  /// timestamps.
  func addingCondition(to stored: StoredObject, reason: String, message: String) -> JSONObject {
    var updated = AnyKind.Object(stored)
    updated.status.conditions.append(Condition(rawValue, "True", reason, message))
    return updated.json
  }
}

extension SigningRequest {
  static func workKeys(of object: StoredObject?) -> [WorkKey] {
    guard let key = object?.objectKey, key.kind == .certificateSigningRequest else { return [] }
    return [.object(key)]
  }

  /// Returns the request for a key, unless it is being deleted.
  static func storedRequest(at key: WorkKey, in view: ClusterView) -> StoredObject? {
    guard case .key(.object(let key)) = key, key.kind == .certificateSigningRequest,
      let stored = view[key], !stored.meta.isBeingDeleted
    else { return nil }
    return stored
  }

  var isPending: Bool { certificate.isEmpty && self[.denied] == nil && self[.failed] == nil }
}
