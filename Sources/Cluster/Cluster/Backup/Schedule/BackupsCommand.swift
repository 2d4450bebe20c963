import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux

extension Command {
  public static let backups = Command(
    CommandTable(
      program: "keelson backups", summary: "List and configure scheduled backups.",
      rows: [
        backupsList, backupsConfig, backupsRun, backupsExportKey, backupsScheduled,
        TestRestoreProcess.command,
      ],
      defaultVerb: "list"),
    name: "backups")

  private static let backupsList = Command(
    "list", aliases: ["ls"], summary: "List the backups on this host and in S3."
  ) {
    var flags = FlagSet.forClusterCommand("keelson backups list", operands: "[s3://BUCKET/PREFIX]")
    S3Flags.declare(in: &flags)
    return flags
  } runAsync: { values, loop in
    var list = BackupList(directory: try ClusterDirectory(clusterPath(values)), loop: loop)
    // After an error, print the backups that were found before it.
    defer { list.printTable() }
    if values.operands.isEmpty {
      try await list.addAllBackups()
    } else if values.operands.count == 1, let prefix = try S3Flags.parseLocation(values.operands[0])
    {
      try await list.addObjects(in: prefix, access: S3Flags.connectionSettings(values))
    } else {
      throw InvalidFlagError("expected no argument, or one URL such as s3://BUCKET/PREFIX")
    }
    if list.rows.isEmpty { printError("No backups found.") }
    return 0
  }

  private static let backupsConfig = Command(
    "config", summary: "Show or change the cluster's settings for scheduled backups."
  ) {
    var flags = FlagSet.forClusterCommand("keelson backups config")
    BackupSettingsFlags.declare(in: &flags)
    return flags
  } runOnCluster: { values, plan, directory, loop in
    try plan.requireCAKeys()
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    var stored = try await StoredBackupSettings(from: access)
    let old = stored.settings
    let flags = BackupSettingsFlags(values: values, directory: directory)
    try flags.apply(to: &stored.settings)
    if values.isGiven("s3"), let s3 = stored.settings.s3 {
      // List the prefix, so that wrong settings are rejected before they are saved.
      _ = try await S3Client(s3.connectionSettings, in: directory, loop: loop).list(s3.location)
      if s3.connectionSettings.sessionToken != nil {
        printError(
          "Warning: uploads will fail when AWS_SESSION_TOKEN expires, usually within hours; "
            + "use permanent credentials")
      }
    }
    if stored.settings.includesVolumes, !old.includesVolumes { try plan.requireControlPlane() }
    if flags.changesStorage, stored.settings.leavesCluster, stored.settings.usesBackupKey {
      try await BackupKey(access).requireExported()
    }
    if stored.settings != old {
      try await stored.save(to: access)
      try Files.replace(directory.backupTriggerFile, with: Bytes())
    }
    printOutput(
      try BackupSettingsFlags.summary(stored.settings, directory: directory), terminator: "")
    if stored.settings.isPaused { BackupSettings.warnBackupsArePaused() }
    return 0
  }

  private static let backupsRun = Command(
    "run", summary: "Take a backup now, with the settings of scheduled backups."
  ) {
    .forClusterCommand("keelson backups run")
  } runOnCluster: { _, plan, directory, loop in
    try plan.requireCAKeys()
    let backup = ScheduledBackup(plan: plan, directory: directory, loop: loop, steps: StepPrinter())
    guard let success = try await backup.run(isForced: true) else { return 0 }
    let size = formatMebibytes(UInt64(clamping: success.sizeBytes))
    printOutput("\nSaved \(success.location) (\(size)).")
    let record = backup.schedule.backupStatus
    if record.isPaused { BackupSettings.warnBackupsArePaused() }
    let isComplete = reportOmissions(volumes: success.omittedVolumes, data: success.omittedData)
    if record.lastTestRestore?.outcome == .failed { try record.lastTestRestore?.requirePassed() }
    guard record.awaitsKeyExport else { return isComplete ? 0 : 1 }
    throw CommandError(
      "the backup stays in the cluster directory, because its key has not been exported",
      advice: BackupKey.exportAdvice)
  }

  private static let backupsExportKey = Command(
    "export-key", summary: "Save the key that decrypts backups, to keep it outside the cluster.",
    operands: .files
  ) {
    .forClusterCommand("keelson backups export-key", operands: "FILE | -")
  } runAsync: { values, loop in
    guard values.operands.count == 1, let path = values.operands.first else {
      throw InvalidFlagError("expected one file, or - for standard output")
    }
    let directory = try ClusterDirectory(clusterPath(values))
    let plan = try ClusterPlan.readExisting(in: directory)
    try plan.requireCAKeys()
    guard try path == "-" || !resolvedDirectory(path).hasPrefix(bytes: directory.path + "/") else {
      throw InvalidFlagError(
        "\(path): must be outside \(directory.path), which already has the key")
    }
    let key = try await BackupKey(StoreClientFactory(plan: plan, directory: directory, loop: loop))
    try await key.export { keys in
      guard path != "-" else { return try StandardStream.output.write(keys) }
      guard try !Files.exists(path) || Files.status(path).kind == .file && Files.read(path) == keys
      else {
        throw CommandError(
          "cannot save the key: \(path) exists, and may be another key", advice: "choose a new file"
        )
      }
      try Files.update(try absolutePath(path), to: keys)
    }
    try Files.replace(directory.backupTriggerFile, with: Bytes())
    printError(
      "Keep \(path == "-" ? "this key" : path) outside the cluster. To restore a backup on another "
        + "host, pass it to --passphrase-file.")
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
      guard let success = try await backup.run(isForced: false) else { return 0 }
      logger.info("backup saved", ["location": success.location, "bytes": success.sizeBytes])
      if let omitted = success.omittedVolumes {
        logger.warn("backup is incomplete", ["omitted": omitted.text])
      }
      return 0
    } catch {
      logger.error("failed to take a scheduled backup", ["error": "\(error)"])
      return 1
    }
  }
}
