public import Base
public import JSON
public import Objects
public import ReconcilerKit

/// A PodDisruptionBudget with the status that its reconciler fills and evictions spend.
public struct DisruptionBudget: Sendable {
  public let stored: StoredObject
  public let spec: JSONValue
  /// Begins as the stored one; `update` writes it.
  public var status: JSONObject
  private let selector: LabelSelector

  private static let conditionType: JSONValue = "DisruptionAllowed"

  public init(_ stored: StoredObject) {
    self.stored = stored
    spec = stored.json["spec"] ?? [:]
    status = stored.json["status"]?.object ?? JSONObject()
    selector = (try? LabelSelector(json: spec["selector"])) ?? .nothing
  }

  /// Finds the budgets that select any of these pods, which are of one namespace.
  public static func covering(_ pods: [StoredObject], in view: ClusterView) -> [DisruptionBudget] {
    guard let namespace = pods.first?.objectKey?.namespace else { return [] }
    let budgets = Set(pods.map(\.meta.labels)).flatMap {
      view.objects(.podDisruptionBudget, in: namespace, selecting: $0)
    }
    return Set(budgets).sorted { $0.meta.name < $1.meta.name }.map(Self.init)
  }

  public static func isHealthy(_ pod: StoredObject) -> Bool {
    !pod.meta.isBeingDeleted && pod.pod?.isReady == true
  }

  public func pods(in view: ClusterView) -> [StoredObject] {
    view.objects(.pod, in: stored.meta.namespace, matching: selector)
  }

  public var update: Intent {
    var object = stored.json
    object["status"] = .object(status)
    return .updateStatus(from: stored, to: object)
  }

  /// The condition `DisruptionAllowed`.
  public var condition: JSONValue? {
    status["conditions"]?.array?.first { $0["type"] == Self.conditionType }
  }

  /// Sets how many pods may be evicted, and the condition that goes with it.
  public mutating func allow(_ count: Int64, at now: WallTime) {
    set(count, reason: count > 0 ? "SufficientPods" : "InsufficientPods", message: "", at: now)
  }

  /// Allows no eviction, because the pods cannot be counted.
  public mutating func fail(_ message: String, at now: WallTime) {
    set(0, reason: "SyncFailed", message: message, at: now)
  }

  private mutating func set(_ count: Int64, reason: String, message: String, at now: WallTime) {
    var new = JSONObject()
    new["type"] = Self.conditionType
    new["status"] = count > 0 ? "True" : "False"
    new["observedGeneration"] = status["observedGeneration"]
    let since =
      condition?["status"] == new["status"] ? condition?["lastTransitionTime"]?.string : nil
    new["lastTransitionTime"] = .string(since ?? now.rfc3339)
    new["reason"] = .string(reason)
    new["message"] = .string(message)
    var conditions = status["conditions"]?.array ?? []
    if let place = conditions.firstIndex(where: { $0["type"] == Self.conditionType }) {
      conditions[place] = .object(new)
    } else {
      conditions.append(.object(new))
    }
    status["disruptionsAllowed"] = .number(count)
    status["conditions"] = .array(conditions)
  }
}
