import Base

/// An in-memory disk that simulates power loss. Each sector written since the last sync may or may
/// not survive. Name changes since the last directory sync survive up to a random point.
///
/// A failed sync loses its data, but readers still see it. ext4 and XFS mark such pages as clean,
/// so later syncs skip them.
final class CrashDisk: Disk {
  private final class File {
    var bytes: [UInt8] = []
    /// The content that is guaranteed to survive a crash.
    var durable: [UInt8] = []
    /// Sectors that the next sync writes.
    var dirty: Set<Int> = []

    func write(_ new: [UInt8], at offset: Int) {
      guard !new.isEmpty else { return }
      let end = offset + new.count
      if bytes.count < end { bytes += [UInt8](repeating: 0, count: end - bytes.count) }
      bytes.replaceSubrange(offset..<end, with: new)
      dirty.formUnion(offset / 512...(end - 1) / 512)
    }

    /// Makes a sector durable.
    func persist(_ sector: Int) {
      let range = sector * 512..<min((sector + 1) * 512, bytes.count)
      durable.replaceSubrange(range, with: bytes[range])
    }

    func grow() {
      durable += [UInt8](repeating: 0, count: max(0, bytes.count - durable.count))
    }
  }

  private enum NameChange {
    case put(String, File)
    case remove(String)
  }

  private var names: [String: File] = [:]
  private var durableNames: [String: File] = [:]
  private var unsynced: [NameChange] = []
  /// The number of operations until the disk fails, or nil if it never fails.
  var operationsLeft: Int?
  /// The number of upcoming syncs that fail.
  var syncsToFail = 0

  func submit(_ operations: [DiskOperation], token: DiskRequestID) {
    preconditionFailure("the log's owner performs what the log asks for")
  }

  func list(_ directory: FilePath?) throws(DiskError) -> [String] {
    let prefix = directory.map { $0.text + "/" } ?? ""
    return names.keys.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
      .sorted()
  }

  func size(_ file: FilePath) throws(DiskError) -> UInt64 {
    UInt64(try find(file).bytes.count)
  }

  func read(_ file: FilePath, offset: UInt64, count: Int) throws(DiskError) -> Bytes {
    let bytes = try find(file).bytes
    let start = min(Int(offset), bytes.count)
    return Bytes(Array(bytes[start..<min(start + count, bytes.count)]))
  }

  func perform(_ operations: [DiskOperation]) throws(DiskError) {
    for operation in operations {
      if let left = operationsLeft {
        guard left > 0 else { throw .failed("disk", errno: 5) }
        operationsLeft = left - 1
      }
      try perform(operation)
    }
  }

  private func perform(_ operation: DiskOperation) throws(DiskError) {
    switch operation {
    case .makeDirectory: break
    case .create(let path, let size):
      let file = File()
      file.bytes = [UInt8](repeating: 0, count: size)
      put(path.text, file)
    case .write(let path, let offset, let bytes):
      try find(path).write(bytes.array, at: Int(offset))
    case .sync(let path):
      let file = try find(path)
      file.grow()
      if syncsToFail > 0 {
        syncsToFail -= 1
        file.dirty = []
        throw .failed(path, errno: 5)
      }
      for sector in file.dirty { file.persist(sector) }
      file.dirty = []
    case .syncDirectory:
      durableNames = names
      unsynced = []
    case .rename(let path, let target):
      let file = try find(path)
      put(target.text, file)
      remove(path.text)
    case .remove(let path):
      _ = try find(path)
      remove(path.text)
    }
  }

  private func find(_ path: FilePath) throws(DiskError) -> File {
    guard let file = names[path.text] else { throw .notFound(path) }
    return file
  }

  private func put(_ name: String, _ file: File) {
    names[name] = file
    unsynced.append(.put(name, file))
  }

  private func remove(_ name: String) {
    names[name] = nil
    unsynced.append(.remove(name))
  }

  /// Accesses a file's bytes directly, so that tests can corrupt them.
  subscript(name: String) -> [UInt8] {
    get { names[name]?.bytes ?? [] }
    set {
      let file = names[name] ?? File()
      file.bytes = newValue
      file.durable = newValue
      file.dirty = []
      names[name] = file
      durableNames[name] = file
    }
  }

  /// Every file's bytes by name.
  var contents: [String: [UInt8]] { names.mapValues(\.bytes) }

  /// Simulates a power loss, in which unsynced changes survive at random.
  func crash(_ random: inout PRNG) {
    operationsLeft = nil
    names = durableNames
    for change in unsynced {
      if random.randomBool(Probability(1, in: 4)) { break }
      switch change {
      case .put(let name, let file): names[name] = file
      case .remove(let name): names[name] = nil
      }
    }
    unsynced = []
    durableNames = names
    for name in names.keys.sorted() {
      guard let file = names[name] else { continue }
      file.grow()
      for sector in file.dirty.sorted() where random.randomBool(Probability(1, in: 2)) {
        file.persist(sector)
      }
      file.dirty = []
      file.bytes = file.durable
    }
  }
}
