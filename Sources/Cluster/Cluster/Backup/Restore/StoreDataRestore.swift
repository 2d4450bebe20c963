import Base
import ClusterCore
import CommandKit
import Linux
import StoreServer

/// Builds the data directories of this host's store members from the snapshot in a backup.
struct StoreDataRestore {
  let archive: BackupArchive
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let steps: StepPrinter

  private static let keyEntry = "pki/store-encryption.key"
  private var existingKey: String { "\(directory.path)/\(Self.keyEntry)" }

  var isEncrypted: Bool { Files.exists(existingKey) || archive.clusterFiles[Self.keyEntry] != nil }

  /// The space for the extracted snapshot and for each member's data, with a margin.
  var requiredBytes: UInt64 { archive.snapshotBytes * UInt64(plan.members.count + 1) + (64 << 20) }

  /// Builds each member's data in a staging directory. The current data is unchanged, so members
  /// can be running.
  func stageMemberData(currentRevision: Int64?) throws {
    let temporaryKey = directory.run + "/restore.key"
    // If it cannot be removed, the next restore replaces it.
    defer { try? Files.removeTree(temporaryKey) }
    var keyFile = Files.exists(existingKey) ? existingKey : nil
    if keyFile == nil, let key = archive.clusterFiles[Self.keyEntry] {
      try Files.update(temporaryKey, to: key)
      keyFile = temporaryKey
    }
    let file = try extractSnapshot()
    let snapshot = try BackupFile(file.procPath)
    do {
      let status = try snapshot.status()
      let increase = RestoreRevision.revisionBump(
        snapshot: status.revision, created: archive.manifest.created, current: currentRevision,
        now: Machine.wallTime())
      for member in plan.members {
        try snapshot.restore(
          member, of: plan, in: directory.memberDataDirectory(of: member).stagingDirectory,
          keyFile: keyFile, flags: ["--bump-revision", "\(increase)"])
        steps.printStep(
          "member \(member.name)",
          "\(status.keys) keys of revision \(status.revision), "
            + "continuing at \(status.revision + increase)" + (isEncrypted ? ", encrypted" : ""))
      }
    } catch {
      for member in plan.members {
        try? Files.removeTree(directory.memberDataDirectory(of: member).stagingDirectory)
      }
      let reason = "\(error)".replacing(bytes: file.procPath, with: "the store snapshot")
      throw CommandError("cannot restore \(archive.name): \(reason)")
    }
    try file.close()
  }

  func replaceMemberData() throws {
    for member in plan.members {
      let data = directory.memberDataDirectory(of: member)
      if let previous = try data.moveAside() { steps.printStep("previous data", previous) }
      try data.installStagedData()
    }
  }

  private func extractSnapshot() throws -> FileDescriptor {
    do {
      let file = try Files.makeSnapshotFile(directory.run + "/restore.db", isEncrypted: isEncrypted)
      try archive.readEntries(prefix: BackupFormat.snapshotPath) { event in
        if case .contents(let bytes) = event { try file.write(bytes) }
      }
      return try file.duplicate()
    } catch let error as Errno {
      throw CommandError("cannot extract the store snapshot to \(directory.run): \(error)")
    }
  }
}

extension Files {
  /// Returns an unlinked file. The snapshot of an encrypted store is never written to disk.
  static func makeSnapshotFile(_ path: String, isEncrypted: Bool) throws(Errno) -> FileDescriptor {
    if isEncrypted { return try makeMemoryFile(named: "snapshot") }
    let file = try open(path, [.read, .write, .create, .truncate], mode: 0o600)
    try remove(path)
    return file
  }
}

extension BackupFile {
  /// Builds a member's data in `path`, in place of what an interrupted attempt has left there.
  /// Returns the number of keys.
  @discardableResult func restore(
    _ member: ClusterPlan.Member, of plan: ClusterPlan, in path: String, keyFile: String?,
    flags: [String] = []
  ) throws -> Int {
    let address = plan.membership?.host.address ?? .loopback
    let peers = plan.members.map { "\($0.name)=\($0.peerURL(at: address))" }
    var flags =
      flags + [
        "--data-dir", path, "--name", member.name,
        "--initial-advertise-peer-urls", member.peerURL(at: address),
        "--initial-cluster", peers.joined(separator: ","), "--initial-cluster-token", plan.token,
      ]
    if let keyFile { flags += ["--encryption-key-file", keyFile] }
    try Files.removeTree(path)
    return try BackupRestore(BackupRestore.flags.parse(flags)).run(from: self).keys
  }
}
