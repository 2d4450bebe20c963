import Objects

extension StateMetrics {
  private static let claimPhases = ["Pending", "Bound", "Lost"]
  private static let volumePhases = ["Pending", "Available", "Bound", "Released", "Failed"]

  mutating func add(claim: CoreV1.PersistentVolumeClaim) {
    let spec = claim.spec
    begin(claim.metadata, kind: "persistentvolumeclaim")
    let storageClass = ("storageclass", spec.storageClassName ?? "")
    add("info", [storageClass, ("volumename", spec.volumeName)])
    add("status_phase", label: ("phase", claim.status.phase), among: Self.claimPhases)
    add("resource_requests_storage_bytes", quantity: spec.resources.requests["storage"])
    for mode in spec.accessModes { add("access_mode", [("access_mode", mode)]) }
  }

  mutating func add(volume: CoreV1.PersistentVolume) {
    begin(volume.metadata, kind: "persistentvolume")
    add("info", [("storageclass", volume.spec.storageClassName)])
    add("status_phase", label: ("phase", volume.status.phase), among: Self.volumePhases)
    add("capacity_bytes", quantity: volume.spec.capacity["storage"])
    if let claim = volume.spec.claimRef {
      add("claim_ref", [("claim_namespace", claim.namespace), ("name", claim.name)])
    }
  }
}
