import APIServerCore
import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Compares workloads and claims with their state before the selected changes.
struct PostUndoReadinessCheck {
  /// Messages about objects that may still become ready. `problems` has those about objects that
  /// cannot.
  private(set) var unready: [String] = []
  private(set) var problems: [String] = []
  /// The workloads that had ready pods.
  private(set) var workloads: Set<ObjectKey> = []
  private let selection: ChangesToUndo
  private let reader: HistoryReader

  init(_ selection: ChangesToUndo, _ reader: HistoryReader) {
    (self.selection, self.reader) = (selection, reader)
  }

  mutating func checkReadiness(_ key: ObjectKey, _ live: StoredObject?) throws {
    let collection = Bytes(key.kind.directory)
    guard key.kind == .persistentVolumeClaim || WorkloadStatus.collections.contains(collection)
    else { return }
    let earlier = try selection.versionsBefore(key).map(reader.storedObject)
    if key.kind == .persistentVolumeClaim {
      let wasBound = earlier.contains {
        ObjectMeta(of: $0).annotations[DeletedObjectRecreation.boundAnnotation] != nil
      }
      if wasBound, let live { checkClaim(live, at: key) }
      return
    }
    if key.kind == .statefulSet { checkClaims(ofStatefulSet: key) }
    let states = earlier.map { UndoStatusFields(of: $0, in: collection) }
    // Stored format: a history may lack the status after a change.
    guard let before = states.last,
      let count = states.map({ $0.isCurrent ? $0.readyCount : .max }).max(), count > 0
    else { return }
    workloads.insert(key)
    guard let object = live?.json else { return }
    let now = WorkloadStatus(object)
    let expected = min(count, now.desired)
    if now.ready < expected {
      let replicaFailure = AppsV1.Deployment(object).status.conditions["ReplicaFailure"]?.message
      recordUnready(key, "\(now.ready) of \(expected) pods are ready", cause: replicaFailure)
    } else if !now.isCurrent
      || before.isRolledOut && !now.isRolledOut && Self.updatesAllPods(object)
    {
      recordUnready(key, "its rollout has not finished")
    }
  }

  private static func updatesAllPods(_ object: JSONObject) -> Bool {
    let strategy = AppsV1.StatefulSet(object).spec.updateStrategy
    return !AppsV1.Deployment(object).spec.paused && strategy.type != "OnDelete"
      && strategy.rollingUpdate?.partition ?? 0 == 0
      && ObjectMeta(of: object).annotations[ReplicaOverride.annotation] == nil
  }

  /// Reports a StatefulSet whose claims are still owned by its pods after a scale-down. Until the
  /// controller has removed those owner references, the garbage collector can still delete the
  /// claims.
  private mutating func checkClaims(ofStatefulSet key: ObjectKey) {
    let claims = reader.request.view.objects(.persistentVolumeClaim, in: key.namespace)
    let isPending = claims.contains { claim in
      !claim.meta.isEphemeralClaim && !DeletionProtection.isProtected(claim)
        && claim.meta.owners.contains {
          $0.kind == "Pod" && $0.name.split(atLast: "-")?.0 == key.name[...]
        }
    }
    if isPending { recordUnready(key, "a scale-down can still delete one of its claims") }
  }

  private mutating func checkClaim(_ live: StoredObject, at key: ObjectKey) {
    let claim = CoreV1.PersistentVolumeClaim(live)
    guard claim.status.phase != "Bound",
      !claim.spec.volumeName.isEmpty
        || live.meta.annotations[VolumeRecoveryConstants.annotation] != nil
    else { return }
    let volumeKey = ObjectKey(.persistentVolume, name: claim.spec.volumeName)
    let holder = reader.request.view[volumeKey].map {
      CoreV1.PersistentVolume($0).spec.claimRef?.uid ?? ""
    }
    guard
      volumeKey.name.isEmpty || ["", live.meta.uid].contains(holder)
        || selection.firstEntries[volumeKey] != nil
    else {
      return problems.append(
        "\(reader.displayName(of: key)): its volume \(volumeKey.name) is not available")
    }
    let events = reader.request.view.events(about: key.name, in: key.namespace).map(
      CoreV1.Event.init)
    let messages = events.filter { $0.involvedObject.uid == live.meta.uid && $0.type == "Warning" }
      .map(\.message).filter { !$0.isEmpty }
    guard
      let loss = messages.first(where: { $0.contains(bytes: VolumeRecoveryConstants.lostMessage) })
    else {
      let mayRead = reader.request.allows(AccessAttributes("list", .event, in: key.namespace))
      return recordUnready(
        key, "it is not bound to its volume", cause: mayRead ? messages.last : nil)
    }
    problems.append("\(reader.displayName(of: key)): \(loss)")
  }

  private mutating func recordUnready(_ key: ObjectKey, _ state: String, cause: String? = nil) {
    unready.append("\(reader.displayName(of: key)): \(state)" + (cause.map { ": \($0)" } ?? ""))
  }
}
