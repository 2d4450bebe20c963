/// The reason why a backup archive cannot be read or written.
public enum BackupArchiveError: Error, Hashable, Sendable, CustomStringConvertible {
  case notAnArchive
  case newerFormat
  case truncated
  case damaged(String)
  case invalidPath(String)
  case passphraseRequired
  case wrongPassphrase
  case notEncrypted
  case tooManyEntries

  public var description: String {
    switch self {
    case .notAnArchive: "the file is not a Keelson backup archive"
    case .newerFormat: "the archive has the format of a newer Keelson version"
    case .truncated: "the archive is truncated"
    case .damaged(let reason): "the archive is damaged: \(reason)"
    case .invalidPath(let path): "the entry \(path.debugDescription) is not allowed in a backup"
    case .passphraseRequired: "the archive is encrypted"
    case .wrongPassphrase: "the passphrase is wrong, or the archive's header is damaged"
    case .notEncrypted: "a passphrase was given, but the archive is not encrypted"
    case .tooManyEntries: "the archive has too many entries"
    }
  }

  public var advice: String {
    switch self {
    case .notAnArchive:
      "decompress a compressed archive first; for a store snapshot, see 'keelson help snapshots'"
    case .newerFormat: "use the Keelson version that wrote the archive"
    case .truncated, .damaged, .invalidPath: "copy the file again, or use another backup"
    case .passphraseRequired, .wrongPassphrase:
      "specify --passphrase-file with the backup's passphrase, the file from 'keelson backups "
        + "export-key', or pki/backup.key or pki/store-encryption.key of the host that wrote it"
    case .notEncrypted: "if you trust the file, omit --passphrase-file"
    case .tooManyEntries: "back up fewer volumes at a time"
    }
  }
}
