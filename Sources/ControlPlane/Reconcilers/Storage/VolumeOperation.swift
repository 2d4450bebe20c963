import Objects
import ReconcilerKit

/// The current order for a volume on a node, and the node's response to it.
struct VolumeOperation {
  let desiredKey: StoreKey
  /// The key that holds the order.
  let entry: StoredObject?
  let desired: DesiredVolumeState?
  /// Nil until the node has responded to this revision of the order.
  let outcome: VolumeOutcome?
  private let report: StoredObject?

  init(node: String, name: String, view: ClusterView) {
    let key = StoreKey.desiredVolume(node: node, name: name)
    let (entry, report) = (view[key], view[.actualVolume(node: node, name: name)])
    (desiredKey, self.entry, self.report) = (key, entry, report)
    desired = entry.flatMap { DesiredVolumeState($0.json) }
    outcome = entry.flatMap { entry in
      report.flatMap { VolumeOutcome($0.json, forRevision: entry.modRevision) }
    }
  }

  func setDesired(_ desired: DesiredVolumeState) -> Intent {
    .put(desiredKey, desired.json, from: entry)
  }

  /// Removes the report too, because its node may never come back to do that.
  var removalIntents: [Intent] { [entry, report].compactMap { $0.map(Intent.remove) } }
}
