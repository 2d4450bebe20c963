import Base
import JSON
import Objects

/// The reason why a condition of a Gateway API object is false.
struct GatewayProblem: Error {
  /// One of the reasons that Gateway API defines for the condition.
  let reason: String
  let message: String

  init(_ reason: String, _ message: String) {
    (self.reason, self.message) = (reason, message.truncated())
  }

  static func unsupported(_ feature: String) -> Self {
    Self("UnsupportedValue", "\(feature) is not supported")
  }

  static func notPermitted(_ key: ObjectKey) -> Self {
    Self(
      "RefNotPermitted",
      "no ReferenceGrant in the namespace \(key.namespace) allows the use of \(key.name)")
  }

  /// Throws for the first unknown field, because ignoring it might bypass an access restriction.
  static func validateFields(_ value: JSONValue?, _ path: String, hasOnly known: [String])
    throws(Self)
  {
    let other = value?.object?.members.first {
      !known.contains($0.name) && $0.value != [:] && $0.value != []
    }
    if let other { throw .unsupported("\(path).\(other.name)") }
  }
}

extension Condition {
  init(_ type: String, unless problem: GatewayProblem?) {
    self.init(
      type, problem == nil ? "True" : "False", problem?.reason ?? type, problem?.message ?? "")
  }
}

extension [Condition] {
  /// Returns the conditions as JSON. Unchanged ones keep their transition time from `previous`.
  func statusJSON(replacing previous: JSONValue?, of object: StoredObject, at now: WallTime)
    -> JSONValue
  {
    let old = (previous?["conditions"]?.array ?? []).compactMap(\.object).map { Condition($0) }
    return .array(
      map { condition in
        var new = condition
        new.observedGeneration = object.meta.generation
        new.lastTransitionTime =
          old[new.type].flatMap { $0.status == new.status ? $0.lastTransitionTime : nil } ?? now
        // The schema requires the field even if it is empty.
        new.json["message"] = .string(new.message)
        return .object(new.json)
      })
  }
}
