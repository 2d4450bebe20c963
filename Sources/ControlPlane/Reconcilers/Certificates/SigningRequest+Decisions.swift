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

  var isPending: Bool { certificate.isEmpty && self[.denied] == nil && self[.failed] == nil }
}
