import Base
import Linux
import NodeAgentCore

/// The deleted volumes that a node still has, so that they can be recovered. Every call blocks.
///
///     volumes/.deleted/<name>           the directory of the `LocalVolume`, not mounted
///     volumes/.deleted/<name>/deleted   the time of the deletion in milliseconds, and the claim
///
/// The file `deleted` is removed first, so a partially removed volume is never recovered.
struct DeletedVolumeStore: Sendable {
  /// The directory is inside `volumes`, because `volumes` may be a separate file system.
  static let directoryName = ".deleted"
  private let path: String

  init(in volumesPath: String) { path = "\(volumesPath)/\(Self.directoryName)" }

  var isDiskAlmostFull: Bool { (try? VolumeSpaceCheck(Files.fileSystemSpace(path)).bytesMax) == 0 }

  /// The disk space that the volumes have reserved. Plain directories reserve none.
  var reservedBytes: UInt64 {
    names.reduce(0) { $0 + ((try? Files.status("\(path)/\($1)/image"))?.allocatedBytes ?? 0) }
  }

  /// Moves the directory of an unmounted volume here.
  func addVolume(_ directory: String, named name: String, claim: String) throws(Errno) {
    let record = "\(Machine.wallTime().milliseconds) \(claim)"
    try Files.replace(directory + "/deleted", with: Bytes(record))
    try Files.makeDirectories(path)
    try withLock { () throws(Errno) in
      // A restored backup can bring back a volume of the same name.
      try removeVolume(name)
      try moveDurably(directory, to: "\(path)/\(name)")
    }
  }

  /// Moves a volume to `directory`. Returns false if there is none of this name and claim.
  func recoverVolume(_ name: String, claim: String, to directory: String) throws(Errno) -> Bool {
    guard names.contains(exactly: name) else { return false }
    return try withLock { () throws(Errno) in
      // Stored format: an identifier may lack the UID of the namespace.
      let withoutOwner = claim.split(atFirst: "@").map { String($0.before) } ?? claim
      guard let recorded = try readDeletionRecord(of: name)?.claim,
        [claim, withoutOwner].contains(recorded)
      else { return false }
      try moveDurably("\(path)/\(name)", to: directory)
      return true
    }
  }

  /// Removes volumes, oldest first, as long as the condition holds for the volume's age.
  private func removeOldest(while condition: (Duration) throws(Errno) -> Bool) throws(Errno) {
    guard !names.isEmpty else { return }
    try withLock { () throws(Errno) in
      let times = try names.map { name throws(Errno) in
        (try readDeletionRecord(of: name)?.time ?? 0, name)
      }
      for (time, name) in times.sorted(by: <) {
        let age = Duration.milliseconds(Machine.wallTime().milliseconds) - .milliseconds(time)
        guard try condition(age) else { return }
        try removeVolume(name)
      }
    }
  }

  /// Removes the volumes that have expired, and more if the disk is almost full.
  func removeExpiredVolumes(after retention: Duration) throws(Errno) {
    try removeOldest { $0 >= retention || isDiskAlmostFull }
  }

  /// Removes volumes until the disk has enough space, or none if removing all would not be enough.
  /// `isEnough` receives the disk's space, and a number of additional bytes to count as free.
  func freeSpace(until isEnough: (FileSystemSpace, UInt64) -> Bool) throws(Errno) {
    try removeOldest { _ throws(Errno) in
      let disk = try Files.fileSystemSpace(path)
      return !isEnough(disk, 0) && isEnough(disk, UInt64(DiskUsage(of: [path]).bytes))
    }
  }

  private var names: [String] { (try? Files.list(path)) ?? [] }

  private func readDeletionRecord(of name: String) throws(Errno) -> (time: Int64, claim: String)? {
    let file = "\(path)/\(name)/deleted"
    guard Files.exists(file), let (time, claim) = try Files.read(file).text.split(atFirst: " ")
    else { return nil }
    return Int64(time).map { ($0, String(claim)) }
  }

  private func moveDurably(_ source: String, to target: String) throws(Errno) {
    try Files.rename(source, to: target)
    for moved in [target, source] { try Files.syncDirectory(Files.directory(of: moved)) }
  }

  private func removeVolume(_ name: String) throws(Errno) {
    let directory = "\(path)/\(name)"
    guard Files.exists(directory) else { return }
    try Files.removeTree(directory + "/deleted")
    try Files.syncDirectory(directory)
    try Mounts.removeTree(directory)
  }

  private func withLock<Value>(_ body: () throws(Errno) -> Value) throws(Errno) -> Value {
    let lock = try Files.open(path, [.read, .directory])
    try lock.lock()
    defer { extendLifetime(lock) }
    return try body()
  }
}
