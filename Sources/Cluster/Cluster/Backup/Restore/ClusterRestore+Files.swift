import Base
import ClusterCore
import CommandKit
import JSON
import Linux

extension ClusterRestore {
  /// Writes the keys and settings of the backup to the cluster directory.
  ///
  /// A file that exists is kept. A host of the cluster therefore keeps CAs that are newer than the
  /// backup, and a new host keeps the configuration files that the user has prepared.
  func installFiles() throws {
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

  /// Restores the cluster history and the add-on data that this host lacks, and returns whether
  /// that succeeded. Each directory is restored atomically, and a failure is only a warning.
  func installHostData() throws -> Bool {
    var targets: [HostDataDirectory: String] = [:]
    for data in archive.hostData {
      guard let path = data.path(target.plan, in: directory) else { continue }
      if try !Files.exists(path) || Files.list(path).isEmpty { targets[data] = path }
    }
    guard !targets.isEmpty else { return true }
    func staging(_ path: String) -> String { path + ".restoring" }
    do {
      for path in targets.values { try Files.removeTree(staging(path)) }
      try archive.extractEntries { entry in
        guard let data = HostDataDirectory(entry: entry), let path = targets[data] else {
          return nil
        }
        return entry.removingPrefix(data.entryPrefix).map { "\(staging(path))/\($0)" }
      }
      for (data, path) in targets.sorted(by: { $0.value < $1.value }) {
        try Files.syncFileSystem(of: staging(path))
        try Files.rename(staging(path), to: path)
        try Files.syncDirectory(Files.directory(of: path))
        steps.printStep("data", "restored \(data)")
      }
      return true
    } catch {
      for (data, path) in targets where (try? Files.list(path))?.isEmpty != false {
        try? Files.removeTree(staging(path))
        printError("Warning: the restore continues without \(data): \(error)")
      }
      return false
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
