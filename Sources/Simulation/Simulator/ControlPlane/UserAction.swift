import Base
import JSON
import Objects
import ReconcilerKit

/// An action of the simulated user. It is evaluated again in each iteration until it is done, even
/// after a write whose response was lost, so it must be idempotent: "three replicas", never "one
/// more".
struct UserAction {
  let name: String
  let decide: (inout Context) -> NextStep
  /// Whether the end state is the same without this action. It is abandoned after several attempts
  /// or a lost response.
  var isOptional = false
  /// Whether the action continues after a write, until it returns `done`.
  var isRepeated = false
  /// An action that runs at the start of every iteration once this one is done.
  var recurringAction: RecurringAction?

  typealias RecurringAction = (inout Context) -> WriteStep?

  struct Context {
    let cluster: SimulatedControlPlane
    var random: PRNG
    /// The number of the current attempt, starting at 1.
    let attempt: Int
    /// The time since the previous action was done.
    let waited: Duration

    var view: ClusterView { cluster.view }
  }

  enum NextStep {
    case done
    case wait
    case write(WriteStep)
  }

  init(_ name: String, isOptional: Bool = false, decide: @escaping (inout Context) -> NextStep) {
    self.name = name
    self.isOptional = isOptional
    self.decide = decide
  }
}

extension UserAction {
  /// Creates an object from `members`, such as its `spec`, after any earlier object with its name
  /// is deleted. The key provides the kind, namespace and name.
  static func create(_ key: ObjectKey, _ members: JSONValue = [:]) -> UserAction {
    var object = AnyKind.Object(value: members)
    (object.apiVersion, object.kind) = (key.kind.apiVersion, key.kind.name)
    object.metadata.name = key.name
    if key.kind.isNamespaced { object.metadata.namespace = key.namespace }
    return UserAction("create \(key.kind.name) \(key.name)") { context in
      let namespace = context.view[ObjectKey(.namespace, name: key.namespace)]
      guard !key.kind.isNamespaced || namespace?.meta.isBeingDeleted == false else { return .wait }
      if let old = context.view[key] { return old.meta.isBeingDeleted ? .wait : .done }
      return .write(WriteStep([.create(key.kind, object.json)]))
    }
  }

  /// Returns an action that waits until the object exists and then updates it.
  static func edit<View: ObjectView>(
    _ key: ObjectKey, as _: View.Type, change: @escaping (inout View) -> Void
  ) -> UserAction {
    UserAction("edit \(key.kind.name) \(key.name)") { context in
      guard let old = context.view[key] else { return .wait }
      var object = View(old)
      change(&object)
      return .write(WriteStep([.update(from: old, to: object.json)]))
    }
  }

  static func delete(_ key: ObjectKey, _ options: DeleteOptions = DeleteOptions()) -> UserAction {
    UserAction("delete \(key.kind.name) \(key.name)") { context in
      guard let old = context.view[key], !old.meta.isBeingDeleted else { return .done }
      return .write(WriteStep([.delete(old, options)]))
    }
  }

  /// Deletes a random matching pod, if one appears soon.
  static func deleteAnyPod(
    graceSeconds: Int64? = nil, where matches: @escaping (StoredObject) -> Bool = { _ in true }
  ) -> UserAction {
    UserAction("delete a pod", isOptional: true) { context in
      guard let pod = context.randomPod(where: matches) else { return .wait }
      return .write(WriteStep([.delete(pod, DeleteOptions(gracePeriodSeconds: graceSeconds))]))
    }
  }

  /// Waits for a condition. The condition must stay true once it is met, because the user checks it
  /// only about once per second.
  static func wait(until name: String, _ holds: @escaping (ClusterView) -> Bool) -> UserAction {
    UserAction("wait until \(name)") { holds($0.view) ? .done : .wait }
  }

  static func sleep(for duration: Duration) -> UserAction {
    UserAction("rest") { $0.waited >= duration ? .done : .wait }
  }

  /// Starts a recurring action for the rest of the run.
  static func recurring(_ recurringAction: @escaping RecurringAction) -> UserAction {
    var action = UserAction("take up a habit") { _ in .done }
    action.recurringAction = recurringAction
    return action
  }
}

extension UserAction.Context {
  mutating func randomPod(where matches: (StoredObject) -> Bool) -> StoredObject? {
    let pods = view.objects(.pod).filter { !$0.meta.isBeingDeleted && matches($0) }
    return pods.isEmpty ? nil : random.pick(pods)
  }
}
