import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux

extension Command {
  public static let backups = Command(
    CommandTable(
      program: "keelson backups", summary: "List and configure scheduled backups.",
      rows: [backupsList, backupsConfig, backupsRun, backupsScheduled, TestRestoreProcess.command],
      defaultVerb: "list"),
    name: "backups")

  private static let backupsList = Command(
    "list", aliases: ["ls"], summary: "List the backups on this host and in S3."
  ) {
    var flags = FlagSet.forClusterCommand("keelson backups list", operands: "[s3://BUCKET/PREFIX]")
    S3Flags.declare(in: &flags)
    return flags
  } runAsync: { values, loop in
    var list = BackupList()
    defer { list.printTable() }
    guard let operand = values.operands.first else {
      try await list.addAllBackups(of: ClusterDirectory(clusterPath(values)), loop: loop)
      return 0
    }
    guard values.operands.count == 1, let location = try S3Flags.parseLocation(operand) else {
      throw InvalidFlagError("expected no argument, or one URL such as s3://BUCKET/PREFIX")
    }
    try list.addS3Backups(location, access: S3Flags.connectionSettings(values))
    return 0
  }

  private static let backupsConfig = Command(
    "config", summary: "Show or change the cluster's settings for scheduled backups."
  ) {
    var flags = FlagSet.forClusterCommand("keelson backups config")
    BackupSettingsFlags.declare(in: &flags)
    return flags
  } runOnCluster: { values, plan, directory, loop in
    try plan.requireControlPlane()
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    var stored = try await StoredBackupSettings(from: access)
    let old = stored.settings
    try BackupSettingsFlags(values: values, directory: directory).apply(to: &stored.settings)
    if stored.settings != old {
      try await stored.save(to: access)
      try Files.replace("\(directory.run)/\(BackupTimer.triggerName)", with: Bytes())
    }
    printOutput(
      try BackupSettingsFlags.summary(stored.settings, directory: directory), terminator: "")
    if stored.settings.isPaused { BackupSettings.warnBackupsArePaused() }
    if stored.settings.s3 != nil, stored.settings.passphrase == nil {
      let risk =
        try directory.storeKey() == nil
        ? "are not encrypted, and contain the cluster's keys and Secrets;"
        : "cannot be restored without the store encryption key; keep a copy elsewhere, or"
      printError("Warning: the backups in S3 \(risk) use --passphrase-file")
    }
    return 0
  }

  private static let backupsRun = Command(
    "run", summary: "Take a backup now, with the settings of scheduled backups."
  ) {
    .forClusterCommand("keelson backups run")
  } runOnCluster: { _, plan, directory, loop in
    try plan.requireControlPlane()
    let backup = ScheduledBackup(plan: plan, directory: directory, loop: loop, steps: StepPrinter())
    if let success = try await backup.run(isForced: true) {
      printOutput(
        "\nSaved \(success.location) (\(formatMebibytes(UInt64(clamping: success.sizeBytes)))).")
      let record = backup.savedSchedule().backupStatus
      if record.isPaused { BackupSettings.warnBackupsArePaused() }
      success.omittedVolumes?.warn(about: "the backup")
      if record.lastTestRestore?.outcome == .failed { try record.lastTestRestore?.requirePassed() }
      for reason in success.omittedData {
        printError("Warning: the backup does not contain \(reason)")
      }
      if success.omittedVolumes != nil || !success.omittedData.isEmpty { return 1 }
    }
    return 0
  }

  private static let backupsScheduled = Command(
    "__scheduled", summary: "Take a backup if one is due (started by the cluster supervisor)."
  ) {
    .forClusterCommand("keelson backups __scheduled")
  } runOnCluster: { _, plan, directory, loop in
    let logger = Logger("backup")
    do {
      let backup = ScheduledBackup(plan: plan, directory: directory, loop: loop)
      if let success = try await backup.run(isForced: false) {
        logger.info("backup saved", ["location": success.location, "bytes": success.sizeBytes])
        if let omitted = success.omittedVolumes {
          logger.warn("backup is incomplete", ["omitted": omitted.text])
        }
      }
      return 0
    } catch {
      logger.error("failed to take a scheduled backup", ["error": "\(error)"])
      return 1
    }
  }
}
