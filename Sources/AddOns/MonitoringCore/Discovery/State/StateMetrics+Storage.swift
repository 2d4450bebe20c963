import JSON

extension StateMetrics {
  private static let claimPhases = ["Pending", "Bound", "Lost"]
  private static let volumePhases = ["Pending", "Available", "Bound", "Released", "Failed"]

  mutating func add(claim: ClusterObject) {
    let spec = claim.spec
    begin(claim, kind: "persistentvolumeclaim")
    let storageClass = ("storageclass", spec.text("storageClassName"))
    add("info", [storageClass, ("volumename", spec.text("volumeName"))])
    add("status_phase", label: ("phase", claim.status.text("phase")), among: Self.claimPhases)
    add("resource_requests_storage_bytes", quantity: spec["resources"]?["requests"]?["storage"])
    for mode in spec.list("accessModes").compactMap(\.string) {
      add("access_mode", [("access_mode", mode)])
    }
  }

  mutating func add(volume: ClusterObject) {
    begin(volume, kind: "persistentvolume")
    add("info", [("storageclass", volume.spec.text("storageClassName"))])
    add("status_phase", label: ("phase", volume.status.text("phase")), among: Self.volumePhases)
    add("capacity_bytes", quantity: volume.spec["capacity"]?["storage"])
    if let claim = volume.spec["claimRef"] {
      add(
        "claim_ref", [("claim_namespace", claim.text("namespace")), ("name", claim.text("name"))])
    }
  }
}
