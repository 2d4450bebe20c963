import Base
import Linux
import NodeAgentCore

/// File operations that throw a `HostOperationError` that names the operation and the path.
enum HostFileOperations {
  static func read(_ path: String) throws(HostOperationError) -> Bytes {
    try mapErrnoToHostFailure(to: "read \(path)") { () throws(Errno) in try Files.read(path) }
  }

  static func list(_ path: String) throws(HostOperationError) -> [String] {
    try mapErrnoToHostFailure(to: "list \(path)") { () throws(Errno) in try Files.list(path) }
  }

  static func replace(_ path: String, with bytes: Bytes) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "write \(path)") { () throws(Errno) in
      try Files.replace(path, with: bytes)
    }
  }

  static func makeDirectories(_ path: String, mode: UInt32 = 0o700) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "create \(path)") { () throws(Errno) in
      try Files.makeDirectories(path, mode: mode)
    }
  }

  static func removeTree(_ path: String) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "remove \(path)") { () throws(Errno) in try Files.removeTree(path)
    }
  }

  /// Removes a tree that may contain mount points.
  static func unmountAndRemoveTree(_ path: String) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "remove \(path)") { () throws(Errno) in
      try Mounts.removeTree(path)
    }
  }

  static func fileSystemSpace(_ path: String) throws(HostOperationError) -> FileSystemSpace {
    try mapErrnoToHostFailure(to: "inspect \(path)") { () throws(Errno) in
      try Files.fileSystemSpace(path)
    }
  }

  /// Locks a directory until the returned descriptor is closed. The previous holder may have moved
  /// it, so the lock counts only if the path still leads to the locked directory.
  static func lockDirectory(_ path: String) throws(HostOperationError) -> FileDescriptor {
    try mapErrnoToHostFailure(to: "lock \(path)") { () throws(Errno) in
      while true {
        let directory = try Files.open(path, [.read, .directory])
        try directory.lock()
        if try directory.status().inode == Files.status(path).inode { return directory }
      }
    }
  }
}
