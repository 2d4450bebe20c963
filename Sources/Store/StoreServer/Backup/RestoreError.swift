import Base
public import KVStore
public import Linux

/// Why a backup cannot be read or restored. Nothing was changed.
public enum RestoreError: Error {
  case system(String, Errno)
  case checksumMissing(String)
  case checksumWrong(String)
  case backup(String, BackupError)
  /// The backup is one of etcd, and nobody has said who may do what.
  case rolesUnknown(String)
  case directoryNotEmpty(String)
  /// `--in-place` names a directory that does not tell whose it is.
  case noMember(String)
  /// The directory was last restored from this backup, skipping as many revisions.
  case restoredBefore(String, skipped: Int64)
  /// The directory has handed out revisions that the restored one would come to again.
  case revisionsInUse(String, reached: Int64, enough: Int64)
  /// The directory is encrypted, and no key file was given.
  case keyFileNeeded(String)
  case flags(ConfigurationError)
  /// The roles' file or the data directory failed, as they can at a member's start.
  case start(description: String)
}

extension RestoreError: CustomStringConvertible {
  /// What happened, where, and what to do about it.
  public var description: String {
    switch self {
    case .system(let path, let error): "\(path): \(error)"
    case .checksumMissing(let path):
      "\(path) does not end with a checksum. It was cut short, or it is a copy of etcd's "
        + "member/snap/db: restore such a copy with --skip-hash-check."
    case .checksumWrong(let path): "\(path) does not match its SHA-256: take another backup."
    case .backup(let path, let error): "\(path) \(Self.text(of: error))"
    case .rolesUnknown(let path):
      "\(path) is a backup of etcd, which has no certificate roles: every client could do "
        + "everything. Say which with --certificate-roles FILE, or --certificate-roles none."
    case .directoryNotEmpty(let path):
      "data-dir \"\(path)\" is not empty. Choose another, or take its place with --in-place."
    case .noMember(let path):
      "data-dir \"\(path)\" does not name its member and its peers. Restore into an empty one, "
        + "with --name, --initial-cluster and --initial-advertise-peer-urls."
    case .restoredBefore(let path, let skipped):
      "data-dir \"\(path)\" was already restored from this backup. To go back to it once more, "
        + "give every member a --bump-revision well above \(skipped)."
    case .revisionsInUse(let path, let reached, let enough):
      "data-dir \"\(path)\" has reached revision \(reached), so clients could see revisions twice. "
        + "Give every member the same larger --bump-revision, such as \(enough)."
    case .keyFileNeeded(let path):
      "data-dir \"\(path)\" is encrypted. Give its --encryption-key-file, so that it stays so."
    case .flags(let error): error.description
    case .start(let description): description
    }
  }

  private static func text(of error: BackupError) -> String {
    switch error {
    case .file(.notBolt): "is no backup of Keelson or etcd. If it is compressed, unpack it first."
    case .file(.truncated(let page)): "is cut short or unreadable at page \(page)."
    case .file(.damaged(let page)): "is damaged at page \(page)."
    case .noKeys: "is a bbolt file, but not one of etcd: it has no bucket \"key\"."
    case .damaged(let bucket): "is damaged in its bucket \"\(bucket)\"."
    case .leaseMissing(let id): "is damaged: it lacks the lease \(String(id, radix: 16)) of a key."
    }
  }
}
