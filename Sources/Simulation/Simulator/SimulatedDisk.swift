import Base

/// A simulated disk that loses unsynced data in a crash.
///
/// Each file has a visible and a durable content. A crash persists an arbitrary subset of the
/// unsynced 512-byte sectors, so writes can be torn, lost and reordered. It also loses a suffix of
/// each directory's unsynced creations, renames and removals.
final class SimulatedDisk: Disk {
  static let sectorBytes = 512

  final class Inode {
    var current: [UInt8] = []
    var durable: [UInt8] = []
    /// Sectors of `current` that may differ from `durable`.
    var dirty: Set<Int> = []
    var isLengthDirty = false
    /// The memory mapping of the file, if a member has mapped it.
    weak var mapping: MemoryFile?

    func write(_ bytes: Bytes, at offset: Int) {
      let end = offset + bytes.count
      if end > current.count {
        current += Array(repeating: 0, count: end - current.count)
        isLengthDirty = true
      }
      guard !bytes.isEmpty else { return }
      current.replaceSubrange(offset..<end, with: bytes.array)
      for sector in offset / sectorBytes...(end - 1) / sectorBytes { dirty.insert(sector) }
    }

    func sync() {
      if isLengthDirty { setDurableLength(current.count) }
      for sector in dirty { persistSector(sector) }
      dirty = []
      isLengthDirty = false
    }

    /// Simulates a failed write-back: the kernel reports it once and marks the pages clean
    /// (fsyncgate). The visible content is unchanged, later syncs skip those pages, and an
    /// arbitrary subset of them is on disk.
    func failSync(_ random: inout PRNG) {
      persistRandomSectors(&random)
      // The file's length still becomes durable, because it is stored in the file system's journal.
      if durable.count != current.count { setDurableLength(current.count) }
    }

    /// Simulates a power loss, which a random subset of the dirty sectors survives.
    func crash(_ random: inout PRNG) {
      persistRandomSectors(&random)
      current = durable
    }

    private func persistRandomSectors(_ random: inout PRNG) {
      guard isLengthDirty || !dirty.isEmpty else { return }
      if isLengthDirty {
        setDurableLength(random.oneIn(2) ? current.count : durable.count)
      }
      let survivalRate = Probability(UInt64(random.randomBelow(5)), in: 4)
      for sector in dirty.sorted() where random.randomBool(survivalRate) { persistSector(sector) }
      dirty = []
      isLengthDirty = false
    }

    private func setDurableLength(_ length: Int) {
      if length < durable.count { durable.removeLast(durable.count - length) }
      durable += Array(repeating: 0, count: length - durable.count)
    }

    private func persistSector(_ sector: Int) {
      let start = sector * sectorBytes
      let end = min(start + sectorBytes, current.count, durable.count)
      if start < end { durable.replaceSubrange(start..<end, with: current[start..<end]) }
    }
  }

  private enum DirectoryChange {
    case set(String, Inode)
    case move(String, to: String)
    case remove(String)
  }

  private struct Directory {
    var current: [String: Inode] = [:]
    var durable: [String: Inode] = [:]
    var changes: [DirectoryChange] = []

    mutating func applyChange(_ change: DirectoryChange) {
      Directory.apply(change, to: &current)
      changes.append(change)
    }

    mutating func sync() {
      durable = current
      changes = []
    }

    mutating func crash(_ random: inout PRNG) {
      for change in changes.prefix(random.randomBelow(changes.count + 1)) {
        Directory.apply(change, to: &durable)
      }
      current = durable
      changes = []
    }

    private static func apply(_ change: DirectoryChange, to names: inout [String: Inode]) {
      switch change {
      case .set(let name, let inode): names[name] = inode
      case .move(let name, let target):
        names[target] = names[name]
        names[name] = nil
      case .remove(let name): names[name] = nil
      }
    }
  }

