public import Base

/// The reason why a file of the storage cannot be used.
public enum StorageError: Error, Equatable, Sendable, CustomStringConvertible {
  case disk(DiskError)
  /// The part of the file that starts at this offset fails its checksum, or is truncated.
  case damaged(FilePath, offset: Int)
  case unknownVersion(FilePath, Int)

  init(_ error: FormatError, in path: FilePath, at offset: Int) {
    switch error {
    case .damaged: self = .damaged(path, offset: offset)
    case .unknownVersion(let version): self = .unknownVersion(path, version)
    }
  }

  public var description: String {
    switch self {
    case .disk(.noSpace(let path)): "\(path.text): the disk is full"
    case .disk(.notFound(let path)): "\(path.text): no such file"
    case .disk(.failed(let path, let errno)): "\(path.text): disk error, errno \(errno)"
    case .damaged(let path, let offset): "\(path.text) is corrupt or truncated at byte \(offset)"
    case .unknownVersion(let path, let version):
      "\(path.text) has format version \(version); use the newer Keelson version that wrote it"
    }
  }
}

extension LogMessage {
  init(_ error: StorageError, consequence: String) {
    self.init(isWarning: true, text: consequence, fields: [["reason", error.description]])
  }
}
