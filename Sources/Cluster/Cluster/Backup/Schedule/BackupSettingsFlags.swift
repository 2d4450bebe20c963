import Base
import ClusterCore
import CommandKit
import Linux

/// The flags of `keelson backups config`. A flag that is not given leaves its setting unchanged.
struct BackupSettingsFlags {
  let values: FlagValues
  let directory: ClusterDirectory

  static func declare(in flags: inout FlagSet) {
    flags.declare("schedule", .text, help: "take scheduled backups: \"on\" or \"off\"")
    flags.declare("interval", .duration, help: "time between backups, at least 1m (initially 12h)")
    flags.declare(
      "retention", .integer, help: "number of backups that each host keeps (initially 5)")
    flags.declare(
      "at", .text, help: "time of day of a backup, as HH:MM in UTC; \"\" selects any time")
    flags.declare(
      "rehearsal-interval", .duration,
      help: "time between tests of a new backup (initially 168h); 0 turns them off")
    flags.declare("keep-daily", .integer, help: "also keep the last backup of this many days")
    flags.declare("keep-weekly", .integer, help: "also keep the last backup of this many weeks")
    flags.declare("s3-prune", .boolean, help: "delete expired backups in S3 (initially true)")
    flags.declare(
      "directory", .text,
      help: "absolute path of the backup directory on each host; \"\" selects DIR/backups")
    flags.declare("volumes", .boolean, help: "include the data of PersistentVolumes")
    flags.declare(
      "passphrase-file", .text,
      help: "file with the passphrase that encrypts the backups; \"\" selects the backup key")
    flags.declare("plaintext", .boolean, help: "do not encrypt the backups")
    flags.declare(
      "s3", .text,
      help: "also upload the backups to s3://BUCKET/PREFIX, with the credentials in "
        + "$AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY; \"\" turns uploads off")
    flags.declare(
      "resume", .boolean, help: "after a restore on a new host, use the directory and S3 again")
    S3Flags.declare(in: &flags)
  }

  func apply(to settings: inout BackupSettings) throws {
    func set<Value>(_ setting: inout Value, _ flag: String, _ parse: (String) throws -> Value)
      rethrows
    {
      if values.isGiven(flag) { setting = try parse(flag) }
    }
    try set(&settings.isEnabled, "schedule", isOn)
    try set(&settings.interval, "interval") { try interval($0, allowsZero: false) }
    try set(&settings.testRestoreInterval, "rehearsal-interval") {
      try interval($0, allowsZero: true)
    }
    try set(&settings.minuteOfDay, "at") { try values.nonEmptyText($0).map(minuteOfDay) }
    let seconds = settings.interval.components.seconds
    if settings.minuteOfDay != nil, max(seconds, 86_400) % min(seconds, 86_400) != 0 {
      throw InvalidFlagError("--at requires an --interval that divides 24h or is a multiple of it")
    }
    try set(&settings.dailyRetention, "keep-daily") { try count($0, atLeast: 0) }
    try set(&settings.weeklyRetention, "keep-weekly") { try count($0, atLeast: 0) }
    try set(&settings.retention, "retention") { try count($0, atLeast: 1) }
    set(&settings.prunesS3, "s3-prune", values.boolean)
    set(&settings.includesVolumes, "volumes", values.boolean)
    try set(&settings.directory, "directory") {
      try values.nonEmptyText($0).flatMap(parseBackupDirectory)
    }
    try set(&settings.passphrase, "passphrase-file") {
      try values.nonEmptyText($0).map { try BackupPassphrase(file: $0).secret }
    }
    if values.isGiven("plaintext") || values.isGiven("passphrase-file") {
      settings.isPlaintext = try values.requestsPlaintextBackups()
      if settings.isPlaintext { settings.passphrase = nil }
    }
    if values.nonEmptyText("s3") == nil, let flag = S3Flags.names.first(where: values.isGiven) {
      throw InvalidFlagError("--\(flag) requires --s3 s3://BUCKET/PREFIX")
    }
    try set(&settings.s3, "s3") { try values.nonEmptyText($0).map(s3Destination) }
    let hasInheritedDestination =
      settings.s3 != nil && !values.isGiven("s3")
      || settings.directory != nil && !values.isGiven("directory")
    if values.boolean("resume") || !hasInheritedDestination { settings.isPaused = false }
  }

