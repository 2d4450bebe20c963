import APIServerCore
import Base
import JSON
import Objects
import ReconcilerKit

/// Compares workloads and claims with their state before the selected changes.
struct ReadinessCheck {
  /// What may still become ready, and what will not.
  private(set) var unready: [String] = []
  private(set) var problems: [String] = []
  /// The workloads that had ready pods.
  private(set) var workloads: Set<ObjectKey> = []
  private let reader: HistoryReader

  init(_ reader: HistoryReader) { self.reader = reader }

  mutating func check(_ key: ObjectKey, _ live: StoredObject?, against earlier: HistoryIndex.Entry)
    throws
  {
    let collection = Bytes(key.kind.folder)
    if key.kind == .persistentVolumeClaim, let live { checkClaim(live, at: key) }
    guard WorkloadStatus.collections.contains(collection) else { return }
    let before = RecordedStatus(of: try reader.stored(earlier), in: collection)
    // Earlier releases did not record readiness.
    let count = before.isKnown ? before.readyCount : .max
    guard count > 0 else { return }
    workloads.insert(key)
    guard let object = live?.json else { return }
    let now = WorkloadStatus(object)
    let expected = min(count, now.desired)
    if now.ready < expected {
      let refusal = AppsV1.Deployment(object).status.conditions["ReplicaFailure"]?.message
      report(key, "\(now.ready) of \(expected) pods are ready", cause: refusal)
    } else if !now.isCurrent
      || before.isRolledOut && !now.isRolledOut && Self.updatesAllPods(object)
    {
      report(key, "its rollout has not finished", cause: nil)
    }
  }

  private static func updatesAllPods(_ object: JSONObject) -> Bool {
    let strategy = AppsV1.StatefulSet(object).spec.updateStrategy
    return !AppsV1.Deployment(object).spec.paused && strategy.type != "OnDelete"
      && strategy.rollingUpdate?.partition ?? 0 == 0
      && ObjectMeta(of: object).annotations[SteeringOrder.annotation] == nil
  }

  private mutating func checkClaim(_ live: StoredObject, at key: ObjectKey) {
    let claim = CoreV1.PersistentVolumeClaim(live)
    guard claim.status.phase != "Bound",
      !claim.spec.volumeName.isEmpty || live.meta.annotations[VolumeRecovery.annotation] != nil
    else { return }
    let messages = reader.request.view.events(about: key.name, in: key.namespace).map(\.json)
      .filter { $0["involvedObject"]?["uid"]?.string == live.meta.uid && $0["type"] == "Warning" }
      .compactMap { $0["message"]?.string }
    guard let loss = messages.first(where: { $0.contains(bytes: VolumeRecovery.lostMessage) })
    else {
      return report(key, "it is not bound to its volume", cause: messages.last)
    }
    problems.append("\(reader.title(of: key)): \(loss)")
  }

  private mutating func report(_ key: ObjectKey, _ state: String, cause: String?) {
    unready.append("\(reader.title(of: key)): \(state)" + (cause.map { ": \($0)" } ?? ""))
  }
}
