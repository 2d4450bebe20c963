import Objects
import ReconcilerKit

/// The desired state of a volume on a node, and the node's response to it.
struct NodeVolumeOperation {
  let desiredKey: StoreKey
  let entry: StoredObject?
  let desired: DesiredVolumeState?
  /// Nil until the node has responded to this revision of the desired state.
  let outcome: VolumeOperationResult?
  private let report: StoredObject?

  init(node: String, name: String, view: ClusterView) {
    let key = StoreKey.desiredVolume(node: node, name: name)
    let (entry, report) = (view[key], view[.actualVolume(node: node, name: name)])
    (desiredKey, self.entry, self.report) = (key, entry, report)
    desired = entry.flatMap { DesiredVolumeState($0.json) }
    outcome = entry.flatMap { entry in
      report.flatMap { VolumeOperationResult($0.json, forRevision: entry.modRevision) }
    }
  }

  func desiredStateIntent(_ desired: DesiredVolumeState) -> WriteIntent {
    .put(desiredKey, desired.json, from: entry)
  }

  /// The writes that remove the desired state and the node's report, as the node may never return.
  var removalIntents: [WriteIntent] { [entry, report].compactMap { $0.map(WriteIntent.remove) } }
}
