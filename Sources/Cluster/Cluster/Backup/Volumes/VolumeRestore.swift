import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore
import Objects
import ReconcilerKit

/// Restores the volumes or single claims of a backup in a running cluster. It can be interrupted
/// and run again.
struct VolumeRestore {
  private let archive: BackupArchive
  private let shell: HostShell
  private let plan: ClusterPlan
  private let isConfirmed: Bool

  private var staging: String { shell.directory.run + "/restored-volumes" }

  static let noNode = CommandError(
    "cannot restore volumes on a host without the node role",
    advice: "restore with --roles all, or without --volumes")

  init(_ archive: BackupArchive, on shell: HostShell, isConfirmed: Bool) throws {
    (self.archive, self.shell, self.isConfirmed) = (archive, shell, isConfirmed)
    plan = try ClusterPlan.readExisting(in: shell.directory)
    try plan.requireControlPlane()
    guard archive.manifest.cluster == plan.token else {
      throw CommandError("cannot restore volumes: \(archive.name) is from a different cluster")
    }
  }

  /// Replaces the data of the claims. If `node` is nil, they stay on their nodes.
  func replace(_ claims: [ClaimName], on node: String?) async throws {
    shell.recovery.archive = archive
    try await shell.run(
      ClaimTransfer(isConfirmed: isConfirmed).restore(
        claims, to: node, from: archive.volumeIndex ?? VolumeIndex(), backup: archive.name,
        created: archive.manifest.created))
  }

  /// Restores on this host the volumes whose nodes are lost. It never replaces existing data.
  func restoreLost(_ volumes: [VolumeIndex.Volume]) async throws {
    let lock = try Files.acquireLock(staging + ".lock")
    defer { extendLifetime(lock) }
    var lacking: [String] = []
    let placements = try await place(volumes, lacking: &lacking)
    let missing = try placements.filter { try nodeDirectory($1).existingVolume($0.name) == nil }
    try Mounts.removeTree(staging)
    // If this fails, the next restore removes the files.
    defer { try? Mounts.removeTree(staging) }
    let entries = Set(missing.map { VolumeBackup.path(ofPart: $0.volume.part) })
    if !entries.isEmpty {
      try archive.extractEntries { entries.contains($0) ? "\(staging)/\($0)" : nil }
    }
    for (volume, node) in placements {
      let existing = try nodeDirectory(node).existingVolume(volume.name)
      let restored = try existing ?? extract(volume, on: node)
      let data = VolumeData(
        node: node, path: restored.path, unlimitedReason: restored.unlimitedReason)
      let report: HostStep =
        existing != nil
        ? .report("volume", "kept the existing data of \(volume.claim) in \(restored.path)")
        : [
          .report("volume", "restored \(volume.claim) on \(node)"),
          data.checkSizeLimit(of: volume.claim, previousReason: volume.unlimitedReason),
        ]
      try await shell.run([report, .withStore(of: plan, data.attach(toVolume: volume.name))])
    }
    guard lacking.isEmpty else {
      throw CommandError(
        "the running nodes of \(lacking.commaSeparated) lack their data, which was not restored",
        advice: "run 'keelson restore FILE --claim NAMESPACE/NAME' for each")
    }
  }

  private func nodeDirectory(_ name: String) -> NodeDirectory {
    NodeDirectory(shell.directory.nodePath(name))
  }

  /// Chooses a node for each volume, and asks the user about those whose node may return. Volumes
  /// whose node is running on another host are omitted, because that node has newer data.
  /// If it has none, the claim is added to `lacking`.
  private func place(_ volumes: [VolumeIndex.Volume], lacking: inout [String]) async throws
    -> [(volume: VolumeIndex.Volume, node: String)]
  {
    let prefixes = [Kind.persistentVolume, .node].map(\.collection.prefix)
    let objects = try await shell.run(
      .withStore(of: plan, .store(.readObjects([], below: prefixes)))
    )
    .store.objects
    var (isRunning, unreachable): ([String: Bool], [String]) = ([:], [])
    let placements = try volumes.compactMap { volume -> (VolumeIndex.Volume, String)? in
      let owner = objects.currentNode(of: volume)
      if plan.nodes.contains(owner) { return (volume, owner) }
      let node = objects[ObjectKey(.node, name: owner)]
      let agent = try? AgentVolumeClient(node, plan: plan, directory: shell.directory)
      if isRunning[owner] == nil { isRunning[owner] = (try? agent?.checkHealth()) != nil }
      if isRunning[owner] == true {
        let found = try? agent?.start("inspect", volume: volume.name, [:]).readJSON()
        if let found, VolumeData(found, on: owner) == nil, !volume.isReleased,
          objects[ObjectKey(.persistentVolume, name: volume.name)] != nil
        {
          lacking.append(volume.claim)
          return nil
        }
        shell.steps.printStep(
          "volume", "skipped \(volume.claim), because its node \(owner) is running")
        return nil
      }
      guard let localNode = plan.nodes.first else { throw Self.noNode }
      if node != nil { unreachable.append("\(volume.claim) on \(owner)") }
      return (volume, localNode)
    }
    if !unreachable.isEmpty, !isConfirmed {
      try requireConfirmation(
        "restoring the volumes",
        which: "replaces \(unreachable.commaSeparated), which may have newer data on a "
          + "node that only does not respond now", flag: "--volumes-only --yes")
    }
    return placements
  }

  private func extract(_ volume: VolumeIndex.Volume, on node: String) throws
    -> NodeDirectory.RestoredVolume
  {
    let file = "\(staging)/\(VolumeBackup.path(ofPart: volume.part))"
    do {
      try BackupDiskReserve.requireFreeSpace(
        writing: Int(clamping: Files.status(file).size), to: staging)
      return try nodeDirectory(node).restoreVolume(
        volume.name, bytes: volume.capacityBytes, unlimitedReason: volume.unlimitedReason,
        from: file)
    } catch {
      throw CommandError(
        "cannot restore the volume \(volume.name) (\(volume.claim)): "
          + ((error as? HostOperationError)?.message ?? "\(error)"),
        advice: "fix the error, then run 'keelson restore --volumes-only' with the same backup")
    }
  }
}

extension BackupArchive {
  var hasVolumeIndex: Bool { entries.contains { $0.path == VolumeBackup.indexPath } }

  /// Returns nil if the backup was taken without `--volumes`.
  func readVolumes() throws -> [VolumeIndex.Volume]? {
    guard hasVolumeIndex, volumeIndex == nil else { return volumeIndex?.volumes }
    throw CommandError("\(VolumeBackup.indexPath) in \(name) is invalid")
  }

  /// Writes the entries below `volumesPrefix` for which `destination` returns the path of a new
  /// file.
  func extractEntries(to destination: (String) -> String?) throws {
    var file: FileDescriptor?
    var directory = ""
    try readEntries(prefix: BackupFormat.volumesPrefix) { event in
      switch event {
      case .begin(let entry):
        guard let path = destination(entry) else { return }
        directory = Files.directory(of: path)
        try Files.makeDirectories(directory)
        file = try Files.open(path, [.write, .create, .exclusive])
      case .contents(let bytes):
        guard file != nil else { return }
        try BackupDiskReserve.requireFreeSpace(writing: bytes.count, to: directory)
        try file?.write(bytes)
      case .end: file = nil
      }
    }
  }
}
