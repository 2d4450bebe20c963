import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux

extension Command {
  public static let backup = Command(
    "backup", summary: "Back up the cluster's store, keys and settings to one file.",
    operands: .files
  ) {
    var flags = FlagSet.forClusterCommand("keelson backup", operands: "[FILE | s3://BUCKET/KEY]")
    flags.declare(
      "passphrase-file", .text,
      help: "file with a passphrase that encrypts the backup instead of the cluster's backup key")
    flags.declare(
      "plaintext", .boolean,
      help: "do not encrypt the backup, which contains all Secrets and the private keys of the CAs")
    flags.declare("overwrite", .boolean, help: "replace FILE if it is a backup")
    flags.declare(
      "verify", .boolean, help: "verify and describe the backup in FILE instead of writing one")
    flags.declare("volumes", .boolean, help: "include the data of PersistentVolumes")
    S3Flags.declare(in: &flags)
    return flags
  } runAsync: { values, loop in
    guard values.operands.count <= 1 else { throw InvalidFlagError("expected at most one file") }
    let steps = StepPrinter()
    if values.boolean("verify") {
      guard let path = values.operands.first else {
        throw InvalidFlagError("--verify: expected a file")
      }
      let file = try await UnverifiedBackupFile.open(path, values: values, steps: steps, loop: loop)
      printOutput(try file.verify(steps: steps).summary)
      return 0
    }
    let directory = try ClusterDirectory(clusterPath(values))
    let (isPlaintext, volumes) = (try values.requestsPlaintextBackups(), values.boolean("volumes"))
    var backup = ClusterBackup(
      plan: try ClusterPlan.readExisting(in: directory), directory: directory, loop: loop,
      passphrase: try values.backupPassphrase(), overwrites: values.boolean("overwrite"),
      steps: steps, keepsReserve: volumes)
    if backup.passphrase == nil, !isPlaintext {
      try backup.plan.requireCAKeys()
      let key = try await BackupKey(backup.access)
      try key.requireExported()
      backup.passphrase = key.passphrase
    }
    let stopped = try await TemporaryStoreMembers(ifNeededBy: backup)
    defer { stopped?.stopAndRemoveFiles() }
    backup.endpoints = stopped?.endpoints
    let archive: BackupArchive
    if let s3 = try S3Backup(values.operands.first, values: values, steps: steps, loop: loop) {
      archive = try await s3.write(backup, includingVolumes: volumes)
    } else {
      let path = try backupPath(values.operands.first ?? ".", defaultName: backup.defaultName)
      archive = try await backup.write(to: path, includingVolumes: volumes)
    }
    steps.printHeading(archive.summary)
    let isComplete = reportOmissions(volumes: archive.omittedVolumes, data: archive.omittedHostData)
    if stopped == nil { await backup.recordManualBackup(archive) }
    return isComplete ? 0 : 1
  }

  /// Prints what a new backup lacks, and returns whether it is complete.
  static func reportOmissions(volumes: OmittedVolumes?, data: [String]) -> Bool {
    volumes?.warn(about: "the backup")
    for reason in data { printError("Warning: the backup does not contain \(reason)") }
    return volumes == nil && data.isEmpty
  }
}

/// Returns the absolute path of the backup file, which has the default name in a directory.
private func backupPath(_ path: String, defaultName: String) throws -> String {
  if path == "-" { throw InvalidFlagError("a backup cannot be written to standard output") }
  switch (try? Files.status(path))?.kind {
  case .directory: return try resolvedDirectory(path) + "/" + defaultName
  case nil, .file: return try absolutePath(path)
  default: throw CommandError("cannot create the backup \(path): it is not a regular file")
  }
}

extension BackupArchive {
  var summary: String {
    let volumeBytes = entries.filter { !$0.path.hasPrefix(bytes: HostDataDirectory.prefix) }
      .filter { $0.path.hasPrefix(bytes: BackupFormat.volumesPrefix) }.map(\.sizeBytes)
    let volumes = volumeBytes.isEmpty ? "not included" : formatMebibytes(volumeBytes.reduce(0, +))
    let data = hostData.map { "\($0) (\(formatMebibytes(sizeBytes(below: $0.entryPrefix))))" }
    let omitted = omittedVolumes.map { "; incomplete, without \($0.text)" } ?? ""
    let plan = try? ClusterPlan(decoding: clusterFiles["cluster.json"] ?? Bytes())
    let storeKey =
      plan?.members.isEmpty == true
      ? "; no store encryption key, because \(manifest.host) has no store member" : ""
    let protection =
      isEncrypted ? "yes" : "no; the file contains all Secrets and the private keys of the CAs"
    return """
      Backup:     \(name) (\(formatMebibytes(sizeBytes)), verified)
      Created:    \(manifest.created.rfc3339) on \(manifest.host) by Keelson \(manifest.version)
      Store:      revision \(manifest.revision), \(formatMebibytes(snapshotBytes))\(storeKey)
      Files:      \(clusterFiles.count) keys, certificates and settings from \(manifest.directory)
      Volumes:    \(volumes)\(omitted)
      Other data: \(data.isEmpty ? "none" : data.joined(separator: ", "))
      Encrypted:  \(protection)
      """
  }
}
