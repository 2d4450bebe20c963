import Base
import EventLoop
import Linux

/// The directory of `--wal-dir`, which holds the write-ahead log outside of the data directory.
///
///     DATA/wal --symbolic link--> WAL/wal/*.wal
///     DATA/wal-id  ==  WAL/wal-id
///
/// All other code reaches the log through the link. The random ID pairs the two directories; member
/// IDs cannot, because clusters with the same flags have the same IDs. While a log is copied, the
/// ID is in `WAL/wal-id.moving` and the log in the data directory is the valid one.
struct WALDirectory: Equatable, Sendable {
  let dataDirectory: String
  /// The value of `--wal-dir`, or empty.
  let path: String
  /// Whether `path` came from `ETCD_WAL_DIR`. An inherited variable never moves an existing log,
  /// because its directory might not be persistent.
  var isFromEnvironment = false
  /// Whether the operator has confirmed with `--discard-log-from=wal` that the log is lost.
  var acceptsLoss = false

  static let idFile = "wal-id"

  /// The path `wal` in the data directory: either the symbolic link or the log directory itself.
  private var local: String { dataDirectory + "/wal" }
  private var external: String { path + "/wal" }
  private var movingID: String { "\(path)/\(Self.idFile).moving" }
  /// The temporary name of the local log after it has been copied and before it is removed.
  private var moved: String { dataDirectory + "/wal.moved" }

  /// Checks the two directories and links them. The caller holds the data directory's lock.
  ///
  /// Returns the lock of the WAL directory, or nil if the log is in the data directory.
  func linkToDataDirectory(_ logger: Logger) throws(StartError) -> LockedDirectory? {
    let id = try Self.readID(in: dataDirectory)
    var isLinked = id != nil && fileKind(of: local) != .directory
    guard !namesLocalLog else {
      if isLinked { throw .wal(path, .flagMissing(data: dataDirectory, log: linkTarget)) }
      return nil
    }
    if isFromEnvironment, id == nil, Files.exists(dataDirectory + "/member"), archivedLink == nil {
      throw .wal(path, .notMoved(data: dataDirectory))
    }
    guard !Self.resolvedPath(path).hasPrefix(bytes: Self.resolvedPath(dataDirectory) + "/") else {
      throw .wal(path, .insideDataDirectory)
    }
    let found = try Self.readID(in: path)
    if found == nil, try Self.readFileWrappingError(movingID) == id {
      // The copy is complete once the local log has been renamed.
      if Files.exists(local) { isLinked = false }
    } else if isLinked, found == nil, isInUse || !acceptsLoss {
      throw .wal(path, isInUse ? .foreign : .logMissing(data: dataDirectory))
    }
    let lock = try LockedDirectory(path)
    if !isLinked {
      try archiveOldLog(found)
      try requireUnused()
      try wrappingErrno { () throws(Errno) in try moveLogFromDataDirectory() }
      if Files.exists(dataDirectory + "/member") {
        logger.info("moved the write-ahead log", ["to": external])
      }
    } else if found != nil, found != id {
      throw .wal(path, .foreign)
    }
    try wrappingErrno { () throws(Errno) in try createLinkAndIDFiles() }
    return lock
  }

  /// Throws unless `linkToDataDirectory` would succeed after the data directory is restored from a
  /// backup.
  func requireAvailable() throws(StartError) {
    guard !namesLocalLog, archivedLink == nil else { return }
    guard !Self.resolvedPath(path).hasPrefix(bytes: Self.resolvedPath(dataDirectory) + "/") else {
      throw .wal(path, .insideDataDirectory)
    }
    if linkTarget != Self.resolvedPath(external), isInUse { throw .wal(path, .foreign) }
  }

  /// Creates the link and the ID files if they are missing, for a log that is in this directory.
  func createLinkAndIDFiles() throws(Errno) {
    try Files.makeDirectories(external)
    let id = try Self.readFileIfExists("\(dataDirectory)/\(Self.idFile)") ?? Self.newID()
    for file in [dataDirectory, path].map({ "\($0)/\(Self.idFile)" })
    where try Self.readFileIfExists(file) != id {
      try Files.replace(file, with: id)
    }
    try Self.setSymbolicLink(local, to: Self.resolvedPath(external))
    for leftover in [movingID, moved] { try Files.removeTree(leftover) }
  }

  // MARK: - Changes

  /// Copies the log out of the data directory. An interrupted copy starts again.
  private func moveLogFromDataDirectory() throws(Errno) {
    let file = "\(dataDirectory)/\(Self.idFile)"
    let id = try Self.readFileIfExists(file) ?? Self.newID()
    try Files.replace(movingID, with: id)
    try Files.replace(file, with: id)
    try Files.removeTree(external)
    try Files.makeDirectory(external)
    try Files.syncDirectory(path)
    try Files.syncDirectory(Files.directory(of: Self.resolvedPath(path)))
    guard Files.exists(local) else { return }
    for name in try Files.list(local) where name.hasSuffix(bytes: ".wal") {
      try Files.replace("\(external)/\(name)", with: Files.read("\(local)/\(name)"))
    }
    try Files.rename(local, to: moved)
    try Files.syncDirectory(dataDirectory)
  }

