import Base
import Linux
import NodeAgentCore

/// A copy of a directory by `cp`. Large files are copied in advance, and those that have not
/// changed since then are not copied again.
struct DirectoryCopy: VolumeCopy {
  private let source: String
  private let target: String
  /// The directory of the advance copies, which are named after their `LargeFile.version`.
  private let work: String

  private struct LargeFile {
    /// Identifies the file's contents by its inode number, change time and size.
    let version: String
    let path: String
  }

  private static let timeout = Duration.seconds(3600)
  /// With `--archive` alone, cp ignores extended attributes that it cannot copy.
  private static let flags = ["--archive", "--preserve=xattr", "--reflink=auto"]

  init(of source: String, to target: String, work: String) {
    (self.source, self.target, self.work) = (source, target, work)
  }

  func copyWhileRunning() throws(HostOperationError) {
    // Skip recently changed files, because a second change within the clock's resolution would not
    // update the timestamp. Errors are ignored, because `find` can fail in a tree that is changing.
    let tests = ["-not", "-newerct", "2 seconds ago"]
    guard let files = try? findLargeFiles(timeout: Self.timeout, matching: tests), !files.isEmpty
    else { return }
    // Sync first: a write to a memory-mapped page updates the timestamp only if the page is clean.
    try mapErrnoToHostFailure(to: "sync \(source)") { () throws(Errno) in
      try Files.syncFileSystem(of: source)
    }
    for file in files where !Files.exists("\(work)/\(file.version)") {
      // A file that was removed or cannot be read is left for `copyWhileFrozen`.
      try? copyBeforeFreeze(file)
    }
  }

  func copyWhileFrozen(deadline: Instant) throws(HostOperationError) {
    for file in try findLargeFiles(timeout: deadline - Machine.now())
    where Files.exists("\(work)/\(file.version)") {
      try mapErrnoToHostFailure(to: "create \(target)") { () throws(Errno) in
        try Files.makeDirectories(Files.directory(of: "\(target)/\(file.path)"))
        try Files.rename("\(work)/\(file.version)", to: "\(target)/\(file.path)")
      }
    }
    try HostFileOperations.removeTree(work)
    try VolumeHostProgram("cp").run(
      Self.flags + ["--update", "--one-file-system", "--no-target-directory", source, target],
      timeout: deadline - Machine.now())
  }

  func makeReadable() {}

  /// A running pod can replace any part of the path by a link, so cp gets the opened file.
  private func copyBeforeFreeze(_ file: LargeFile) throws {
    let opened = try Files.resolvePath(
      file.path, in: Files.open(source, [.read, .directory]), .beneath)
    defer { extendLifetime(opened) }
    let status = try opened.status()
    guard status.kind == .file, file.version.hasPrefix(bytes: "\(status.inode)_") else { return }
    try Files.requireSpace(status.allocatedBytes, for: work)
    let (path, partial) = ("/proc/\(Machine.processID)/fd/\(opened.rawValue)", work + "/partial")
    try Files.removeTree(partial)
    try VolumeHostProgram("cp").run(
      Self.flags + ["--dereference", path, partial], timeout: Self.timeout)
    try Files.rename(partial, to: "\(work)/\(file.version)")
  }

  /// Returns the large files that have only one hard link, and a name that is valid UTF-8.
  private func findLargeFiles(timeout: Duration, matching tests: [String] = [])
    throws(HostOperationError)
    -> [LargeFile]
  {
    let list = work + "/list"
    try VolumeHostProgram("find").run(
      [source, "-ignore_readdir_race", "-xdev", "-type", "f", "-links", "1", "-size", "+1M"] + tests
        + ["-fprintf", list, #"%i_%C@_%s %P\0"#], timeout: timeout)
    let lines = try HostFileOperations.read(list)
    return lines.array.split(separator: 0).compactMap { line in
      Bytes(Array(line)).utf8?.split(atFirst: " ").map {
        LargeFile(version: String($0.before), path: String($0.after))
      }
    }
  }
}
