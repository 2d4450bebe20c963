import JSON
import Objects
import ReconcilerKit

/// The steps by which a workload makes and deletes pods, with Kubernetes' events.
///
/// Each step compares the owner, so that no pod comes or goes for an outdated spec.
/// The owner's status is therefore written after these steps, never beside them.
struct PodControl {
  /// The most pods that one plan makes or deletes. The next plan goes on from there.
  static let burst = 500
  private static let burstBytesMax = 4 << 20

  let owner: StoredObject

  /// The most objects that one plan creates from the owner's templates, which can be large.
  var creationsMax: Int {
    min(Self.burst, 1 + Self.burstBytesMax / JSONSize(of: AnyKind.Workload(owner).spec.value).bytes)
  }

  init(of owner: StoredObject) { self.owner = owner }

  /// Returns whether new pods are of any use: not if the owner or its namespace is being deleted.
  /// A namespace that is not in the view may come yet.
  func canCreatePods(in view: ClusterView) -> Bool {
    let namespace = owner.objectKey.flatMap { view[ObjectKey(.namespace, name: $0.namespace)] }
    return !owner.meta.isBeingDeleted && namespace?.meta.isBeingDeleted != true
  }

  /// `message` replaces the event's usual text.
  func create(_ pod: CoreV1.Pod, message: String? = nil) -> Step {
    step(
      .create(.pod, pod.json), "SuccessfulCreate", message ?? "Created pod: \(pod.metadata.name)")
  }

  /// `message` replaces the event's usual text.
  func delete(_ pod: StoredObject, message: String? = nil) -> Step {
    step(
      .delete(pod, DeleteOptions()), "SuccessfulDelete", message ?? "Deleted pod: \(pod.meta.name)")
  }

  /// Puts one warning in the place of the steps that would make an object which the owner's
  /// selector misses. That happens if the selector names a label which the controller sets itself.
  /// Such an object would be released and made again without end.
  func droppingUnselected(_ steps: [Step], by selector: LabelSelector, in view: ClusterView)
    -> [Step]
  {
    let selected = steps.filter { step in
      guard case .create(let kind, let object)? = step.intents.first,
        kind == .pod || kind == .controllerRevision
      else { return true }
      return selector.matches(AnyKind.Object(object).metadata.labels.dictionary)
    }
    guard selected.count < steps.count else { return steps }
    let message =
      "Error creating: spec.selector uses a label that the controller sets itself. "
      + "Recreate \(owner.meta.name) with a selector that uses only your own labels."
    return selected + Plan.recording([.warning(owner, "FailedCreate", message)], in: view).steps
  }

  /// Returns the warning that the registry refused to make, or to delete, a pod.
  func failure(_ rejection: Rejection, creating: Bool = true) -> PlannedEvent {
    PlannedEvent(
      regarding: owner, type: .warning, reason: creating ? "FailedCreate" : "FailedDelete",
      message: "Error \(creating ? "creating" : "deleting"): \(rejection.message)")
  }

  private func step(_ intent: Intent, _ reason: String, _ message: String) -> Step {
    Step(
      [intent], guards: [.unchanged(owner)],
      event: PlannedEvent(regarding: owner, reason: reason, message: message))
  }
}

extension Plan {
  /// Takes as many of the steps as one plan may. None of them relies on another.
  static func burst(of steps: [Step]) -> Plan {
    Plan(Array(steps.prefix(PodControl.burst)), order: .independent)
  }
}