  /// Whether a flag changes where the backups go, or how they are encrypted.
  var changesStorage: Bool {
    ["directory", "s3", "passphrase-file", "plaintext"].contains(where: values.isGiven)
  }

  /// Describes the settings without their secrets.
  static func summary(_ settings: BackupSettings, directory: ClusterDirectory) throws -> String {
    let key =
      try directory.storeKey() == nil ? "the backup key" : "this host's store encryption key"
    func onOffText(_ isOn: Bool) -> String { isOn ? "on" : "off" }
    let s3 = settings.s3.map {
      "\($0.location) at \($0.connectionSettings.endpoint) (\($0.connectionSettings.region))"
    }
    let time = settings.minuteOfDay.map {
      "\(WallTime(milliseconds: Int64($0) * 60_000).rfc3339.dropFirst(11).prefix(5)) UTC"
    }
    let (rehearsal, isEncrypted) = (settings.testRestoreInterval, !settings.isPlaintext)
    return TextTable.plain.text([
      ["Schedule:", onOffText(settings.isEnabled)], ["Interval:", settings.interval.goText],
      ["Retention:", "\(settings.retention)"],
      ["Directory:", settings.directory ?? directory.backups],
      ["Volumes:", onOffText(settings.includesVolumes)],
      ["Encryption:", settings.usesBackupKey ? "on, with \(key)" : onOffText(isEncrypted)],
      ["S3:", s3 ?? "off"],
      ["S3 pruning:", onOffText(settings.prunesS3)], ["Time of day:", time ?? "any"],
      ["Also kept:", "\(settings.dailyRetention) daily, \(settings.weeklyRetention) weekly"],
      ["Rehearsal:", rehearsal == .zero ? "off" : "every \(rehearsal.goText)"],
    ])
  }

  private func isOn(_ flag: String) throws -> Bool {
    if ["on", "off"].contains(values.text(flag)) { return values.text(flag) == "on" }
    throw InvalidFlagError("--\(flag): must be \"on\" or \"off\"")
  }

  private func interval(_ flag: String, allowsZero: Bool) throws -> Duration {
    if allowsZero, values.duration(flag) == .zero { return .zero }
    let interval = Duration.seconds(values.duration(flag).components.seconds)
    if BackupSettings.intervals.contains(interval) { return interval }
    throw InvalidFlagError("--\(flag): must be \(allowsZero ? "0, or " : "")between 1m and 8784h")
  }

  private func count(_ flag: String, atLeast minimum: Int) throws -> Int {
    let (count, maximum) = (Int(values.integer(flag)), BackupSettings.retentions.upperBound)
    if (minimum...maximum).contains(count) { return count }
    throw InvalidFlagError("--\(flag): must be between \(minimum) and \(maximum)")
  }

  private func minuteOfDay(_ text: String) throws -> Int {
    guard let parts = text.split(atFirst: ":"), parts.after.utf8.count == 2,
      let hour = UInt8(parts.before), hour < 24, let minute = UInt8(parts.after), minute < 60
    else { throw InvalidFlagError("--at: expected a time in UTC, such as 03:30") }
    return Int(hour) * 60 + Int(minute)
  }

  /// Returns nil for the default directory.
  private func parseBackupDirectory(_ text: String) throws -> String? {
    guard text.hasPrefix(bytes: "/") else {
      throw InvalidFlagError("--directory: must be an absolute path")
    }
    let path = "/" + text.split(byte: "/").joined(separator: "/")
    let resolved = try resolvedDirectory(path)
    if resolved == directory.backups { return nil }
    guard !(resolved + "/").hasPrefix(bytes: directory.path + "/") else {
      throw InvalidFlagError(
        "--directory: must be outside \(directory.path), because 'keelson reset' deletes its files")
    }
    try MountChecks.requireMounted(path, for: "use the backup directory")
    try CommandError.withContext("cannot create the backup directory \(path)") {
      try Files.makeDirectories(path)
    }
    if try Files.status(path).device == Files.status(directory.path).device {
      printError(
        "Warning: \(path) is on the same file system as the cluster, so the backups are lost with "
          + "it; if this is a network share, mount it first")
    }
    return path
  }

  private func s3Destination(_ url: String) throws -> BackupSettings.S3Destination {
    guard let location = try S3Flags.parseLocation(url)?.appending("") else {
      throw InvalidFlagError("--s3: expected a URL such as s3://BUCKET/PREFIX")
    }
    return .init(location: location, access: try S3Flags.connectionSettings(values))
  }
}
