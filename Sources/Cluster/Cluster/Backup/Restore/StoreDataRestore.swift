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

  private var existingKeyPath: String { "\(directory.path)/\(BackupFileRestorer.encryptionKey)" }

  var isEncrypted: Bool {
    Files.exists(existingKeyPath) || archive.clusterFiles[BackupFileRestorer.encryptionKey] != nil
  }

  /// The space for the extracted snapshot and for each member's data, with a margin.
  var requiredBytes: UInt64 { archive.snapshotBytes * UInt64(plan.members.count + 1) + (64 << 20) }

  /// Builds each member's data in a staging directory. The current data is unchanged, so members
  /// can be running.
  func stageMemberData(currentRevision: Int64?) throws {
    let temporaryKey = directory.run + "/restore.key"
    // If it cannot be removed, the next restore replaces it.
    defer { try? Files.removeTree(temporaryKey) }
    var keyFile = Files.exists(existingKeyPath) ? existingKeyPath : nil
    if keyFile == nil, let key = archive.clusterFiles[BackupFileRestorer.encryptionKey] {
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
        try Files.removeTree(directory.memberDataDirectory(of: member).stagingDirectory)
        let flags = restoreFlags(of: member, increase: increase, keyFile: keyFile)
        _ = try BackupRestore(BackupRestore.flags.parse(flags)).run(from: snapshot)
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
      if let previous = try directory.memberDataDirectory(of: member).moveAside() {
        steps.printStep("previous data", previous)
      }
      try directory.memberDataDirectory(of: member).installStagedData()
    }
  }

  private func restoreFlags(of member: ClusterPlan.Member, increase: Int64, keyFile: String?)
    -> [String]
  {
    let address = plan.membership?.host.address ?? .loopback
    let peers = plan.members.map { "\($0.name)=\($0.peerURL(at: address))" }
    return [
      "--data-dir", directory.memberDataDirectory(of: member).stagingDirectory, "--name",
      member.name,
      "--initial-advertise-peer-urls", member.peerURL(at: address),
      "--initial-cluster", peers.joined(separator: ","), "--initial-cluster-token", plan.token,
      "--bump-revision", "\(increase)",
    ] + (keyFile.map { ["--encryption-key-file", $0] } ?? [])
  }

  /// Returns the snapshot in an unlinked file. The snapshot of an encrypted store is never written
  /// to disk.
  private func extractSnapshot() throws -> FileDescriptor {
    if isEncrypted {
      var contents = ByteBuffer()
      try archive.readEntries(prefix: BackupFormat.snapshotPath) { event in
        if case .contents(let bytes) = event { contents.write(bytes) }
      }
      return try Files.makeSealedExecutable(contents.take(), named: "snapshot")
    }
    let path = directory.run + "/restore.db"
    do {
      let file = try Files.open(path, [.read, .write, .create, .truncate], mode: 0o600)
      try Files.remove(path)
      try archive.readEntries(prefix: BackupFormat.snapshotPath) { event in
        if case .contents(let bytes) = event { try file.write(bytes) }
      }
      return try file.duplicate()
    } catch let error as Errno {
      throw CommandError("cannot extract the store snapshot to \(directory.run): \(error)")
    }
  }
}
