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
  private static let memory = "/dev/shm"

  /// What the last process left.
  let past: AppliedMark?
  private let folder: String
  private let logger: Logger
  /// Opened by the first mark: then the directory is a member's for sure. Absent where the machine
  /// has no such memory: then a restart behind a kill waits for a leader.
  private lazy var page = openPage()
  private var last: AppliedMark?
  /// The slot that the next mark takes; the other one holds the last.
  private var slot = 0

  private var restingFile: String { folder + "/applied" }

  init(dataDirectory: String, logger: Logger) throws(Errno) {
    folder = dataDirectory
    self.logger = logger
    let resting = dataDirectory + "/applied"
    let rested = Files.exists(resting) ? try Files.read(resting) : Bytes()
    let left = Self.pageFile(of: dataDirectory).map(Self.contents) ?? Bytes()
    past = AppliedMark.latest(in: Bytes(left.array + rested.array))
    if let past { write(past) }
    // What this process applies makes it old.
    if !rested.isEmpty {
      try Files.remove(resting)
      try Files.syncFolder(dataDirectory)
    }
  }

  /// By the directory's own number and by when it became a member's: a mark of another member, of a
  /// copy or of one that was here before would call entries committed that are not. Nil before it
  /// is a member's.
  static func pageFile(of folder: String) -> String? {
    do {
      let (place, member) = (try Files.status(folder), try Files.status(folder + "/member"))
      return "\(memory)/keelson-applied-\(place.device)-\(place.inode)-"
        + "\(member.modifiedNanoseconds)"
    } catch {
      return nil
    }
  }

  private static func contents(of file: String) -> Bytes {
    (try? isOwn(file) ? Files.read(file) : Bytes()) ?? Bytes()
  }

  /// Everybody may make files in that memory: another user's must not tell what is committed.
  private static func isOwn(_ file: String) throws(Errno) -> Bool {
    let status = try Files.status(file, followLinks: false)
    return status.kind == .file && status.owner == Machine.userID
  }

  private func openPage() -> SharedPage? {
    let count = AppliedMark.slots * AppliedMark.slotBytes
    do {
      guard let path = Self.pageFile(of: folder) else { throw Errno.notFound }
      if !Files.exists(path) {
        let options: OpenOptions = [.write, .create, .exclusive]
        try Files.open(path, options).write(Bytes([UInt8](repeating: 0, count: count)))
      }
      guard try Self.isOwn(path) else { throw Errno.notPermitted }
      return try SharedPage(path, count: count)
    } catch {
      logger.warn(
        "cannot record the last applied Raft index in shared memory; if this member "
          + "crashes, it will not serve requests until it reconnects to a leader",
        ["folder": Self.memory, "error": "\(error)"])
      return nil
    }
  }

  func write(_ mark: AppliedMark) {
    last = mark
    page?.write(mark.encoded, at: slot * AppliedMark.slotBytes)
    slot = 1 - slot
  }

  /// The process ends in order, and writes nothing more.
  func rest() throws(Errno) {
    guard let last else { return }
    try Files.replace(restingFile, with: last.encoded)
    if page != nil, let path = Self.pageFile(of: folder) { try Files.remove(path) }
  }
}