  struct Submission {
    var operations: [DiskOperation]
    let requestID: DiskRequestID
  }

  private var directories: [String: Directory] = ["": Directory()]
  private var random: PRNG
  private(set) var queue = Deque<Submission>()
  /// The total size that files may have. Exceeding it fails with a no-space error.
  var capacityBytes = Int.max
  /// The number of upcoming syncs that fail, each persisting an arbitrary subset of its data.
  var syncsToFail = 0
  var misbehavior: StoreSimulation.EnvironmentBug?
  /// The earlier state of the disk, which `EnvironmentBug.diskSwapped` restores.
  private var earlySnapshot: [String: Directory]?
  private var crashes = 0
  /// The number of operations after which a recovery fails, simulating a crash during recovery.
  var operationsBeforeCrash: Int?

  init(random: PRNG) {
    self.random = random
  }

  /// Simulates a process exit. The machine keeps running, so all written data remains.
  func endProcess() {
    queue.removeAll()
    operationsBeforeCrash = nil
  }

  /// Simulates a power loss and restart.
  func crash() {
    endProcess()
    for (name, directory) in directories.sorted(by: { $0.key < $1.key }) {
      // An inode may be listed twice. After its first crash it is clean and does not change again.
      for files in [directory.current, directory.durable] {
        for (_, inode) in files.sorted(by: { $0.key < $1.key }) { inode.crash(&random) }
      }
      directories[name]?.crash(&random)
    }
    if misbehavior == .diskSwapped { restoreOldContentIfDue() }
  }

  /// After the third crash, restores the content from the first crash.
  private func restoreOldContentIfDue() {
    crashes += 1
    if crashes == 1 { earlySnapshot = copy(directories) }
    if crashes == 3, let earlySnapshot { directories = copy(earlySnapshot) }
  }

  /// Returns a new disk with this disk's currently visible content.
  func copy() -> SimulatedDisk {
    let duplicate = SimulatedDisk(random: random.fork())
    duplicate.directories = copy(directories)
    return duplicate
  }

  private func copy(_ directories: [String: Directory]) -> [String: Directory] {
    directories.mapValues { directory in
      var copied = Directory()
      copied.current = directory.current.mapValues { inode in
        let duplicate = Inode()
        (duplicate.current, duplicate.durable) = (inode.current, inode.current)
        return duplicate
      }
      copied.sync()
      return copied
    }
  }

  // MARK: - Mapping and damage

  func memoryMap(_ path: FilePath) -> MemoryFile? {
    guard let inode = try? inode(path) else { return nil }
    let mapping = inode.mapping ?? MemoryFile(inode.current)
    inode.mapping = mapping
    return mapping
  }

  /// Changes a file durably, without the member's knowledge.
  func tamperWithFile(_ path: FilePath, _ change: (inout [UInt8]) -> Void) {
    guard let inode = try? inode(path) else { return }
    change(&inode.current)
    inode.durable = inode.current
    inode.mapping?.overwrite(with: inode.current)
  }

  func delete(_ path: FilePath) {
    directories[directory(of: path)]?.applyChange(.remove(name(of: path)))
  }

  // MARK: - Submissions

  func submit(_ operations: [DiskOperation], token: DiskRequestID) {
    queue.append(Submission(operations: operations, requestID: token))
  }

  /// Runs the next queued operation. Returns the token and error if that ends its submission.
  func runNextOperation() -> (token: DiskRequestID, error: DiskError?)? {
    guard var submission = queue.popFirst() else { return nil }
    if !submission.operations.isEmpty {
      let operation = submission.operations.removeFirst()
      do throws(DiskError) {
        try run(operation)
      } catch {
        return (submission.requestID, error)
      }
    }
    guard !submission.operations.isEmpty else { return (submission.requestID, nil) }
    queue.prepend(submission)
    return nil
  }

  var nextOperation: DiskOperation? { queue.first?.operations.first }

