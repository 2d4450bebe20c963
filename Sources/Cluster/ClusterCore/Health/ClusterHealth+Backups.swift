import Base

/// The health checks of backups and restores.
extension ClusterHealth {
  private static let retryFix = "fix the cause, then run 'keelson backups run' on that host"

  /// The backup status of each current host whose scheduled backups are on.
  var scheduledBackups: [HostBackupStatus] {
    (snapshot.backups ?? []).filter { $0.interval != nil && host(named: $0.host) != nil }
  }

  var lastBackup: (host: String, success: HostBackupStatus.Success)? {
    (snapshot.backups ?? []).compactMap { record in record.lastSuccess.map { (record.host, $0) } }
      .max { $0.1.time < $1.1.time }
  }

  mutating func checkBackups() {
    if let other = snapshot.hosts.compactMap({ $0.report?.otherCluster }).min() {
      add(
        .duplicateCluster,
        "a restore has created two clusters with the same keys and workloads; the other one is "
          + "running on \(other)",
        fix: "run 'keelson down' on the store and control plane hosts of the cluster that you do "
          + "not want to keep; see 'keelson help backups'")
    }
    let last = scheduledBackups.compactMap(\.lastSuccess).max { $0.time < $1.time }
    if let omitted = last?.omittedVolumes {
      add(
        .backupIncomplete, omitted.message(about: "the last scheduled backup"),
        fix: omitted.fix + "\nthen run 'keelson backups run' on a control plane host")
    }
    if scheduledBackups.contains(where: \.isPaused) {
      add(.backupsPaused, BackupSettings.pauseMessage, fix: BackupSettings.pauseFix)
    }
    for record in scheduledBackups { check(record) }
    checkAgeOfLastBackup()
  }

  private mutating func check(_ record: HostBackupStatus) {
    let host = record.host
    if let failure = record.lastFailure {
      let age = now.timeText(since: failure.time)
      add(
        .backupFailed, host: host,
        "the scheduled backup on \(host) failed \(age) ago: \(failure.message)", fix: Self.retryFix)
    }
    if let omitted = record.lastSuccess?.omittedData.first {
      add(
        .backupIncomplete, host: host, "the last backup on \(host) does not contain \(omitted)",
        fix: Self.retryFix)
    }
    if record.lastSuccess?.isEncrypted == false,
      snapshot.hosts.contains(where: { $0.report?.encryptsStore == true })
    {
      add(
        .backupNotEncrypted, host: host,
        "the store is encrypted at rest, but the last backup on \(host) is not",
        fix: "run 'keelson backups config --passphrase-file FILE' and 'keelson backups run' on "
          + "that host, and delete the unencrypted backups")
    }
    if record.awaitsKeyExport {
      add(
        .backupsPaused, host: host,
        "the backups of \(host) stay in the cluster directory, because their key has not been "
          + "exported",
        fix: "run 'keelson backups export-key FILE' on that host, and keep FILE outside the cluster"
      )
    }
    if let result = record.lastTestRestore, result.outcome == .failed {
      add(
        .rehearsalFailed, host: host,
        "the rehearsal of a backup on \(host) failed: \(result.message)", fix: Self.retryFix)
    }
  }

  private mutating func checkAgeOfLastBackup() {
    guard let interval = scheduledBackups.compactMap({ $0.interval?.components.seconds }).min(),
      let since = scheduledBackups.map(\.since).min()
    else { return }
    let start = max(lastBackup?.success.time ?? since, since)
    let hosts = scheduledBackups.map(\.host)
    // A host that has just started needs time to catch up on a missed backup.
    let uptime = hosts.compactMap { host(named: $0)?.report?.uptimeSeconds }.max()
    guard (now.seconds(since: start) - 60) / 2 > interval, uptime ?? .max > 600 else { return }
    add(
      .backupTooOld,
      "no backup has succeeded for \(now.timeText(since: start)), but one is scheduled every "
        + UnitFormatter.formatDuration(seconds: interval),
      fix: "run 'keelson backups run' on \(hosts.joined(separator: ", ")), and see 'keelson help "
        + "scheduled-backups'")
  }
}
