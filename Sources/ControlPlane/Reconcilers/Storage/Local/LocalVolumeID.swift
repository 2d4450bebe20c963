import Objects

/// Names one local volume on one node.
struct LocalVolumeID: Equatable {
  let node: String
  let name: String

  /// A volume's name is this and the uid of the claim that it was made for.
  private static let prefix = "pvc-"

  /// Returns nil for names that would lead to somebody else's keys.
  init?(node: String, name: String) {
    self.node = node
    self.name = name
    guard StoreKey(desiredKey.bytes) == desiredKey else { return nil }
  }

  /// Returns the volume that a claim, a PersistentVolume, an order or a report is about.
  init?(of object: StoredObject) {
    let annotations = object.meta.annotations
    if case .desiredVolume(let node, let name) = object.key {
      self.init(node: node, name: name)
    } else if case .actualVolume(let node, let name) = object.key {
      self.init(node: node, name: name)
    } else if let node = VolumeClaim(object)?.selectedNode {
      self.init(node: node, name: Self.prefix + object.meta.uid)
    } else if let volume = PersistentVolume(object),
      let node = annotations[LocalProvisioner.nodeAnnotation]
    {
      self.init(node: node, name: volume.name)
    } else {
      return nil
    }
  }

  var claimUID: String { String(name.dropFirst(Self.prefix.count)) }
  var desiredKey: StoreKey { .desiredVolume(node: node, name: name) }
  var volumeKey: ObjectKey { ObjectKey(.persistentVolume, name: name) }
  var nodeKey: ObjectKey { ObjectKey(.node, name: node) }
}
