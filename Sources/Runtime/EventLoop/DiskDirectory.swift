internal import Base
internal import Linux

/// The files under one directory, with a cache of open descriptors. Used by one thread at a time.
struct DiskDirectory: ~Copyable {
  private let root: FileDescriptor
  /// The open files. There are few: log segments and a checkpoint in progress.
  private var openFiles: [FilePath: OpenFile] = [:]
  private var useCount: UInt64 = 0

  private static let openFilesMax = 64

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
    do throws(Errno) {
      switch operation {
      case .makeDirectory(let path): try createDirectory(path)
      case .create(let path, let size): try create(path, size: size)
      case .write(let path, let offset, let bytes):
        try openFile(path).descriptor.write(bytes, at: offset)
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
    // Write zeros instead of only using fallocate, because unwritten extents cost a journal entry
    // at each later sync.
    let zeros = Bytes(Array(repeating: 0, count: min(size, DiskOperation.fillBytesMax)))
    for offset in stride(from: 0, to: size, by: DiskOperation.fillBytesMax) {
      try descriptor.write(zeros.prefix(size - offset), at: UInt64(offset))
    }
    if size > 0 { try descriptor.syncData() }
    cache(OpenFile(descriptor), as: path)
  }

  private mutating func openFile(_ path: FilePath) throws(Errno) -> OpenFile {
    useCount += 1
    if let file = openFiles[path] {
      file.lastUse = useCount
      return file
    }
    let file = OpenFile(try Files.open(path.text, in: root, [.read, .write]))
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
