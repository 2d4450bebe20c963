import JSON
import Objects
import ReconcilerKit

/// Checks that no volume is bound to two claims, that pods run on the node with their data, and
/// that no data is deleted while it is claimed or retained.
struct StorageChecker: HistoryChecker {
  static let name = "storage"
  /// The volumes whose policy was Retain when they were last seen.
  private var retained: Set<String> = []

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    for change in moment.changes where change.kind == .persistentVolume {
      guard let volume = change.new else { continue }
      retained.remove(volume.meta.name)
      if CoreV1.PersistentVolume(volume).spec.persistentVolumeReclaimPolicy == "Retain" {
        retained.insert(volume.meta.name)
      }
    }
    return moment.changes.compactMap { violation(with: $0, moment.view) }.first
      ?? moment.view.objects(.persistentVolumeClaim).compactMap {
        Self.violation(withClaim: $0, moment.view)
      }.first
  }

  private func violation(with change: ObservedRevision.Change, _ view: ClusterView) -> String? {
    if case .desiredVolume(_, let name) = change.key, change.new?.json["action"] == "delete" {
      if retained.contains(name) { return "\(name) is deleted although it was to be retained" }
      return view.members(of: .claims(referencing: name)).first.map {
        "\(name) is deleted although \($0.meta.name) has it"
      }
    }
    if change.kind == .persistentVolumeClaim, change.new == nil, let key = change.old?.objectKey {
      return view.members(of: .users(ofClaim: key))
        .first { $0.pod?.node.isEmpty == false && $0.pod?.isTerminal == false }
        .map { "\(key.name) is gone although \($0.meta.name) uses it" }
    }
    guard change.kind == .pod, let pod = change.new, let node = pod.pod?.node, !node.isEmpty,
      change.old?.pod?.node != node
    else { return nil }
    return pod.claimKeys.first { key in
      let name = view[key].map(CoreV1.PersistentVolumeClaim.init)?.spec.volumeName ?? ""
      return view[.desiredVolume(node: node, name: name)] == nil
    }.map { "\(pod.meta.name) goes to \(node), which does not have the volume of \($0.name)" }
  }

  private static func violation(withClaim claim: StoredObject, _ view: ClusterView) -> String? {
    let name = CoreV1.PersistentVolumeClaim(claim).spec.volumeName
    guard !name.isEmpty else { return nil }
    let volume = view[ObjectKey(.persistentVolume, name: name)].map(CoreV1.PersistentVolume.init)
    let holder = volume?.spec.claimRef
    guard holder?.uid != claim.meta.uid else { return nil }
    return "\(claim.meta.name) is bound to \(name), which belongs to " + (holder?.name ?? "nobody")
  }
}
