import Base
import EtcdAPI
import Informers
import JSON
import Objects
import ReconcilerKit

/// Reduces the memory of pods, desired pods and pod reports in a large cluster.
extension ControlComponent {
  /// The number of trees that an idle step releases, which takes a few milliseconds.
  private static let releasesPerStep = 256
  /// The number of trees for each pod above which a busy component releases them too.
  private static let treesPerPodMax = 4

  /// Creates the cached object for a decoded value.
  mutating func cachedObject(
    _ value: KeyValue, at key: StoreKey, json decoded: JSONObject
  ) -> StoredObject {
    guard PodStorageSharing.applies(to: key),
      view.count(of: .pod) >= configuration.largeClusterPodCount
    else { return StoredObject(value, at: key, json: decoded) }
    var json = decoded
    podStorageSharing.apply(to: &json, at: key, in: view)
    // A pending pod is soon replaced, or is read at each scheduling attempt.
    if json["status"]?["phase"] == "Pending" { return StoredObject(value, at: key, json: json) }
    return StoredObject(
      key: key, tree: ObjectTree(json, in: podTrees), createRevision: value.createRevision,
      modRevision: value.modRevision, lease: value.lease)
  }

  mutating func releaseExpiredPodTrees() {
    guard let expiry = podTrees.nextExpiry, expiry <= now.instant else { return }
    let excess = podTrees.count - Self.treesPerPodMax * view.count(of: .pod)
    podTrees.releaseExpired(limit: max(excess, hasBacklog ? 0 : Self.releasesPerStep))
  }

  /// When to wake up for `releaseExpiredPodTrees`. The delay lets one step release many trees.
  var podTreeReleaseTime: Instant? {
    guard let expiry = podTrees.nextExpiry else { return nil }
    let time = expiry + .seconds(1)
    if time > now.instant { return time }
    return hasBacklog ? nil : now.instant
  }

  /// Whether objects are still being listed, or keys are waiting. A takeover reads every pod
  /// several times, so it would have to parse the released ones again.
  private var hasBacklog: Bool {
    informers.indices.contains { !informers[$0].isListed && !collections[$0].isGroup }
      || runners.indices.contains {
        runners[$0].isActive && (runners[$0].queue.depth > 0 || !runners[$0].objectsToQueue.isEmpty)
      }
  }
}
