import Base
import Objects
import ReconcilerKit

/// Delays the choice of a node for claims whose provisioner keeps rejecting nodes. Without
/// it, the scheduler and the provisioner would call the storage system in a tight loop.
struct ProvisioningBackoff {
  /// The number of rejections of each claim, and the time of its next attempt. `due` is nil until a
  /// plan has seen the last rejection.
  private var rejections: [ObjectKey: (count: Int, due: WallTime?)] = [:]

  mutating func update(old: StoredObject?, new: StoredObject?) {
    guard let before = VolumeClaim(old) else { return }
    guard let after = VolumeClaim(new), after.volumeName.isEmpty else {
      return rejections[before.key] = nil
    }
    if before.selectedNode != nil, after.selectedNode == nil {
      rejections[before.key] = ((rejections[before.key]?.count ?? 0) + 1, nil)
    }
  }

  /// Returns how long the pod must still wait; nil if it need not. The first rejection causes no
  /// delay, and later ones cause 1 s to 10 s, as in Kubernetes.
  mutating func remainingDelay(of pod: StoredObject, now: WallTime) -> Duration? {
    guard !rejections.isEmpty else { return nil }
    var milliseconds: Int64 = 0
    for key in pod.claimKeys {
      guard let (count, known) = rejections[key], count > 1 else { continue }
      let length = min(10_000, Int64(1000) << min(count - 2, 4))
      let due = known ?? WallTime(milliseconds: now.milliseconds + length)
      rejections[key] = (count, due)
      // A longer wait means that the clock was set back.
      let remaining = due.milliseconds - now.milliseconds
      if remaining <= length { milliseconds = max(milliseconds, remaining) }
    }
    return milliseconds > 0 ? .milliseconds(milliseconds) : nil
  }
}
