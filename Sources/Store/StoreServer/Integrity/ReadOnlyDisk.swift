import Base
import Linux

/// The files of a data directory, opened without write access.
final class ReadOnlyDisk: Disk {
  private let directory: String
  private let walParent: String

  init(_ directory: String, walParent: String) {
    (self.directory, self.walParent) = (directory, walParent)
  }

  func rootDirectory(of file: FilePath) -> String {
    file == "wal" || file.directory == "wal" ? walParent : directory
  }

  func list(_ directory: FilePath?) throws(DiskError) -> [String] {
    do throws(DiskError) {
      return try withFullPath(directory ?? ".") { path throws(Errno) in try Files.list(path) }
    } catch {
      guard case .notFound = error else { throw error }
      return []
    }
  }

  func size(_ file: FilePath) throws(DiskError) -> UInt64 {
    try withFullPath(file) { path throws(Errno) in try Files.status(path).size }
  }

  func read(_ file: FilePath, offset: UInt64, count: Int) throws(DiskError) -> Bytes {
    try withFullPath(file) { path throws(Errno) in
      try Files.open(path, .read).read(count, at: offset)
    }
  }

  func submit(_ operations: [DiskOperation], token: DiskRequestID) {
    preconditionFailure("the disk is read-only")
  }

  func perform(_ operations: [DiskOperation]) throws(DiskError) {
    preconditionFailure("the disk is read-only")
  }

  private func withFullPath<Value>(_ file: FilePath, _ body: (String) throws(Errno) -> Value)
    throws(DiskError) -> Value
  {
    do { return try body("\(rootDirectory(of: file))/\(file.text)") } catch {
      throw error == .notFound ? .notFound(file) : .failed(file, errno: error.rawValue)
    }
  }
}
