import Base
import EventLoop
import Linux
import StoreServerCore

/// Keeps a member's mark beyond the end of its process.
///
/// While the process runs, the mark stands in a page of memory that the system keeps until the
/// machine stops (tmpfs): the loop writes it without waiting for a disk, and a kill leaves it
/// exactly as it was. A process that ends in order moves it to `applied` in the data directory, for
/// a machine that starts anew. One that loses its power leaves none.
final class AppliedMarkFile {
  private static let sharedMemoryDirectory = "/dev/shm"

  /// What the last process left.
  let previous: AppliedMark?
  private let directory: String
  private let logger: Logger
  /// Opened by the first mark: then the directory is a member's for sure. Absent where the machine
  /// has no such memory: then a restart behind a kill waits for a leader.
  private lazy var page = openPage()
  private var last: AppliedMark?
  /// The slot that the next mark takes; the other one holds the last.
  private var slot = 0

  private var shutdownFile: String { directory + "/applied" }

  init(dataDirectory: String, logger: Logger) throws(Errno) {
    directory = dataDirectory
    self.logger = logger
    let shutdownPath = dataDirectory + "/applied"
    let fromDisk = Files.exists(shutdownPath) ? try Files.read(shutdownPath) : Bytes()
    let fromMemory = Self.pageFile(of: dataDirectory).map(Self.contents) ?? Bytes()
    previous = AppliedMark.latest(in: Bytes(fromMemory.array + fromDisk.array))
    if let previous { write(previous) }
    // What this process applies makes it old.
    if !fromDisk.isEmpty {
      try Files.remove(shutdownPath)
      try Files.syncDirectory(dataDirectory)
    }
  }

  /// By the directory's own number and by when it became a member's: a mark of another member, of a
  /// copy or of one that was here before would call entries committed that are not. Nil before it
  /// is a member's.
  static func pageFile(of directory: String) -> String? {
    do {
      let (directoryStatus, member) = (
        try Files.status(directory), try Files.status(directory + "/member")
      )
      return
        "\(sharedMemoryDirectory)/keelson-applied-\(directoryStatus.device)-\(directoryStatus.inode)-"
        + "\(member.modifiedNanoseconds)"
    } catch {
      return nil
    }
  }

  private static func contents(of file: String) -> Bytes {
    (try? isOwnedByCurrentUser(file) ? Files.read(file) : Bytes()) ?? Bytes()
  }

  /// Everybody may make files in that memory: another user's must not tell what is committed.
  private static func isOwnedByCurrentUser(_ file: String) throws(Errno) -> Bool {
    let status = try Files.status(file, followLinks: false)
    return status.kind == .file && status.owner == Machine.userID
  }

  private func openPage() -> SharedPage? {
    let count = AppliedMark.slots * AppliedMark.slotBytes
    do {
      guard let path = Self.pageFile(of: directory) else { throw Errno.notFound }
      if !Files.exists(path) {
        let options: OpenOptions = [.write, .create, .exclusive]
        try Files.open(path, options).write(Bytes([UInt8](repeating: 0, count: count)))
      }
      guard try Self.isOwnedByCurrentUser(path) else { throw Errno.notPermitted }
      return try SharedPage(path, count: count)
    } catch {
      logger.warn(
        "cannot record the last applied Raft index in shared memory; if this member "
          + "crashes, it will not serve requests until it reconnects to a leader",
        ["folder": Self.sharedMemoryDirectory, "error": "\(error)"])
      return nil
    }
  }

  func write(_ mark: AppliedMark) {
    last = mark
    page?.write(mark.encoded, at: slot * AppliedMark.slotBytes)
    slot = 1 - slot
  }

  /// The process ends in order, and writes nothing more.
  func saveToDisk() throws(Errno) {
    guard let last else { return }
    try Files.replace(shutdownFile, with: last.encoded)
    if page != nil, let path = Self.pageFile(of: directory) { try Files.remove(path) }
  }
}
