import Objects

/// Identifies one local volume on one node.
struct LocalVolumeID: Equatable {
  let node: String
  let name: String

  /// A volume's name is this prefix plus the uid of the claim that it was created for.
  private static let prefix = "pvc-"

  /// Returns nil for names that would produce the key of another node or volume.
  init?(node: String, name: String) {
    self.node = node
    self.name = name
    guard StoreKey(desiredKey.bytes) == desiredKey else { return nil }
  }

  /// Identifies the volume of a claim, a PersistentVolume, a desired volume entry or a report.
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
