/// A path relative to the data directory: components joined by `/`, never absolute, and without
/// `..`.
public struct FilePath: Hashable, Comparable, Sendable, ExpressibleByStringLiteral {
  public let text: String

  public init(_ text: String) {
    precondition(
      !text.hasPrefix(bytes: "/") && !text.isEmpty, "paths are relative to the data directory")
    self.text = text
  }

  public init(stringLiteral value: String) {
    self.init(value)
  }

  public static func < (left: FilePath, right: FilePath) -> Bool { left.text < right.text }

  /// The directory that contains this file, or nil at the top level.
  public var directory: FilePath? {
    text.split(atLast: "/").map { FilePath(String($0.before)) }
  }
}

/// One disk operation. The operations of a submission run in order, until the first failure.
public enum DiskOperation: Equatable, Sendable {
  /// Creates the directory and its parents. It is not durable until `syncDirectory` of its parent.
  case makeDirectory(FilePath)
  /// Creates or truncates the file, and fills it with `size` allocated zero bytes.
  case create(FilePath, size: Int)
  /// Writes at a byte offset. The file must exist.
  case write(FilePath, offset: UInt64, Bytes)
  /// fdatasync: everything written to the file before is durable when this succeeds.
  case sync(FilePath)
  /// fsync of a directory (nil is the data directory): the entries that were created, renamed or
  /// removed in it become durable.
  case syncDirectory(FilePath?)
  case rename(FilePath, to: FilePath)
  case remove(FilePath)

  /// The maximum size of one write when a file is filled with zeros. Linux caches a file in groups
  /// of pages (folios) as large as the first write, and ext4 processes all blocks of a folio at
  /// each later write and sync.
  public static let fillBytesMax = 32 << 10
}

/// The failure of a disk operation.
public enum DiskError: Error, Equatable, Sendable {
  /// ENOSPC or EDQUOT.
  case noSpace(FilePath)
  case notFound(FilePath)
  /// Any other error, with its errno(3) number.
  case failed(FilePath, errno: Int32)
}

/// The ID of one call of `Disk.submit`. The caller chooses it, and it is returned with the result.
public struct DiskRequestID: Hashable, Sendable {
  public let value: UInt64

  public init(_ value: UInt64) {
    self.value = value
  }
}

/// The storage interface. Submissions run in order, off the caller's thread, and each result is
/// delivered to the caller's loop as an event. Blocking reads are for recovery, before the loop
/// runs.
public protocol Disk: AnyObject {
  /// Runs the operations in order, and reports the result to the disk's completion handler.
  func submit(_ operations: [DiskOperation], token: DiskRequestID)

  /// Returns the sorted names in a directory, or an empty array if it does not exist. Blocks.
  func list(_ directory: FilePath?) throws(DiskError) -> [String]
  /// The file's length in bytes. Blocks.
  func size(_ file: FilePath) throws(DiskError) -> UInt64
  /// Up to `count` bytes from `offset`; fewer only at the end of the file. Blocks.
  func read(_ file: FilePath, offset: UInt64, count: Int) throws(DiskError) -> Bytes
  /// Runs operations synchronously. Blocks.
  func perform(_ operations: [DiskOperation]) throws(DiskError)
}

extension DiskError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .noSpace(let path): "\(path.text): no space left on device"
    case .notFound(let path): "\(path.text): no such file or directory"
    case .failed(let path, let number): "\(path.text): file operation failed with errno \(number)"
    }
  }
}
