import Base
import ClusterCore
import CommandKit
import JSON
import Linux

/// Writes the keys and settings of a backup to the cluster directory.
///
/// A file that exists is kept. A host of the cluster therefore keeps CAs that are newer than the
/// backup, and a new host keeps the configuration files that the user has prepared.
struct BackupFileRestorer {
  let archive: BackupArchive
  let target: RestoredHostConfiguration
  let directory: ClusterDirectory
  let steps: StepPrinter

  static let encryptionKey = "pki/store-encryption.key"

  func install() throws {
    if !Files.exists(directory.clusterFile) { try moveKeysAside() }
    let generated = ["cluster.json", "servers.json", "pki/host-history.json"]
    for (name, contents) in archive.clusterFiles.sorted(by: { $0.key < $1.key })
    where !generated.contains(name) && !name.hasPrefix(bytes: FlagReferencedFile.entryPrefix) {
      let path = "\(directory.path)/\(name)"
      if !Files.exists(path) {
        let isPublic = name.hasSuffix(bytes: ".crt") || name.hasSuffix(bytes: ".pub")
        try Files.update(path, to: contents, mode: isPublic ? 0o644 : 0o600)
      } else if name.hasSuffix(bytes: ".yaml"), try Files.read(path) != contents {
        steps.printStep("settings", "kept \(path), which differs from the backup")
      }
    }
    for file in FlagReferencedFile.all(of: target.plan) {
      guard let contents = archive.clusterFiles[file.entry] else { continue }
      if !Files.exists(file.path) {
        try Files.update(file.path, to: contents, mode: 0o600)
        steps.printStep("settings", "restored \(file.path) for --\(file.flag)")
      } else if (try? Files.read(file.path)) != contents {
        steps.printStep("settings", "kept \(file.path), which differs from the backup")
      }
    }
  }

  /// Moves existing keys out of the way, because keys in a directory without a cluster may belong
  /// to another cluster.
  private func moveKeysAside() throws {
    let names = try Files.list(directory.pki).filter {
      !ClusterLayout.backupKeys.contains("pki/" + $0)
        && !$0.hasPrefix(bytes: MemberDataDirectory.previousPrefix)
    }
    if let previous = try MemberDataDirectory.moveAside(names, in: directory.pki) {
      steps.printStep("previous keys", previous)
    }
  }
}

extension ClusterDirectory {

  /// Throws if a restore was interrupted, because the store may then be empty or incomplete.
  func requireNoInterruptedRestore() throws {
    guard Files.exists(restoreJournalFile) else { return }
    throw LifecycleError.restoreUnfinished(directory: path)
  }
}
