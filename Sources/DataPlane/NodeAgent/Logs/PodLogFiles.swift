import Base
import Linux
import NodeAgentCore

/// The container log files of one pod. All calls block.
///
///     /var/log/pods/NS_POD_UID/.owner               the path of the pod directory
///     /var/log/pods/NS_POD_UID/CONTAINER/0.log      rotated to 0.log.YYYYMMDD-HHMMSS
///     /var/log/containers/POD_NS_CONTAINER-ID.log   a link to that file
///     <pod directory>/logs/CONTAINER/1.log          a link to that file
///
/// Readers start from the last path. It is the log file itself if the attempt was started without
/// `--pod-logs-dir`, or while that directory was not writable.
struct PodLogFiles {
  private let pod: PodDirectory
  let settings: PodLogSettings

  static let defaultDirectory = "/var/log/pods"
  static let linksDirectory = "/var/log/containers"

  /// Uses the default settings if the pod has none, or if they were lost in a power failure.
  init(_ pod: PodDirectory) {
    self.pod = pod
    settings = (try? PodLogSettings(decoding: Files.read(pod.logSettingsPath))) ?? PodLogSettings()
  }

  /// Returns the log file that a path from `PodDirectory.logPath` refers to.
  static func resolveLogPath(_ path: String) -> String { (try? Files.linkTarget(path)) ?? path }

  /// Returns the rotated files of a log file, oldest first.
  static func rotatedFiles(of path: String) throws(Errno) -> [String] {
    let directory = Files.directory(of: path)
    return try listEntryNames(in: directory).map { "\(directory)/\($0)" }
      .filter { $0.hasPrefix(bytes: path + ".") }
  }

  /// Returns the pod directory that a directory in `/var/log/pods` belongs to, or nil if another
  /// program, such as a kubelet, created it.
  static func owningPodDirectory(of directory: String) -> String? {
    try? Files.open(directory + "/.owner", [.read, .noFollow, .nonblocking]).read(4096, at: 0).text
  }

  /// The pod's location in `/var/log/pods`, if that directory exists and belongs to this pod.
  var ownedLocation: PodLogSettings.Location? {
    settings.location.flatMap { location in
      // An empty owner is accepted, because a power failure can leave the `.owner` file empty.
      Self.owningPodDirectory(of: location.directory).flatMap {
        $0.isEmpty || $0 == location.owner ? location : nil
      }
    }
  }

  // MARK: - Creating

  /// Creates the empty log file of a new attempt in `/var/log/pods`, and links to it from the pod
  /// directory. Does nothing if the attempt already has a log.
  func createSharedLogFile(container: String, attempt: Int) throws(Errno) {
    let link = pod.logPath(container: container, attempt: attempt)
    guard let location = settings.location, Self.resolveLogPath(link) == link, !Files.exists(link)
    else { return }
    let file = location.logFilePath(container: container, attempt: attempt)
    try makeDirectories(for: file)
    if try Files.fileSystemSpace(location.directory).availableBytes == 0,
      try Files.fileSystemSpace(pod.path).availableBytes > 0
    {
      throw .noSpace
    }
    // Remove any old log first, because a static pod has the same UID each time that it is created.
    try Self.removeLog(file)
    try Self.openForAppending(file).close()
    try Files.makeDirectories(Files.directory(of: link))
    try Files.makeSymbolicLink(link, to: file)
  }

  /// Recreates the file and its directories if they were deleted.
  func openLogFile(_ file: String) throws(Errno) -> FileDescriptor {
    try makeDirectories(for: file)
    return try Self.openForAppending(file)
  }

  /// Creates the link in `/var/log/containers`, unless the log is in the pod directory.
  func createContainerLogLink(_ file: String, container: String, id: String) throws(Errno) {
    guard let location = location(of: file) else { return }
    let link = "\(Self.linksDirectory)/\(location.linkName(container: container, id: id))"
    try Self.makePublicDirectory(Self.linksDirectory)
    // Remove the link of an earlier attempt, whose name can be the same after truncation.
    if Self.resolveLogPath(link).hasPrefix(bytes: Files.directory(of: file) + "/") {
      try Files.remove(link)
    }
    try Files.makeSymbolicLink(link, to: file)
  }

