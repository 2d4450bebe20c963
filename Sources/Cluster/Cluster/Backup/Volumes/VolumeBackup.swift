import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Objects

/// Adds a copy of every local volume in the cluster to a backup archive.
///
///     volumes/<part>.tar   the volumes that one node copied at the same point in time
///     volumes/index.json   the `VolumeIndex`
struct VolumeBackup {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: Steps?

  static let indexPath = BackupFormat.volumesPrefix + "index.json"
  static let nodeAnnotation = "keelson.dev/node"
  static let unlimitedAnnotation = "keelson.dev/size-not-enforced"

  static func path(ofPart part: Int) -> String { "\(BackupFormat.volumesPrefix)\(part).tar" }

  func write(to writer: BackupWriter) async throws {
    try plan.requireControlPlane()
    let store = HostStore(try StoreAccess(plan: plan, folder: directory, loop: loop).client())
    let access = ObjectAccess(client: store.client)
    let (objects, nodes) = try await store.closing {
      (try await access.list(.persistentVolume, in: nil), try await access.list(.node, in: nil))
    }
    let byNode = Dictionary(grouping: try objects.objects.compactMap(volume), by: \.node)
    // Every node is checked first, so that no pod is frozen for a backup that cannot succeed.
    let agents = try byNode.sorted { $0.key < $1.key }.map { name, volumes in
      try explaining("the volumes on the node \(name)") {
        let node = nodes.objects.first { $0.meta.name == name }
        let agent = try AgentVolumeClient(node, plan: plan, directory: directory)
        try agent.checkHealth()
        return (agent, volumes)
      }
    }
    var index = VolumeIndex()
    index.omittedClaims = objects.objects.compactMap(Self.omittedClaim).sorted()
    for (agent, volumes) in agents { try copy(volumes, from: agent, to: writer, &index) }
    try writer.begin(Self.indexPath)
    try writer.write(Bytes(index.json.text(.indented) + "\n"))
  }

  private func copy(
    _ volumes: [VolumeIndex.Volume], from agent: AgentVolumeClient, to writer: BackupWriter,
    _ index: inout VolumeIndex
  ) throws {
    var remaining = volumes
    while let first = remaining.first {
      let part = (index.volumes.last?.part ?? 0) + 1
      try writer.begin(Self.path(ofPart: part))
      let names = try explaining("the volume \(first.name) (\(first.claim)) on \(first.node)") {
        let names = try agent.download(first.name, write: writer.write)
        guard names.contains(first.name) else { throw CommandError("the node sent other volumes") }
        return names
      }
      for var volume in remaining where names.contains(volume.name) {
        volume.part = part
        index.volumes.append(volume)
        steps?.done("volume", "copied \(volume.claim) from \(volume.node)")
      }
      remaining.removeAll { names.contains($0.name) }
    }
  }

  /// Returns "" for a PersistentVolume without a claim.
  private static func claim(of volume: StoredObject) -> String {
    ["namespace", "name"].compactMap { volume.json["spec"]?["claimRef"]?[$0]?.string }
      .joined(separator: "/")
  }

  /// Returns the claim of a volume that no backup covers. A released volume still has its data.
  private static func omittedClaim(of volume: StoredObject) -> String? {
    let (annotations, name) = (volume.meta.annotations, claim(of: volume))
    let isCovered =
      annotations[nodeAnnotation] != nil || annotations[OmittedVolumes.annotation] == "true"
    return isCovered || name.isEmpty ? nil : name
  }

  /// Returns nil for a PersistentVolume that is not copied.
  private func volume(_ object: StoredObject) throws -> VolumeIndex.Volume? {
    let (spec, meta) = (object.json["spec"], object.meta)
    let (claim, phase) = (Self.claim(of: object), object.json["status"]?["phase"])
    guard let node = meta.annotations[Self.nodeAnnotation] else { return nil }
    // The node is deleting its data.
    if phase == "Released", spec?["persistentVolumeReclaimPolicy"] == "Delete" { return nil }
    guard
      let volume = VolumeIndex.Volume(
        name: meta.name, node: node, claim: claim,
        capacityBytes: Quantity(json: spec?["capacity"]?["storage"])?.value ?? 0,
        unlimitedReason: meta.annotations[Self.unlimitedAnnotation])
    else {
      throw CommandError(
        "cannot back up the PersistentVolume \(meta.name): its node or capacity is invalid")
    }
    return volume
  }

  private func explaining<Value>(_ subject: String, _ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch let error as CommandError {
      throw CommandError("cannot back up \(subject): \(error.message)", advice: error.advice)
    }
  }
}

extension OmittedVolumes {
  func warn(about backup: String) { complain("Warning: \(message(about: backup)); \(Self.fix)") }
}

extension ClusterBackup {
  func write(to path: String, includingVolumes: Bool) async throws -> BackupArchive {
    try await write(to: path) { writer in
      guard includingVolumes else { return }
      try await VolumeBackup(plan: plan, directory: directory, loop: loop, steps: steps)
        .write(to: writer)
    }
  }
}
