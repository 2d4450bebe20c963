import Base

/// The health checks of backups and restores.
extension ClusterHealth {
  /// The backup status of each current host whose scheduled backups are on.
  var scheduledBackups: [HostBackupStatus] {
    let names = Set(snapshot.hosts.map(\.name))
    return (snapshot.backups ?? []).filter { $0.interval != nil && names.contains($0.host) }
  }

  var lastBackup: (host: String, success: HostBackupStatus.Success)? {
    (snapshot.backups ?? []).compactMap { record in record.lastSuccess.map { (record.host, $0) } }
      .max { $0.1.time < $1.1.time }
  }

  func ageInSeconds(of time: WallTime) -> Int64 { (now.milliseconds - time.milliseconds) / 1000 }

  var backupFindings: [HealthFinding] {
    [
      duplicateCluster, failedBackups, incompleteBackup, omittedData, unencryptedBackups,
      pausedBackups, backupsAwaitingKeyExport, failedTestRestores,
    ].flatMap(\.self)
  }

  private var unencryptedBackups: [HealthFinding] {
    guard snapshot.hosts.contains(where: { $0.report?.encryptsStore == true }) else { return [] }
    return scheduledBackups.filter { $0.lastSuccess?.isEncrypted == false }.map {
      HealthFinding(
        .backupNotEncrypted, host: $0.host,
        "the store is encrypted at rest, but the last backup on \($0.host) is not",
        fix:
          "run 'keelson backups config --passphrase-file FILE' and 'keelson backups run' on that "
          + "host, and delete the unencrypted backups")
    }
  }

  private var pausedBackups: [HealthFinding] {
    guard scheduledBackups.contains(where: \.isPaused) else { return [] }
    return [
      HealthFinding(.backupsPaused, BackupSettings.pauseMessage, fix: BackupSettings.pauseFix)
    ]
  }

  private var backupsAwaitingKeyExport: [HealthFinding] {
    scheduledBackups.filter(\.awaitsKeyExport).map {
      HealthFinding(
        .backupsPaused, host: $0.host,
        "the backups of \($0.host) stay in the cluster directory, because their key has not been "
          + "exported",
        fix: "run 'keelson backups export-key FILE' on that host, and keep FILE outside the cluster"
      )
    }
  }

  var testRestoreText: String? {
    scheduledBackups.compactMap(\.lastTestRestore).max { $0.time < $1.time }.map {
      "\($0.outcome.rawValue) \(UnitFormatter.formatDuration(seconds: ageInSeconds(of: $0.time))) ago: \($0.message)"
    }
  }

  private var failedTestRestores: [HealthFinding] {
    scheduledBackups.compactMap { record in
      guard let result = record.lastTestRestore, result.outcome == .failed else { return nil }
      return HealthFinding(
        .rehearsalFailed, host: record.host,
        "the rehearsal of a backup on \(record.host) failed: \(result.message)",
        fix: "fix the cause, then run 'keelson backups run' on that host")
    }
  }

  private var incompleteBackup: [HealthFinding] {
    let last = scheduledBackups.compactMap(\.lastSuccess).max { $0.time < $1.time }
    guard let omitted = last?.omittedVolumes else { return [] }
    return [
      HealthFinding(
        .backupIncomplete, omitted.message(about: "the last scheduled backup"),
        fix: omitted.fix + "\nthen run 'keelson backups run' on a control plane host")
    ]
  }

  private var omittedData: [HealthFinding] {
    scheduledBackups.compactMap { record in
      record.lastSuccess?.omittedData.first.map {
        HealthFinding(
          .backupIncomplete, host: record.host,
          "the last backup on \(record.host) does not contain \($0.printable)",
          fix: "fix the cause, then run 'keelson backups run' on that host")
      }
    }
  }

  private var failedBackups: [HealthFinding] {
    let fix = "fix the cause, then run 'keelson backups run' on that host"
    let failures = scheduledBackups.compactMap { record in
      record.lastFailure.map {
        HealthFinding(
          .backupFailed, host: record.host,
          "the scheduled backup on \(record.host) failed \(UnitFormatter.formatDuration(seconds: ageInSeconds(of: $0.time)))"
            + " ago: \($0.message)", fix: fix)
      }
    }
    guard let interval = scheduledBackups.compactMap({ $0.interval?.components.seconds }).min(),
      let since = scheduledBackups.map(\.since).min()
    else { return failures }
    let missing = ageInSeconds(of: max(lastBackup?.success.time ?? since, since))
    // A host that has just started needs time to catch up on a missed backup.
    let uptime = snapshot.hosts.filter { host in scheduledBackups.contains { $0.host == host.name }
    }
    .compactMap { $0.report?.uptimeSeconds }.max()
    guard (missing - 60) / 2 > interval, uptime ?? .max > 600 else { return failures }
    return failures + [
      HealthFinding(
        .backupTooOld,
        "no backup has succeeded for \(UnitFormatter.formatDuration(seconds: missing)), but one is scheduled "
          + "every \(UnitFormatter.formatDuration(seconds: interval))",
        fix:
          "run 'keelson backups run' on \(scheduledBackups.map(\.host).joined(separator: ", ")), "
          + "and see 'keelson help scheduled-backups'")
    ]
  }

  private var duplicateCluster: [HealthFinding] {
    guard let other = snapshot.hosts.compactMap({ $0.report?.otherCluster }).min() else {
      return []
    }
    return [
      HealthFinding(
        .duplicateCluster,
        "a restore has created two clusters with the same keys and workloads; the other one is "
          + "running on \(other)",
        fix: "run 'keelson down' on the store and control plane hosts of the cluster that you do "
          + "not want to keep; see 'keelson help backups'")
    ]
  }
}
