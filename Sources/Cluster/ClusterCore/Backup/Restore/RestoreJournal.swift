import Base

/// The saved progress of a restore that has started to change a host and has not finished.
public struct RestoreJournal: Hashable, JSONRecord {
  /// The `BackupManifest.identifier` of the archive.
  public var archive: String
  /// Whether the cluster directory was empty before the first attempt.
  public var isNewHost: Bool
  /// Whether all restored data is in place, so that only the start remains.
  public var isInstalled = false

  public init(archive: String, isNewHost: Bool) {
    (self.archive, self.isNewHost) = (archive, isNewHost)
  }

  public static let jsonDefaults = RestoreJournal(archive: "", isNewHost: false)
  public static let jsonMembers: Members = [
    .required("archive", \.archive), .required("isNewHost", \.isNewHost),
    .optional("isInstalled", \.isInstalled),
  ]
}

extension BackupManifest {
  /// Distinguishes this backup from every other.
  public var identifier: String { "\(cluster)/\(host)/\(created.milliseconds)" }
}
