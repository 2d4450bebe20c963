import Base
import JSON
import Objects
import ReconcilerKit

/// One thing that the simulated user does. It is decided anew at each turn until it is done, also
/// after a write whose answer was lost, so it must say "three replicas" and never "one more".
struct UserAction {
  /// Names it in reports.
  let name: String
  let decide: (inout Context) -> Decision
  /// The end is the same without it: it is given up after some turns, or after a lost answer.
  var isOptional = false
  /// A write does not finish it; only `done` does.
  var isRepeated = false
  /// Once the action is done, the user does this at every turn, before anything else.
  var recurringAction: RecurringAction?

  typealias RecurringAction = (inout Context) -> Step?

  /// All that the user knows when it decides.
  struct Context {
    let cluster: ControlCluster
    var random: PRNG
    /// Counts the turns of the present action, from 1.
    let attempt: Int
    /// The time since the action before was done.
    let waited: Duration

    var view: ClusterView { cluster.view }
  }

  enum Decision {
    case done
    case wait
    case write(Step)
  }

  init(_ name: String, isOptional: Bool = false, decide: @escaping (inout Context) -> Decision) {
    self.name = name
    self.isOptional = isOptional
    self.decide = decide
  }
}

extension UserAction {
  /// Creates an object from `members`, such as its `spec`, once an earlier one of its name is gone.
  /// The key gives the kind, the namespace and the name.
  static func create(_ key: ObjectKey, _ members: JSONValue = [:]) -> UserAction {
    var object = members.object ?? JSONObject()
    object["apiVersion"] = .string(key.kind.apiVersion)
    object["kind"] = .string(key.kind.name)
    object.edit("metadata") {
      $0["name"] = .string(key.name)
      if key.kind.isNamespaced { $0["namespace"] = .string(key.namespace) }
    }
    return UserAction("create \(key.kind.name) \(key.name)") { context in
      let namespace = context.view[ObjectKey(.namespace, name: key.namespace)]
      guard !key.kind.isNamespaced || namespace?.meta.isBeingDeleted == false else { return .wait }
      if let old = context.view[key] { return old.meta.isBeingDeleted ? .wait : .done }
      return .write(Step([.create(key.kind, object)]))
    }
  }

  /// Changes one member of an object, once the object is there.
  static func edit(
    _ key: ObjectKey, _ member: String = "spec", change: @escaping (inout JSONObject) -> Void
  ) -> UserAction {
    UserAction("edit \(key.kind.name) \(key.name)") { context in
      guard let old = context.view[key] else { return .wait }
      var object = old.json
      object.edit(member, change)
      return .write(Step([.update(from: old, to: object)]))
    }
  }

  static func delete(_ key: ObjectKey, _ options: DeleteOptions = DeleteOptions()) -> UserAction {
    UserAction("delete \(key.kind.name) \(key.name)") { context in
      guard let old = context.view[key], !old.meta.isBeingDeleted else { return .done }
      return .write(Step([.delete(old, options)]))
    }
  }

  /// Deletes one of the pods that match, should there be any soon.
  static func deleteAnyPod(
    graceSeconds: Int64? = nil, where matches: @escaping (StoredObject) -> Bool = { _ in true }
  ) -> UserAction {
    UserAction("delete a pod", isOptional: true) { context in
      guard let pod = context.anyPod(where: matches) else { return .wait }
      return .write(Step([.delete(pod, DeleteOptions(gracePeriodSeconds: graceSeconds))]))
    }
  }

  /// Waits for a state that lasts: the user looks only every second or so.
  static func wait(until name: String, _ holds: @escaping (ClusterView) -> Bool) -> UserAction {
    UserAction("wait until \(name)") { holds($0.view) ? .done : .wait }
  }

  static func sleep(for duration: Duration) -> UserAction {
    UserAction("rest") { $0.waited >= duration ? .done : .wait }
  }

  /// Takes up a habit for the rest of the run.
  static func recurring(_ recurringAction: @escaping RecurringAction) -> UserAction {
    var action = UserAction("take up a habit") { _ in .done }
    action.recurringAction = recurringAction
    return action
  }
}

extension UserAction.Context {
  /// Draws one of the pods that match and are not being deleted.
  mutating func anyPod(where matches: (StoredObject) -> Bool) -> StoredObject? {
    let pods = view.objects(.pod).filter { !$0.meta.isBeingDeleted && matches($0) }
    return pods.isEmpty ? nil : pods[random.below(pods.count)]
  }
}
