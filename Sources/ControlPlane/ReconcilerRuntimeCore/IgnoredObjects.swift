import Base
import Objects
import ReconcilerKit

/// The API objects on which a component does not act, for `keelson status`.
struct IgnoredObjects: Sendable {
  private struct Source: Hashable {
    let object: ObjectKey
    /// The index of the reconciler that has reported the object, or nil if it is unreadable.
    let reconciler: Int?
  }

  private var reasons: [Source: String] = [:]
  private(set) var hasChanged = false

  /// A process reports at most ten problems, and the last one counts the rest.
  private static let listedMax = 9

  var isEmpty: Bool { reasons.isEmpty }

  /// Sets or clears the reason, and returns whether that has changed it.
  @discardableResult
  mutating func record(_ reason: String?, of object: ObjectKey, by reconciler: Int?) -> Bool {
    let source = Source(object: object, reconciler: reconciler)
    guard reasons[source] != reason else { return false }
    (reasons[source], hasChanged) = (reason, true)
    return true
  }

  /// Removes the objects for which the reconciler, or the decoder for nil, is no longer current.
  mutating func removeAll(where isOutdated: (ObjectKey, _ reconciler: Int?) -> Bool) {
    for source in reasons.keys where isOutdated(source.object, source.reconciler) {
      record(nil, of: source.object, by: source.reconciler)
    }
  }

  /// Returns the problems if they have changed since the last call.
  mutating func takeChangedProblems() -> [OperationalProblem]? {
    guard exchange(&hasChanged, with: false) else { return nil }
    let all = reasons.map { (key: StoreKey.object($0.key.object).bytes, $0.key.object, $0.value) }
    let listed = all.sorted { $0.key < $1.key }.prefix(Self.listedMax).map { key, object, reason in
      OperationalProblem(
        .other,
        subject: OperationalProblem.objectSubject(
          object.kind.name.lowercased(), namespace: object.namespace, name: object.name),
        "the store key \(key.text) is ignored: \(reason)",
        fix: "write a valid value, or delete the key; see 'keelson help sidecars'")
    }
    guard all.count > listed.count else { return listed }
    let rest = "\(all.count - listed.count) more store keys are ignored"
    return listed + [OperationalProblem(.other, rest, fix: "this component's log lists them")]
  }
}

extension ControlComponent {
  /// Records the problem of a plan, or that it has none.
  mutating func recordProblem(of plan: ReconcilePlan, for key: WorkKey, in index: Int) {
    guard plan.problem != nil || !ignoredObjects.isEmpty, plan.awaitedRevision == nil,
      case .key(let key) = key, let object = view.sourceObjectKey(of: key),
      ignoredObjects.record(plan.problem, of: object, by: index), let problem = plan.problem
    else { return }
    log("ignoring an object", [["key", StoreKey.object(object).bytes.text], ["reason", problem]])
    queueWarningEvent(about: object, "IgnoredObject", "Ignoring this object: \(problem)")
  }

  mutating func emitChangedProblems() {
    guard !ignoredObjects.isEmpty || ignoredObjects.hasChanged else { return }
    var current = ignoredObjects
    current.removeAll { object, reconciler in
      reconciler.map { !runners[$0].isActive || view[object] == nil }
        ?? (view.unreadable[.object(object)] == nil)
    }
    ignoredObjects = current
    if let problems = ignoredObjects.takeChangedProblems() { emit(.setProblems(problems)) }
  }
}
