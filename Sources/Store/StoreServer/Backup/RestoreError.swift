import Base
public import KVStore
public import Linux

/// Why a backup cannot be read or restored. Nothing was changed.
public enum RestoreError: Error {
  case system(String, Errno)
  case checksumMissing(String)
  case checksumWrong(String)
  case backup(String, BackupError)
  /// The backup is from etcd, and `--certificate-roles` was not given.
  case rolesUnknown(String)
  case directoryNotEmpty(String)
  /// The directory for `--in-place` has no member ID and member list.
  case noMember(String)
  /// The directory was last restored from this backup with the same revision bump.
  case restoredBefore(String, skipped: Int64)
  /// The restored store would reuse revisions that the directory has already issued.
  case revisionsInUse(String, reached: Int64, suggestedBump: Int64)
  /// The directory is encrypted, and no key file was given.
  case keyFileNeeded(String)
  case flags(ConfigurationError)
  /// An error in the roles file or the data directory that can also occur at startup.
  case start(description: String)
}

extension RestoreError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .system(let path, let error): "\(path): \(error)"
    case .checksumMissing(let path):
      "\(path) does not end with a checksum. The file is truncated, or it is a copy of etcd's "
        + "member/snap/db. To restore such a copy, add --skip-hash-check."
    case .checksumWrong(let path):
      "\(path) does not match its SHA-256 checksum. Use another snapshot."
    case .backup(let path, let error): "\(path) \(Self.errorMessage(of: error))"
    case .rolesUnknown(let path):
      "\(path) is an etcd snapshot and has no certificate roles (permissions of client "
        + "certificates), so every client would have full access. Specify --certificate-roles "
        + "FILE, or --certificate-roles none to accept this."
    case .directoryNotEmpty(let path):
      "data-dir \"\(path)\" is not empty. Choose another directory, or overwrite this one with "
        + "--in-place."
    case .noMember(let path):
      "data-dir \"\(path)\" does not contain the member's ID and member list, which "
        + "--in-place requires. Restore into an empty directory with --name, --initial-cluster "
        + "and --initial-advertise-peer-urls."
    case .restoredBefore(let path, let skipped):
      "data-dir \"\(path)\" was already restored from this snapshot. To restore it again, "
        + "set --bump-revision well above \(skipped), to the same value on every member."
    case .revisionsInUse(let path, let reached, let suggestedBump):
      "data-dir \"\(path)\" has reached revision \(reached), so the restored store could "
        + "reuse revisions. Use a larger --bump-revision, such as \(suggestedBump), with the same "
        + "value on every member."
    case .keyFileNeeded(let path):
      "data-dir \"\(path)\" is encrypted. Specify its --encryption-key-file so that the "
        + "restored data is also encrypted."
    case .flags(let error): error.description
    case .start(let description): description
    }
  }

  private static func errorMessage(of error: BackupError) -> String {
    switch error {
    case .file(.notBolt):
      "is not a Keelson or etcd snapshot. If it is compressed, decompress it first. To restore an "
        + "archive from 'keelson backup', use 'keelson restore'."
    case .file(.truncated(let page)): "is truncated or unreadable at page \(page)."
    case .file(.damaged(let page)): "is damaged at page \(page)."
    case .noKeys: "is a bbolt file, but not an etcd database: it has no bucket \"key\"."
    case .damaged(let bucket): "is damaged in its bucket \"\(bucket)\"."
    case .leaseMissing(let id):
      "is damaged: a key refers to the missing lease \(String(id, radix: 16))."
    }
  }
}
