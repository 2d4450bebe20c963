import Base
import ClusterCore
import CommandKit
import EventLoop

/// The backup that is taken before a new version starts, whether or not the host is running. The
/// caller must hold the lock of `up`.
struct PreUpgradeBackup {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter

  func run() async throws {
    guard plan.roles.isServer else { return }
    do {
      var backup = ClusterBackup(
        plan: plan, directory: directory, loop: loop, keepsReserve: true, includesHostData: false)
      let stopped = try await TemporaryStoreMembers(ifNeededBy: backup, isLocked: true)
      defer { stopped?.stopAndRemoveFiles() }
      backup.endpoints = stopped?.endpoints
      var access = backup.access
      if stopped != nil { access.endpoints = [try await backup.mostUpToDateMember().endpoint] }
      var settings = try await StoredBackupSettings(from: access).settings
      if !plan.hasCAKeys, try directory.storeKey() != nil {
        return steps.printStep(
          "backup", "skipped: a snapshot of the encrypted store would be plain")
      }
      // A snapshot is not encrypted, so it is written only to the default directory on this host,
      // which already has the same data.
      if !plan.hasCAKeys { (settings.isPlaintext, settings.directory) = (true, nil) }
      let host = try await HostBackupSettings(settings, access: access)
      try await host.requireEncryptionIfStoreEncrypted(access)
      backup.passphrase = host.passphrase
      let series = plan.backupSeries(.preUpgrade)
      let target = try BackupDirectory(host.settings.directory ?? directory.backups, series: series)
      let name = try target.newName(plan.hasCAKeys ? backup.format : .storeSnapshot)
      let path = "\(target.path)/\(name)"
      if plan.hasCAKeys {
        _ = try await backup.write(to: path)
      } else {
        // A host without the control plane role lacks the keys that a complete backup needs.
        let file = try PartialFile(for: path, keepsReserve: true)
        try await access.withStore { try await $0.readSnapshot(to: file.write) }
        try file.finish(overwrites: false) { _ in }
      }
      try target.prune {
        series.expiredBackups(among: $0, newest: name, retention: settings.retention)
      }
      steps.printStep("backup", "saved in \(path)")
      // `keelson upgrade` has already described a running cluster.
      guard stopped != nil else { return }
      if host.needsKeyExport {
        let effect =
          host.awaitsKeyExport ? "backups stay on this host until you" : "to restore a copy,"
        steps.printStep("backup key", "\(effect) \(BackupKey.exportAdvice)")
      }
      await access.printPodSecurityExemptions()
    } catch {
      throw CommandError(
        "the backup before the upgrade failed: \(error.messageWithoutAdvice)",
        advice: "nothing was upgraded; fix the error, or use --skip-backup")
    }
  }
}
