import JSON
import Objects
import ReconcilerKit

/// Builds the writes by which a workload creates and deletes pods, with Kubernetes' Events.
///
/// Each write requires the owner to be unchanged, so no pod is created or deleted for an outdated
/// spec. The owner's status is therefore written after them, never concurrently.
struct PodControl {
  /// The maximum number of pods that one plan creates or deletes. The next plan continues.
  static let burst = 500
  private static let burstBytesMax = 4 << 20

  let owner: StoredObject

  /// The maximum number of objects that one plan creates from the owner's templates, which can be
  /// large.
  var creationsMax: Int {
    min(Self.burst, 1 + Self.burstBytesMax / JSONSize(of: AnyKind.Workload(owner).spec.value).bytes)
  }

  /// Limits a number of creations to `creationsMax`. One is always allowed, which avoids measuring
  /// the templates.
  func limitedCreationCount(_ count: Int) -> Int { count <= 1 ? count : min(count, creationsMax) }

  init(of owner: StoredObject) { self.owner = owner }

  /// Returns whether pods should be created: not if the owner or its namespace is being deleted. A
  /// namespace that is missing from the cache may still arrive.
  func canCreatePods(in view: ClusterView) -> Bool {
    let namespace = owner.objectKey.flatMap { view[ObjectKey(.namespace, name: $0.namespace)] }
    return !owner.meta.isBeingDeleted && namespace?.meta.isBeingDeleted != true
  }

  /// `message` replaces the event's usual text.
  func createStep(_ pod: CoreV1.Pod, message: String? = nil) -> WriteStep {
    makeStepWithEvent(
      .create(.pod, pod.json), "SuccessfulCreate", message ?? "Created pod: \(pod.metadata.name)")
  }

  /// `message` replaces the event's usual text.
  func deleteStep(_ pod: StoredObject, message: String? = nil) -> WriteStep {
    makeStepWithEvent(.delete(pod), "SuccessfulDelete", message ?? "Deleted pod: \(pod.meta.name)")
  }

  /// Drops the creations of objects that the owner's selector would not match, and adds one warning
  /// instead. That happens if the selector uses a label that the controller sets itself. Such an
  /// object would be released and recreated forever.
  func droppingUnselectedCreations(
    _ steps: [WriteStep], by selector: LabelSelector, in view: ClusterView
  ) -> [WriteStep] {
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
    return selected
      + ReconcilePlan.recordingEvents([.warning(owner, "FailedCreate", message)], in: view).steps
  }

  func rejectionEvent(_ rejection: WriteRejection, creating: Bool = true) -> PlannedEvent {
    PlannedEvent.warning(
      owner, creating ? "FailedCreate" : "FailedDelete",
      "Error \(creating ? "creating" : "deleting"): \(rejection.message)")
  }

  private func makeStepWithEvent(_ intent: WriteIntent, _ reason: String, _ message: String)
    -> WriteStep
  {
    WriteStep([intent], guards: [.unchanged(owner)], event: .normal(owner, reason, message))
  }
}

extension ReconcilePlan {
  static func limitedToBurst(of steps: [WriteStep]) -> ReconcilePlan {
    ReconcilePlan(Array(steps.prefix(PodControl.burst)), order: .independent)
  }
}
