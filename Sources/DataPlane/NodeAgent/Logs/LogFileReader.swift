import Base
import Linux
import NodeAgentCore

/// Reads the log of one container attempt (one run of a container), from its oldest rotated file to
/// the end of its current file. It continues across rotations.
final class LogFileReader {
  /// The path of the current log file, with links resolved.
  private let path: String
  private var file: OpenLogFile?
  private var offset: UInt64 = 0

  private final class OpenLogFile {
    let descriptor: FileDescriptor
    let inode: UInt64

    /// Neither follows links nor blocks, because a pod that mounts `/var/log` can replace the file.
    init(_ path: String) throws(Errno) {
      descriptor = try Files.open(path, [.read, .noFollow, .nonblocking])
      inode = try descriptor.status().inode
    }
  }

  private static let readBytes = 64 << 10

  /// Starts at the beginning, or before the last `tailLines` lines. A missing log is empty.
  init(path: String, tailLines: Int?) throws(Errno) {
    self.path = PodLogFiles.resolveLogPath(path)
    if let tailLines { try seekFromEnd(before: tailLines) } else { file = try openNextFile() }
  }

  private static func openIfExists(_ path: String) throws(Errno) -> OpenLogFile? {
    try ignoringErrno(.notFound) { () throws(Errno) in try OpenLogFile(path) }
  }

  /// Returns the rotated files, oldest first. Call it after opening the current file, so that no
  /// file is skipped if a rotation happens in between.
  private func rotatedFiles() throws(Errno) -> [(path: String, status: FileStatus)] {
    var files: [(path: String, status: FileStatus)] = []
    for path in try PodLogFiles.rotatedFiles(of: path) {
      let status = try ignoringErrno(.notFound) { () throws(Errno) in
        try Files.status(path, followLinks: false)
      }
      if let status, status.kind == .file { files.append((path, status)) }
    }
    return files
  }

  // MARK: - Tail

  private func seekFromEnd(before lines: Int) throws(Errno) {
    var missing = lines
    file = try Self.openIfExists(path)
    let older = try rotatedFiles().prefix { $0.status.inode != file?.inode }
    if let file { offset = try Self.tailOffset(of: &missing, in: file) }
    for rotated in older.reversed() where missing > 0 || file == nil {
      guard let log = try Self.openIfExists(rotated.path) else { return }
      file = log
      offset = try Self.tailOffset(of: &missing, in: log)
    }
  }

  /// Returns the offset of the last `lines` lines, and subtracts the lines found from `lines`.
  private static func tailOffset(of lines: inout Int, in log: OpenLogFile) throws(Errno) -> UInt64 {
    let size = try log.descriptor.status().size
    if lines == 0 { return size }
    var end = size
    // The newline that ends the last line does not start a line.
    var newlines = -1
    while end > 0 {
      let begin = end > UInt64(readBytes) ? end - UInt64(readBytes) : 0
      let bytes = try log.descriptor.read(Int(end - begin), at: begin)
      for position in stride(from: bytes.count - 1, through: 0, by: -1)
      where bytes[position] == UInt8(ascii: "\n") {
        newlines += 1
        if newlines == lines {
          lines = 0
          return begin + UInt64(position) + 1
        }
      }
      end = begin
    }
    lines -= max(0, newlines + 1)
    return 0
  }

  // MARK: - Reading

  /// Returns no bytes at the end of the log. A later call can return more.
  func readNextChunk() throws(Errno) -> Bytes {
    while true {
      if let file, let bytes = try readChunk(file) { return bytes }
      guard let next = try openNextFile() else { return Bytes() }
      // The file may have grown between the last read and its rotation.
      if let file, let bytes = try readChunk(file) { return bytes }
      (file, offset) = (next, 0)
    }
  }

  /// Writes the container's output in the rest of the log to `text`, without the CRI prefixes.
  func decodeRemainingLines(into text: inout ByteBuffer) throws(Errno) {
    var lines = CRILogDecoder(ContainerLogOptions())
    while case let bytes = try readNextChunk(), !bytes.isEmpty { lines.append(bytes, into: &text) }
  }

  private func openNextFile() throws(Errno) -> OpenLogFile? {
    let current = try Self.openIfExists(path)
    if let file, file.inode == current?.inode { return nil }
    var newer = try rotatedFiles()
    if let index = newer.lastIndex(where: { $0.status.inode == file?.inode }) {
      newer.removeFirst(index + 1)
    } else if let modified = try file?.descriptor.status().modifiedNanoseconds {
      // The open file was deleted, so find the newer files by modification time.
      newer.removeAll { $0.status.modifiedNanoseconds <= modified }
    }
    for rotated in newer {
      if let log = try Self.openIfExists(rotated.path) { return log }
    }
    return current
  }

  private func readChunk(_ log: OpenLogFile) throws(Errno) -> Bytes? {
    let bytes = try log.descriptor.read(Self.readBytes, at: offset)
    offset += UInt64(bytes.count)
    return bytes.isEmpty ? nil : bytes
  }
}
