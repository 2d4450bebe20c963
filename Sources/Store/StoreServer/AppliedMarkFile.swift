import Base
import EventLoop
import Linux
import StoreServerCore

/// Persists the ID of the last applied Raft entry (`AppliedEntryMark`) across restarts.
///
/// While the process runs, the mark is in a tmpfs page, which lasts until the machine stops. The
/// event loop writes it without waiting for a disk, and it survives a kill. A clean shutdown moves
/// it to `applied` in the data directory, where it survives a reboot. After a power loss there is
/// no mark.
final class AppliedMarkFile {
  private static let sharedMemoryDirectory = "/dev/shm"

  /// The last applied entry that the previous process recorded.
  let previous: AppliedEntryMark?
  private let directory: String
  private let logger: Logger
  /// The tmpfs file that holds the mark. It is opened at the first write, when the data directory
  /// is known to belong to a member. Nil if tmpfs is unavailable, in which case a member that is
  /// killed and restarted must wait for a leader.
  private lazy var page = openSharedMemoryPage()
  private var last: AppliedEntryMark?
  /// Which of the file's two slots to write next. The other one holds the latest value.
  private var slot = 0

  private var shutdownFile: String { directory + "/applied" }

  init(dataDirectory: String, logger: Logger) throws(Errno) {
    directory = dataDirectory
    self.logger = logger
    let shutdownPath = dataDirectory + "/applied"
    let fromDisk = Files.exists(shutdownPath) ? try Files.read(shutdownPath) : Bytes()
    let fromMemory = Self.sharedMemoryPath(of: dataDirectory).map(Self.contents) ?? Bytes()
    previous = AppliedEntryMark.latest(in: Bytes(fromMemory.array + fromDisk.array))
    if let previous { write(previous) }
    // Delete the file, because it becomes stale as soon as this process applies an entry.
    if !fromDisk.isEmpty {
      try Files.remove(shutdownPath)
      try Files.syncDirectory(dataDirectory)
    }
  }

  /// Returns the path of the tmpfs file, or nil if the directory has no member yet. The name
  /// includes the directory's inode and the member's creation time. This prevents using the mark of
  /// another member, of a copy of the directory, or of an earlier member in it, which could cause
  /// uncommitted entries to be treated as committed.
  static func sharedMemoryPath(of directory: String) -> String? {
    guard let status = try? Files.status(directory),
      let member = try? Files.status(directory + "/member")
    else { return nil }
    return "\(sharedMemoryDirectory)/keelson-applied-\(status.device)-\(status.inode)-"
      + "\(member.modifiedNanoseconds)"
  }

  private static func contents(of file: String) -> Bytes {
    (try? isOwnedByCurrentUser(file) ? Files.read(file) : Bytes()) ?? Bytes()
  }

  /// Any user can create files in tmpfs, so another user's file must not be trusted.
  private static func isOwnedByCurrentUser(_ file: String) throws(Errno) -> Bool {
    let status = try Files.status(file, followLinks: false)
    return status.kind == .file && status.owner == Machine.userID
  }

  private func openSharedMemoryPage() -> SharedFileMapping? {
    let count = AppliedEntryMark.slots * AppliedEntryMark.slotBytes
    do {
      guard let path = Self.sharedMemoryPath(of: directory) else { throw Errno.notFound }
      if !Files.exists(path) {
        let options: OpenOptions = [.write, .create, .exclusive]
        try Files.open(path, options).write(Bytes([UInt8](repeating: 0, count: count)))
      }
      guard try Self.isOwnedByCurrentUser(path) else { throw Errno.notPermitted }
      return try SharedFileMapping(path, count: count)
    } catch {
      logger.warn(
        "cannot record the last applied Raft index in shared memory; if this member "
          + "crashes, it will not serve requests until it reconnects to a leader",
        ["folder": Self.sharedMemoryDirectory, "error": "\(error)"])
      return nil
    }
  }

  func write(_ mark: AppliedEntryMark) {
    last = mark
    page?.write(mark.encoded, at: slot * AppliedEntryMark.slotBytes)
    slot = 1 - slot
  }

  /// Saves the last applied entry in the data directory at a clean shutdown. No write may follow.
  func saveToDisk() throws(Errno) {
    guard let last else { return }
    try Files.replace(shutdownFile, with: last.encoded)
    if page != nil, let path = Self.sharedMemoryPath(of: directory) { try Files.remove(path) }
  }
}