  /// Moves the log to `WAL/before-...` if its data directory was archived, so that the archive
  /// stays complete. A restore, a rebuild or `--discard-log-from` has already moved the symbolic
  /// link to `DATA/before-...`.
  private func archiveOldLog(_ found: Bytes?) throws(StartError) {
    guard let (name, link) = archivedLink else { return }
    let owner = try Self.readID(in: Files.directory(of: link))
    guard found == nil || found == owner else { return }
    try wrappingErrno { () throws(Errno) in
      let archive = "\(path)/\(name)"
      try Files.makeDirectories(archive)
      let names = ["wal", Self.idFile].filter { Files.exists("\(path)/\($0)") }
      try OldDataArchive.moveFiles(names, from: path, to: archive)
      try Self.setSymbolicLink(link, to: Self.resolvedPath(archive) + "/wal")
    }
  }

  private static func setSymbolicLink(_ link: String, to target: String) throws(Errno) {
    guard (try? Files.linkTarget(link)) != target else { return }
    try Files.removeTree(link + ".new")
    try Files.makeSymbolicLink(link + ".new", to: target)
    try Files.rename(link + ".new", to: link)
    try Files.syncDirectory(Files.directory(of: link))
  }

  // MARK: - Inspection

  private func requireUnused() throws(StartError) {
    let (own, found) = (try Self.readID(in: dataDirectory), try Self.readID(in: path))
    if let own, own == found { throw .wal(path, .twoLogs(data: dataDirectory)) }
    if let own, found == nil, try Self.readFileWrappingError(movingID) == own { return }
    if isInUse { throw .wal(path, .foreign) }
  }

  /// Whether the directory has files of a member of Keelson or etcd.
  private var isInUse: Bool {
    ((try? Files.list(path)) ?? []).contains {
      ["wal", "member", Self.idFile].contains($0) || $0.hasSuffix(bytes: ".wal")
    }
  }

  /// Whether `path` is empty or refers to the default log location, including etcd's
  /// `DATA/member/wal`.
  private var namesLocalLog: Bool {
    let data = Self.resolvedPath(dataDirectory)
    let defaults = [data, data + "/member/wal", Self.resolvedPath(local)]
    return path.isEmpty || defaults.contains(Self.resolvedPath(path))
  }

  private var linkTarget: String? { try? Files.linkTarget(local) }

  private var archivedLink: (name: String, path: String)? {
    let names = ((try? Files.list(dataDirectory)) ?? []).filter {
      $0.hasPrefix(OldDataArchive.prefix)
    }
    let target = Self.resolvedPath(path) + "/wal"
    return names.flatMap { [($0, "\(dataDirectory)/\($0)"), ($0, "\(dataDirectory)/\($0)/wal")] }
      .first { (try? Files.linkTarget($0.1)) == target }
  }

  private func fileKind(of path: String) -> FileStatus.Kind? {
    try? Files.status(path, followLinks: false).kind
  }

  /// Returns the absolute path without symbolic links. Its last components need not exist.
  private static func resolvedPath(_ path: String) -> String {
    if let directory = try? Files.open(path, [.read, .directory]),
      let absolute = try? Files.linkTarget(directory.procPath)
    {
      return absolute
    }
    let parts = path.split(byte: "/")
    guard let last = parts.last, path != "." else { return path }
    let root = path.hasPrefix(bytes: "/") ? "/" : parts.count == 1 ? "." : ""
    let parent = resolvedPath(root + parts.dropLast().joined(separator: "/"))
    return (parent == "/" ? "" : parent) + "/" + last
  }

  private static func newID() -> Bytes { Bytes(Hex.zeroPadded(Machine.randomUInt64()) + "\n") }

  static func readID(in directory: String) throws(StartError) -> Bytes? {
    try readFileWrappingError("\(directory)/\(idFile)")
  }

  private static func readFileWrappingError(_ file: String) throws(StartError) -> Bytes? {
    do { return try readFileIfExists(file) } catch { throw .system(file, error) }
  }

  private static func readFileIfExists(_ file: String) throws(Errno) -> Bytes? {
    do {
      return try Files.read(file)
    } catch {
      guard error == .notFound else { throw error }
      return nil
    }
  }

  private func wrappingErrno(_ body: () throws(Errno) -> Void) throws(StartError) {
    do { try body() } catch { throw .system("--wal-dir \(path)", error) }
  }
}

/// The reason why a WAL directory cannot be used.
package enum WALDirectoryError: Sendable {
  case flagMissing(data: String, log: String?)
  case logMissing(data: String)
  case notMoved(data: String)
  case foreign
  case twoLogs(data: String)
  case insideDataDirectory

  func description(of path: String) -> String {
    switch self {
    case .flagMissing(let data, let log):
      "data directory \(data) has its log in a WAL directory. Start the member with --wal-dir "
        + "\(log.map(Files.directory(of:)) ?? "as before")."
    case .logMissing(let data):
      "WAL directory \(path) is missing or empty, but data directory \(data) needs its log. Mount "
        + "the disk or correct --wal-dir. If the log is lost, start once with "
        + "--discard-log-from=wal: the member is then rebuilt from the other members, or, if there "
        + "are none, loses the writes after its last checkpoint."
    case .notMoved(let data):
      "ETCD_WAL_DIR is \(path), but the member's log is in data directory \(data). To move the "
        + "log, start the member once with --wal-dir \(path). Otherwise, unset the variable."
    case .foreign:
      "WAL directory \(path) belongs to another data directory, or the file \"wal-id\" that "
        + "links the two directories is missing or damaged in one of them. Correct --wal-dir or "
        + "--data-dir, or empty the WAL directory if its log is no longer needed."
    case .twoLogs(let data):
      "both \(data)/wal and WAL directory \(path) contain a log of this member. Move the older "
        + "log elsewhere."
    case .insideDataDirectory:
      "WAL directory \(path) is inside the data directory. Choose one outside, or remove --wal-dir."
    }
  }
}
