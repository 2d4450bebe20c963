/// JSON merge patch (RFC 7396): objects are merged, null removes a member, and other values replace
/// the target.
public enum JSONMergePatch {
  /// Applies a patch (RFC 7396 section 2).
  public static func apply(_ patch: JSONValue, to target: JSONValue) -> JSONValue {
    guard case .object(let patch) = patch else { return patch }
    return .object(apply(patch, to: target.object ?? JSONObject()))
  }

  public static func apply(_ patch: JSONObject, to target: JSONObject) -> JSONObject {
    var result = target
    if patch.members.contains(where: { $0.value.isNull }) {
      result.removeAll { patch[$0.name]?.isNull == true }
    }
    for member in patch.members where !member.value.isNull {
      result[member.name] = apply(member.value, to: result[member.name] ?? .null)
    }
    return result
  }

  /// Returns the patch that transforms `old` into `new`; empty if they are equal. A merge patch
  /// cannot express null values, so a null in `new` counts as absent.
  public static func difference(from old: JSONObject, to new: JSONObject) -> JSONObject {
    var patch = JSONObject()
    for member in new.members where !member.value.isNull {
      let before = old[member.name]
      if case .object(let after) = member.value, case .object(let before) = before {
        let inner = difference(from: before, to: after)
        if !inner.isEmpty { patch[member.name] = .object(inner) }
      } else if before != member.value {
        patch[member.name] = member.value
      }
    }
    for member in old.members where new[member.name]?.isNull ?? true {
      patch[member.name] = .null
    }
    return patch
  }
}