  private func run(_ operation: DiskOperation) throws(DiskError) {
    switch operation {
    case .makeDirectory(let path): createDirectory(path)
    case .create(let path, let size): try create(path, size)
    case .write(let path, let offset, let bytes):
      let inode = try inode(path)
      if Int(offset) + bytes.count > inode.current.count { try reserveSpace(bytes.count, path) }
      inode.write(bytes, at: Int(offset))
    case .sync(let path):
      let inode = try inode(path)
      if syncsToFail > 0 {
        syncsToFail -= 1
        inode.failSync(&random)
        throw .failed(path, errno: 5)
      }
      if misbehavior != .syncsLost { inode.sync() }
    case .syncDirectory(let path):
      directories[path?.text ?? ""]?.sync()
    case .rename(let source, let target):
      let moved = try inode(source)
      if directory(of: source) == directory(of: target) {
        // A single journal transaction, so the rename is atomic.
        directories[directory(of: source)]?.applyChange(
          .move(name(of: source), to: name(of: target)))
      } else {
        delete(source)
        directories[directory(of: target)]?.applyChange(.set(name(of: target), moved))
      }
    case .remove(let path):
      _ = try inode(path)
      delete(path)
    }
  }

  private func createDirectory(_ path: FilePath) {
    if let parent = path.directory { createDirectory(parent) }
    // A new directory is durable immediately, since an empty directory and a missing one are
    // equivalent.
    if directories[path.text] == nil { directories[path.text] = Directory() }
  }

  private func create(_ path: FilePath, _ size: Int) throws(DiskError) {
    guard directories[directory(of: path)] != nil else { throw .notFound(path) }
    try reserveSpace(size, path)
    let inode = Inode()
    inode.current = Array(repeating: 0, count: size)
    inode.isLengthDirty = true
    directories[directory(of: path)]?.applyChange(.set(name(of: path), inode))
  }

  private func reserveSpace(_ bytes: Int, _ path: FilePath) throws(DiskError) {
    let used = directories.values.reduce(0) { sum, directory in
      directory.current.values.reduce(sum) { $0 + $1.current.count }
    }
    guard used + bytes <= capacityBytes else { throw .noSpace(path) }
  }

  // MARK: - Blocking calls, for recovery

  func list(_ directory: FilePath?) throws(DiskError) -> [String] {
    guard let found = directories[directory?.text ?? ""] else { return [] }
    var names = Array(found.current.keys)
    let prefix = directory.map { "\($0.text)/" } ?? ""
    for other in directories.keys where other.hasPrefix(prefix) && other != directory?.text ?? "" {
      let rest = other.dropFirst(prefix.count)
      if !rest.isEmpty, !rest.contains(byte: "/") { names.append(String(rest)) }
    }
    return names.sorted()
  }

  func size(_ file: FilePath) throws(DiskError) -> UInt64 {
    UInt64(try inode(file).current.count)
  }

  func read(_ file: FilePath, offset: UInt64, count: Int) throws(DiskError) -> Bytes {
    let content = try inode(file).current
    let start = min(Int(offset), content.count)
    return Bytes(Array(content[start..<min(start + count, content.count)]))
  }

  func perform(_ operations: [DiskOperation]) throws(DiskError) {
    for operation in operations {
      if let remaining = operationsBeforeCrash {
        operationsBeforeCrash = remaining - 1
        if remaining <= 0 { throw .failed("crash", errno: 4) }
      }
      try run(operation)
    }
  }

  private func inode(_ path: FilePath) throws(DiskError) -> Inode {
    guard let inode = directories[directory(of: path)]?.current[name(of: path)] else {
      throw .notFound(path)
    }
    return inode
  }

  private func directory(of path: FilePath) -> String { path.directory?.text ?? "" }

  private func name(of path: FilePath) -> String {
    path.directory.map { String(path.text.dropFirst($0.text.count + 1)) } ?? path.text
  }
}
