internal import Base
internal import Linux

/// The files under one directory, with a cache of open descriptors. Used by one thread at a time.
struct DiskDirectory: ~Copyable {
  private let root: FileDescriptor
  /// The open files. There are few: log segments and a checkpoint in progress.
  private var openFiles: [FilePath: OpenFile] = [:]
  private var useCount: UInt64 = 0

  private enum CacheLimits {
    static let openFiles = 64
  }

  private final class OpenFile {
    let descriptor: FileDescriptor
    var lastUse: UInt64 = 0

    init(_ descriptor: consuming FileDescriptor) {
      self.descriptor = descriptor
    }
  }

  init(root path: String) throws(Errno) {
    root = try Files.open(path, [.read, .directory])
  }

  mutating func perform(_ operation: DiskOperation) throws(DiskError) {
    switch operation {
    case .makeDirectory(let path): try createDirectory(path)
    case .create(let path, let size): try create(path, size: size)
    case .write(let path, let offset, let bytes):
      let file = try openFile(path)
      try translatingErrors(path) { () throws(Errno) in try file.descriptor.write(bytes, at: offset)
      }
    case .sync(let path):
      let file = try openFile(path)
      try translatingErrors(path) { () throws(Errno) in try file.descriptor.syncData() }
    case .syncDirectory(let path): try syncDirectory(path)
    case .rename(let source, let target):
      // A descriptor cached under the target's name now refers to the replaced file.
      openFiles[target] = nil
      let file = openFiles.removeValue(forKey: source)
      try translatingErrors(source) { () throws(Errno) in
        try Files.rename(source.text, to: target.text, in: root)
      }
      openFiles[target] = file
    case .remove(let path):
      openFiles[path] = nil
      try translatingErrors(path) { () throws(Errno) in try Files.remove(path.text, in: root) }
    }
  }

  func list(_ directory: FilePath?) throws(DiskError) -> [String] {
    do { return try Files.list(directory?.text ?? ".", in: root) } catch .notFound {
      return []
    } catch {
      throw DiskDirectory.diskError(error, directory ?? ".")
    }
  }

  mutating func size(_ path: FilePath) throws(DiskError) -> UInt64 {
    let file = try openFile(path)
    do {
      return try file.descriptor.status().size
    } catch {
      throw DiskDirectory.diskError(error, path)
    }
  }

  mutating func read(_ path: FilePath, offset: UInt64, count: Int) throws(DiskError) -> Bytes {
    let file = try openFile(path)
    do {
      return try file.descriptor.read(count, at: offset)
    } catch {
      throw DiskDirectory.diskError(error, path)
    }
  }

  private func createDirectory(_ path: FilePath) throws(DiskError) {
    var partial = ""
    for part in path.text.split(byte: "/") {
      partial += partial.isEmpty ? String(part) : "/" + part
      do { try Files.makeDirectory(partial, in: root) } catch .exists { continue } catch {
        throw DiskDirectory.diskError(error, path)
      }
    }
  }

  private mutating func create(_ path: FilePath, size: Int) throws(DiskError) {
    openFiles[path] = nil
    do {
      let descriptor = try Files.open(path.text, in: root, [.read, .write, .create, .truncate])
      // Write zeros instead of only using fallocate, because unwritten extents cost a journal entry
      // at each later sync.
      let zeros = Bytes(Array(repeating: 0, count: min(size, DiskOperation.fillBytesMax)))
      var offset = 0
      while offset < size {
        let part = zeros.prefix(size - offset)
        try descriptor.write(part, at: UInt64(offset))
        offset += part.count
      }
      if size > 0 { try descriptor.syncData() }
      cache(OpenFile(descriptor), as: path)
    } catch {
      throw DiskDirectory.diskError(error, path)
    }
  }

  private func syncDirectory(_ path: FilePath?) throws(DiskError) {
    try translatingErrors(path ?? ".") { () throws(Errno) in
      guard let path else { return try root.sync() }
      try Files.open(path.text, in: root, [.read, .directory]).sync()
    }
  }

  private mutating func openFile(_ path: FilePath) throws(DiskError) -> OpenFile {
    useCount += 1
    if let file = openFiles[path] {
      file.lastUse = useCount
      return file
    }
    do {
      let file = OpenFile(try Files.open(path.text, in: root, [.read, .write]))
      cache(file, as: path)
      return file
    } catch {
      throw DiskDirectory.diskError(error, path)
    }
  }

  private mutating func cache(_ file: OpenFile, as path: FilePath) {
    if openFiles.count >= CacheLimits.openFiles,
      let oldest = openFiles.min(by: { $0.value.lastUse < $1.value.lastUse })
    {
      openFiles[oldest.key] = nil
    }
    useCount += 1
    file.lastUse = useCount
    openFiles[path] = file
  }

  private func translatingErrors(
    _ path: FilePath, _ body: () throws(Errno) -> Void
  ) throws(DiskError) {
    do {
      try body()
    } catch {
      throw DiskDirectory.diskError(error, path)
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
