public import Base
import JSON

public typealias Condition = AnyKind.Condition

extension Condition {
  public init(_ type: String, _ status: String, _ reason: String, _ message: String) {
    self.init(JSONObject())
    (self.type, self.status, self.reason, self.message) = (type, status, reason, message)
  }

  /// Returns whether two conditions are equal, ignoring the empty fields that storing one adds.
  public func isEquivalent(to other: Condition?) -> Bool {
    func isSubset(_ json: JSONObject, of other: JSONObject) -> Bool {
      json.members.allSatisfy { $0.value.isNull || $0.value == "" || other[$0.name] == $0.value }
    }
    return other.map { isSubset(json, of: $0.json) && isSubset($0.json, of: json) } ?? false
  }
}

extension [Condition] {
  public subscript(type: String) -> Condition? { first { $0.type == type } }

  /// Whether the condition of this type has the status True.
  public func isTrue(_ type: String) -> Bool { self[type]?.status == "True" }

  public mutating func remove(_ type: String) { removeAll { $0.type == type } }

  /// Replaces or appends a condition. `lastTransitionTime` changes only when its status does.
  public mutating func set(_ condition: Condition, at now: WallTime) {
    var condition = condition
    condition.lastTransitionTime = transitionTime(of: condition) ?? now
    replace(condition)
  }

  /// Replaces the condition of the same type, unless it is equivalent, or appends this one.
  public mutating func replace(_ condition: Condition) {
    let type = condition.type
    if let index = firstIndex(where: { $0.type == type }) {
      if !condition.isEquivalent(to: self[index]) { self[index] = condition }
    } else {
      append(condition)
    }
  }

  /// Sets a Deployment's condition, which also has a `lastUpdateTime`. Nothing changes if the
  /// status and the reason are the same, unless `force` is set.
  public mutating func update(_ condition: Condition, force: Bool = false, at now: WallTime) {
    if !force, let current = self[condition.type], current.status == condition.status,
      current.reason == condition.reason
    {
      return
    }
    var condition = condition
    condition.lastUpdateTime = now
    condition.lastTransitionTime = transitionTime(of: condition) ?? now
    remove(condition.type)
    append(condition)
  }

  /// Returns the existing condition's `lastTransitionTime`, or nil if its status is different.
  private func transitionTime(of condition: Condition) -> WallTime? {
    self[condition.type].flatMap { $0.status == condition.status ? $0.lastTransitionTime : nil }
  }
}
