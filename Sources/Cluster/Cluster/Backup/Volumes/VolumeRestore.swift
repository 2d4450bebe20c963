import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import Objects

/// Restores the volumes of a backup onto this host of a running cluster. It never replaces existing
/// data, and can be interrupted and run again.
struct VolumeRestore {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter

  private var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }
  private var staging: String { directory.run + "/restored-volumes" }

  private typealias Placement = (volume: VolumeIndex.Volume, node: String)

  static let noNode = CommandError(
    "cannot restore volumes on a host without the node role",
    advice: "restore with --roles all, or without --volumes")

  static func declareFlags(in flags: inout FlagSet) {
    flags.declare(
      "volumes", .boolean, help: "also restore, on this host, the volumes whose nodes are lost")
    flags.declare(
      "volumes-only", .boolean, help: "restore only those volumes, in the running cluster")
  }

  /// Returns nil unless a flag selects the volumes. Throws if the backup has none.
  static func readVolumeIndex(of archive: BackupArchive, ifSelectedBy values: FlagValues) throws
    -> VolumeIndex?
  {
    let entry = archive.entries.first { $0.path == VolumeBackup.indexPath }
    guard values.boolean("volumes") || values.boolean("volumes-only") else {
      if entry != nil {
        printError(
          "Warning: the backup's volumes are not restored without --volumes; "
            + "to restore them later, use --volumes-only")
      }
      return nil
    }
    guard let entry else {
      throw CommandError(
        "cannot restore volumes: the backup \(archive.name) was taken without --volumes")
    }
    guard let index = archive.volumeIndex else {
      throw CommandError("cannot restore volumes: \(entry.path) in \(archive.name) is invalid")
    }
    if let omitted = archive.omittedVolumes {
      let source =
        omitted.failure == nil ? "separately" : "from an earlier backup with --volumes-only"
      printError("Warning: \(omitted.message(about: "the backup")); restore that data \(source)")
    }
    return index
  }

  func run(_ index: VolumeIndex, from archive: BackupArchive, isConfirmed: Bool) async throws {
    try plan.requireControlPlane()
    guard archive.manifest.cluster == plan.token else {
      throw CommandError("cannot restore volumes: \(archive.name) is from a different cluster")
    }
    let lock = try Files.acquireLock(staging + ".lock")
    defer { extendLifetime(lock) }
    let (placements, unreachable) = try await planPlacements(index)
    if !unreachable.isEmpty, !isConfirmed {
      try requireConfirmation(
        "restoring the volumes",
        which: "replaces \(unreachable.joined(separator: ", ")), which may have newer data on a "
          + "node that only does not respond now", flag: "--volumes-only --yes")
    }
    let missing = try placements.filter {
      try nodeDirectory($0.node).existingVolume($0.volume.name) == nil
    }
    try Mounts.removeTree(staging)
    // If this fails, the next restore removes the files.
    defer { try? Mounts.removeTree(staging) }
    try extractParts(Set(missing.map(\.volume.part)), from: archive)
    for (volume, name) in placements {
      let data = try restore(volume, on: name)
      let relocation = VolumeRelocation(volume: volume.name, node: name, data: data, steps: steps)
      try await access.withStore { try await relocation.run($0.objects) }
    }
  }

  private func nodeDirectory(_ name: String) -> NodeDirectory {
    NodeDirectory(directory.nodePath(name))
  }

  /// Chooses a node for each volume. Volumes whose node is running on another host are omitted,
  /// because that node has newer data. `unreachable` names those whose node may return.
  private func planPlacements(_ index: VolumeIndex) async throws
    -> (placements: [Placement], unreachable: [String])
  {
    let (volumes, nodes) = try await access.withStore {
      try await ($0.objects.list(.persistentVolume, in: nil), $0.objects.list(.node, in: nil))
    }
    let owners = Dictionary(
      volumes.objects.map { ($0.meta.name, $0.meta.annotations[VolumeBackup.nodeAnnotation]) }
    ) { first, _ in first }
    var isRunning: [String: Bool] = [:]
    var unreachable: [String] = []
    let placements = try index.volumes.compactMap { volume -> Placement? in
      let owner = owners[volume.name].flatMap(\.self) ?? volume.node
      if plan.nodes.contains(owner) { return (volume, owner) }
      if isRunning[owner] == nil {
        let object = nodes.objects.first { $0.meta.name == owner }
        let agent = try? AgentVolumeClient(object, plan: plan, directory: directory)
        isRunning[owner] = (try? agent?.checkHealth()) != nil
      }
      if isRunning[owner] == true {
        steps.printStep("volume", "skipped \(volume.claim), because its node \(owner) is running")
        return nil
      }
      guard let localNode = plan.nodes.first else { throw Self.noNode }
      if nodes.objects.contains(where: { $0.meta.name == owner }) {
        unreachable.append("\(volume.claim) on \(owner)")
      }
      return (volume, localNode)
    }
    return (placements, unreachable)
  }

  private func extractParts(_ parts: Set<Int>, from archive: BackupArchive) throws {
    if parts.isEmpty { return }
    let selectedPaths = Set(parts.map(VolumeBackup.path(ofPart:)))
    try Files.makeDirectories("\(staging)/\(BackupFormat.volumesPrefix.dropLast())")
    var file: FileDescriptor?
    try archive.readEntries(prefix: BackupFormat.volumesPrefix) { event in
      switch event {
      case .begin(let path) where selectedPaths.contains(path):
        file = try Files.open("\(staging)/\(path)", [.write, .create, .exclusive])
      case .contents(let bytes):
        guard file != nil else { return }
        try BackupDiskReserve.requireFreeSpace(writing: bytes.count, to: staging)
        try file?.write(bytes)
      case .begin, .end: file = nil
      }
    }
  }

  private func restore(
    _ volume: VolumeIndex.Volume, on name: String
  ) throws -> NodeDirectory.RestoredVolume {
    if let existing = try nodeDirectory(name).existingVolume(volume.name) {
      steps.printStep("volume", "kept the existing data of \(volume.claim) in \(existing.path)")
      return existing
    }
    let file = "\(staging)/\(VolumeBackup.path(ofPart: volume.part))"
    let data: NodeDirectory.RestoredVolume
    do {
      try BackupDiskReserve.requireFreeSpace(
        writing: Int(clamping: Files.status(file).size), to: staging)
      data = try nodeDirectory(name).restoreVolume(
        volume.name, bytes: volume.capacityBytes, unlimitedReason: volume.unlimitedReason,
        from: file
      )
    } catch {
      throw CommandError(
        "cannot restore the volume \(volume.name) (\(volume.claim)): "
          + ((error as? HostOperationError)?.message ?? "\(error)"),
        advice: "fix the error, then run 'keelson restore --volumes-only' with the same backup")
    }
    steps.printStep("volume", "restored \(volume.claim) on \(name)")
    if let reason = data.unlimitedReason, volume.unlimitedReason == nil {
      printError(
        "Warning: the size of the volume of \(volume.claim) is no longer enforced: \(reason)")
    }
    return data
  }
}
