import JSON
import Objects
import ReconcilerKit

/// The filter NodeVolumeLimits: a node has at most as many volumes of a CSI driver as its CSINode
/// allows.
struct VolumeLimits {
  private let view: ClusterView
  private let claims: [String: [ObjectKey]]

  init?(for pod: StoredObject, in view: ClusterView) {
    guard view.count(of: .csiNode) > 0 else { return nil }
    self.view = view
    claims = Dictionary(grouping: pod.claimKeys) { Self.csiDriverName(of: $0, in: view) }
  }

  func areExceeded(on node: NodeState) -> Bool {
    guard let object = view[ObjectKey(.csiNode, name: node.name)] else { return false }
    return StorageV1.CSINode(object).spec.drivers.contains { driver in
      guard let requested = claims[driver.name], let limit = driver.allocatable?.count else {
        return false
      }
      let attached = Set(
        node.assignedPods.flatMap(\.pod.claimKeys).filter {
          Self.csiDriverName(of: $0, in: view) == driver.name
        })
      return !attached.isSuperset(of: requested) && attached.union(requested).count > limit
    }
  }

  /// Returns the CSI driver of a claim's volume, or the provisioner that will create the volume.
  private static func csiDriverName(of key: ObjectKey, in view: ClusterView) -> String {
    guard let claim = VolumeClaim(view[key]) else { return "" }
    guard let volume = PersistentVolume(view[claim.volumeKey]) else {
      return claim.storageClass(in: view)?.provisioner ?? ""
    }
    return volume.spec.csi?.driver ?? ""
  }
}