  /// Creates a directory that log collectors can read, regardless of the umask.
  static func makePublicDirectory(_ path: String) throws(Errno) {
    if Files.exists(path) { return }
    try makePublicDirectory(Files.directory(of: path))
    try ignoringErrno(.exists) { () throws(Errno) in
      try Files.makeDirectory(path, mode: 0o755)
      try Files.setMode(path, 0o755)
    }
  }

  private func location(of file: String) -> PodLogSettings.Location? {
    settings.location.flatMap { file.hasPrefix(bytes: $0.directory + "/") ? $0 : nil }
  }

  private func makeDirectories(for file: String) throws(Errno) {
    guard let location = location(of: file) else {
      return try Files.makeDirectories(Files.directory(of: file))
    }
    if ownedLocation == nil {
      try Self.makePublicDirectory(location.directory)
      guard try Files.list(location.directory).isEmpty else {
        throw Errno(
          rawValue: Errno.exists.rawValue,
          explanation: "\(location.directory) belongs to another node on this host")
      }
      let marker = location.directory + "/.owner"
      try Files.open(marker, [.write, .create, .exclusive]).write(Bytes(location.owner))
    }
    try Self.makePublicDirectory(Files.directory(of: file))
  }

  /// Opens a log file for appending. The file is untrusted, because pods that mount `/var/log` can
  /// replace it with a link or a FIFO.
  private static func openForAppending(_ path: String) throws(Errno) -> FileDescriptor {
    let file = try Files.open(path, [.write, .create, .append, .noFollow, .nonblocking])
    try Files.setMode(file.procPath, 0o640)
    return file
  }

  // MARK: - Removing

  /// Removes a container's logs, except those of this attempt and the previous one.
  func removeOldLogs(container: String, attempt: Int) throws(Errno) {
    guard attempt > 2 else { return }
    let directory = Files.directory(of: pod.logPath(container: container, attempt: attempt))
    for name in try Self.listEntryNames(in: directory) {
      guard let number = Int(name.prefix { $0 != "." }), number < attempt - 1 else { continue }
      if let location = ownedLocation {
        try Self.removeLog(location.logFilePath(container: container, attempt: number))
      }
      try Files.remove("\(directory)/\(name)")
    }
    guard let location = ownedLocation else { return }
    try Self.removeLinks(into: location.directory, prefix: location.linkPrefix) {
      !Files.exists($0)
    }
  }

  func removeAllLogs() throws(Errno) {
    try Files.removeTree(pod.path + "/logs")
    guard let location = ownedLocation else { return }
    // While a deleted static pod is archived, a new one with the same UID can use the directory.
    guard location.owner == pod.path || !Files.exists(location.owner) else { return }
    try Self.removeLogDirectory(shared: location.directory, linkPrefix: location.linkPrefix)
  }

  /// Removes a pod's directory in `/var/log/pods`, and the links to its files.
  static func removeLogDirectory(shared directory: String, linkPrefix: String = "") throws(Errno) {
    try removeLinks(into: directory, prefix: linkPrefix) { _ in true }
    // The `.owner` file is removed last, so that an interrupted removal can be repeated.
    for name in try listEntryNames(in: directory) where name != ".owner" {
      try Mounts.removeTree("\(directory)/\(name)")
    }
    try Mounts.removeTree(directory)
  }

  private static func removeLog(_ file: String) throws(Errno) {
    for path in try rotatedFiles(of: file) + [file] { try Mounts.removeTree(path) }
  }

  private static func removeLinks(
    into directory: String, prefix: String, where isObsolete: (_ target: String) -> Bool
  ) throws(Errno) {
    for name in try listEntryNames(in: linksDirectory) where name.hasPrefix(bytes: prefix) {
      let link = "\(linksDirectory)/\(name)"
      let target = resolveLogPath(link)
      guard target.hasPrefix(bytes: directory + "/"), isObsolete(target) else { continue }
      try Files.removeIfExists(link)
    }
  }

  static func listEntryNames(in directory: String) throws(Errno) -> [String] {
    try ignoringErrno(.notFound) { () throws(Errno) in try Files.list(directory) } ?? []
  }
}
