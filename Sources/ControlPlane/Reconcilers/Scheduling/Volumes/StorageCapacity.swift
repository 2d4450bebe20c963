import JSON
import Objects
import ReconcilerKit

/// The capacity check for new volumes of a StorageClass.
enum StorageCapacity {
  /// The provisioner does not publish its capacity.
  case unknown
  /// Each node publishes what it can reserve. The values are the bytes of the volumes that have
  /// been requested from a node and are not created yet.
  case local(pending: [String: Int64])
  /// The CSI driver publishes CSIStorageCapacity objects.
  case published([(nodes: LabelSelector, bytesMax: Int64)])

  /// Returns the capacity of a class whose provisioner is not the built-in one.
  init(of storage: StorageClass, in view: ClusterView) {
    let driver = view[ObjectKey(.csiDriver, name: storage.provisioner)]
    guard driver.map({ StorageV1.CSIDriver($0).spec.storageCapacity }) == true else {
      self = .unknown
      return
    }
    self = .published(
      view.objects(.csiStorageCapacity).compactMap { object in
        let capacity = StorageV1.CSIStorageCapacity(object)
        guard capacity.storageClassName == storage.object.meta.name,
          let nodes = capacity.nodeTopology,
          let size = capacity.maximumVolumeSize ?? capacity.capacity
        else { return nil }
        return (LabelSelector(nodes), size.value)
      })
  }

  var isLocal: Bool {
    if case .local = self { true } else { false }
  }

  func hasCapacity(for bytes: Int64, on node: NodeState) -> Bool {
    switch self {
    case .unknown: return true
    case .local(let pending):
      let text = node.object.meta.annotations[NodeStorageReconciler.reservableAnnotation]
      guard let reservable = text.flatMap({ Quantity($0) }) else { return true }
      return saturatingSum(pending[node.name] ?? 0, bytes) <= reservable.value
    case .published(let entries):
      return entries.contains { $0.bytesMax >= bytes && $0.nodes.matches(node.meta.labels) }
    }
  }
}
