internal import Base
internal import Linux

/// The files under one directory, with a cache of open descriptors. Used by one thread at a time.
struct DiskDirectory: ~Copyable {
  private let root: FileDescriptor
  /// The directory whose files are appended to with direct I/O.
  private let logDirectory: FilePath?
  /// The open files. There are few: log segments and a checkpoint in progress.
  private var openFiles: [FilePath: OpenFile] = [:]
  private var useCount: UInt64 = 0

  private static let openFilesMax = 64

  private final class OpenFile {
    let descriptor: FileDescriptor
    /// Nil outside the log directory, and on file systems without direct I/O.
    let appender: DirectAppender?
    var lastUse: UInt64 = 0

    init(_ descriptor: consuming FileDescriptor, appender: DirectAppender?) {
      self.descriptor = descriptor
      self.appender = appender
    }

    func append(_ chunks: [Bytes], at offset: UInt64) throws(Errno) {
      if try appender?.append(chunks, at: offset) == true { return }
      try write(chunks, at: offset)
    }

    func write(_ chunks: [Bytes], at offset: UInt64) throws(Errno) {
      appender?.invalidateTail()
      var offset = offset
      for chunk in chunks {
        try descriptor.write(chunk, at: offset)
        offset += UInt64(chunk.count)
      }
    }
  }

  init(root path: String, logDirectory: FilePath?) throws(Errno) {
    self.logDirectory = logDirectory
    root = try Files.open(path, [.read, .directory])
  }

  mutating func perform(_ operation: DiskOperation) throws(DiskError) {
    do throws(Errno) {
      switch operation {
      case .makeDirectory(let path): try createDirectory(path)
      case .create(let path, let size): try create(path, size: size)
      case .write(let path, let offset, let bytes):
        try openFile(path).write([bytes], at: offset)
      case .sync(let path): try openFile(path).descriptor.syncData()
      case .syncDirectory(nil): try root.sync()
      case .syncDirectory(let path?):
        try Files.open(path.text, in: root, [.read, .directory]).sync()
      case .rename(let source, let target):
        // A descriptor cached under the target's name now refers to the replaced file.
        openFiles[target] = nil
        let file = openFiles.removeValue(forKey: source)
        try Files.rename(source.text, to: target.text, in: root)
        openFiles[target] = file
      case .remove(let path):
        openFiles[path] = nil
        try Files.remove(path.text, in: root)
      }
    } catch {
      throw Self.diskError(error, Self.path(of: operation))
    }
  }

  /// Writes consecutive chunks. In the log directory, zeros may replace the bytes that follow them.
  mutating func append(_ chunks: [Bytes], to path: FilePath, at offset: UInt64) throws(DiskError) {
    do {
      try openFile(path).append(chunks, at: offset)
    } catch {
      throw Self.diskError(error, path)
    }
  }

  func list(_ directory: FilePath?) throws(DiskError) -> [String] {
    do { return try Files.list(directory?.text ?? ".", in: root) } catch .notFound {
      return []
    } catch {
      throw Self.diskError(error, directory ?? ".")
    }
  }

  mutating func size(_ path: FilePath) throws(DiskError) -> UInt64 {
    do {
      return try openFile(path).descriptor.status().size
    } catch {
      throw Self.diskError(error, path)
    }
  }

  mutating func read(_ path: FilePath, offset: UInt64, count: Int) throws(DiskError) -> Bytes {
    do {
      return try openFile(path).descriptor.read(count, at: offset)
    } catch {
      throw Self.diskError(error, path)
    }
  }

  private func createDirectory(_ path: FilePath) throws(Errno) {
    var partial = ""
    for part in path.text.split(byte: "/") {
      partial += partial.isEmpty ? String(part) : "/" + part
      do { try Files.makeDirectory(partial, in: root) } catch {
        guard error == .exists else { throw error }
      }
    }
  }

  private mutating func create(_ path: FilePath, size: Int) throws(Errno) {
    openFiles[path] = nil
    let descriptor = try Files.open(path.text, in: root, [.read, .write, .create, .truncate])
    let file = OpenFile(descriptor, appender: openAppender(path))
    // Write zeros instead of only using fallocate, because unwritten extents cost a journal entry
    // at each later sync.
    let zeros = Bytes(Array(repeating: 0, count: min(size, DiskOperation.fillBytesMax)))
    for start in stride(from: 0, to: size, by: DirectAppender.chunkBytesMax) {
      let end = min(size, start + DirectAppender.chunkBytesMax)
      let chunks = stride(from: start, to: end, by: zeros.count).map { zeros.prefix(end - $0) }
      try file.append(chunks, at: UInt64(start))
    }
    if size > 0 { try file.descriptor.syncData() }
    cache(file, as: path)
  }

  private func openAppender(_ path: FilePath) -> DirectAppender? {
    guard let logDirectory, path.directory == logDirectory else { return nil }
    return try? DirectAppender(path, in: root)
  }

  private mutating func openFile(_ path: FilePath) throws(Errno) -> OpenFile {
    useCount += 1
    if let file = openFiles[path] {
      file.lastUse = useCount
      return file
    }
    let descriptor = try Files.open(path.text, in: root, [.read, .write])
    let file = OpenFile(descriptor, appender: openAppender(path))
    cache(file, as: path)
    return file
  }

  private mutating func cache(_ file: OpenFile, as path: FilePath) {
    if openFiles.count >= Self.openFilesMax,
      let oldest = openFiles.min(by: { $0.value.lastUse < $1.value.lastUse })
    {
      openFiles[oldest.key] = nil
    }
    useCount += 1
    file.lastUse = useCount
    openFiles[path] = file
  }

  /// Returns the path that an error of the operation names.
  private static func path(of operation: DiskOperation) -> FilePath {
    switch operation {
    case .makeDirectory(let path), .create(let path, _), .write(let path, _, _), .sync(let path),
      .rename(let path, _), .remove(let path):
      path
    case .syncDirectory(let path): path ?? "."
    }
  }

  private static func diskError(_ error: Errno, _ path: FilePath) -> DiskError {
    switch error {
    case .noSpace, .quotaExceeded: .noSpace(path)
    case .notFound: .notFound(path)
    default: .failed(path, errno: error.rawValue)
    }
  }
}
