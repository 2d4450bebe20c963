import JSON
import ObjectRules
import Objects
import ReconcilerKit

extension SigningRequest.Decision {
  /// Returns the request with this decision as its last condition. The registry adds the times.
  func added(to stored: StoredObject, reason: String, message: String) -> JSONObject {
    var updated = AnyKind.Object(stored)
    updated.status.conditions.append(Condition(rawValue, "True", reason, message))
    return updated.json
  }
}

extension SigningRequest {
  /// Gives the key of a CertificateSigningRequest, and none for any other object.
  static func keys(of object: StoredObject?) -> [WorkKey] {
    guard let key = object?.objectKey, key.kind == .certificateSigningRequest else { return [] }
    return [.object(key)]
  }

  /// Finds the request that a key names, unless it is being deleted.
  static func stored(at key: WorkKey, in view: ClusterView) -> StoredObject? {
    guard case .key(.object(let key)) = key, key.kind == .certificateSigningRequest,
      let stored = view[key], !stored.meta.isBeingDeleted
    else { return nil }
    return stored
  }

  /// It has no certificate, and may still get one.
  var isPending: Bool { certificate.isEmpty && self[.denied] == nil && self[.failed] == nil }
}
