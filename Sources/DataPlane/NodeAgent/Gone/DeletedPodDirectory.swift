import Base
import Linux
import NodeAgentCore
import PodHistory

/// Reads and writes a node's `gone` directory, the archive of deleted pods. All calls block.
///
///     histories/<uid>                   the `PodHistory` of a pod that still exists
///     arrivals/<milliseconds>_<uid>/    the directory of a deleted pod, not yet archived
///     pods/<file name>                  the archive file of one pod
///
/// Files are not synced, so that pod starts never wait for them. A file that a power failure has
/// corrupted is skipped until it expires.
struct DeletedPodDirectory: Sendable {
  private let historiesPath: String
  private let pendingPath: String
  private let podsPath: String

  /// Identifies a deleted pod whose directory is waiting to be archived.
  struct PodAwaitingArchival: Sendable {
    let uid: String
    let time: WallTime
  }

  struct ArchiveFile: Sendable {
    let name: DeletedPodFileName
    let bytes: Int
  }

  /// The size of the first read of an archive file, which almost always includes its summary.
  private static let summaryBytes = 4096

  init(of node: NodeDirectory) {
    historiesPath = node.path + "/gone/histories"
    pendingPath = node.path + "/gone/arrivals"
    podsPath = node.path + "/gone/pods"
  }

  // MARK: - Histories

  func savedHistories() throws(Errno) -> [String: PodHistory] {
    var saved: [String: PodHistory] = [:]
    for uid in try listEntryNames(in: historiesPath) {
      saved[uid] = PodHistory(file: try Files.read("\(historiesPath)/\(uid)"))
    }
    return saved
  }

  func save(_ history: PodHistory, of uid: String) throws(Errno) {
    try ensureDirectory(historiesPath)
    try Files.replaceUnsynced("\(historiesPath)/\(uid)", with: history.file)
  }

  func removeHistory(of uid: String) throws(Errno) {
    try Files.removeTree("\(historiesPath)/\(uid)")
  }

  // MARK: - Pending pods

  /// Atomically moves the pod's directory out of the node's `pods` directory.
  func moveToPending(_ pod: PodDirectory) throws(Errno) -> PodAwaitingArchival {
    let pending = PodAwaitingArchival(uid: pod.uid, time: Machine.wallTime())
    try ensureDirectory(pendingPath)
    try Files.rename(pod.path, to: directory(of: pending).path)
    return pending
  }

  func pendingPods() throws(Errno) -> [PodAwaitingArchival] {
    try listEntryNames(in: pendingPath).sorted().compactMap { name in
      let parts = name.split(byte: "_", maxSplits: 1)
      guard parts.count == 2, let time = Int64(parts[0]) else { return nil }
      return PodAwaitingArchival(uid: String(parts[1]), time: WallTime(milliseconds: time))
    }
  }

  func pendingDirectories() throws(Errno) -> [PodDirectory] {
    try pendingPods().map { directory(of: $0) }
  }

  /// Writes the pod's archive file. Returns nil if the directory contains no readable pod.
  func archive(_ pending: PodAwaitingArchival, history: PodHistory) throws -> ArchiveFile? {
    let directory = directory(of: pending)
    guard let spec = try directory.readSpec() else { return nil }
    let stored = StoredPod(
      uid: pending.uid, spec: spec, desiredState: try directory.readDesiredState(),
      observedState: try directory.readObservedState())
    let pod = DeletedPod(stored, history: history, deletedAt: pending.time) { container, attempt in
      Self.readLastLogLines(of: directory.logPath(container: container, attempt: attempt))
    }
    guard let pod, let name = DeletedPodFileName(of: pod) else { return nil }
    // After a crash or a full disk, the temporary file is removed with the pod's directory.
    let (temporaryPath, file) = (directory.path + "/condensed", pod.file)
    try Files.open(temporaryPath, [.write, .create, .truncate], mode: 0o600).write(file)
    try ensureDirectory(podsPath)
    try Files.rename(temporaryPath, to: path(of: name))
    return ArchiveFile(name: name, bytes: file.count)
  }

  func remove(_ pending: PodAwaitingArchival) throws(Errno) {
    try directory(of: pending).remove()
    try removeHistory(of: pending.uid)
  }

  private func directory(of pending: PodAwaitingArchival) -> PodDirectory {
    PodDirectory("\(pendingPath)/\(pending.time.milliseconds)_\(pending.uid)")
  }

  private static func readLastLogLines(of path: String) -> Bytes {
    var text = ByteBuffer()
    do throws(Errno) {
      try LogFileReader(path: path, tailLines: LogTail.linesMax).decodeRemainingLines(into: &text)
    } catch {
      text.write(Bytes("(the log cannot be read: \(error))\n"))
    }
    return text.take()
  }

  // MARK: - Pods

  /// Returns the archive files, oldest first.
  func listArchiveFiles() throws(Errno) -> [ArchiveFile] {
    try fileNames().map { name throws(Errno) in
      ArchiveFile(name: name, bytes: Int(clamping: try Files.status(path(of: name)).size))
    }
  }

  func remove(_ name: DeletedPodFileName) throws(Errno) { try Files.removeTree(path(of: name)) }

  func search(_ query: DeletedPodQuery) throws(Errno) -> DeletedPodList {
    let now = Machine.wallTime()
    var list = DeletedPodList()
    for name in try fileNames().reversed() where !name.isExpired(at: now) {
      guard query.namespace.isEmpty || query.namespace == name.namespace,
        let summary = try readSummary(in: name), query.matches(summary)
      else { continue }
      list.isTruncated = list.pods.count == query.limit
      if list.isTruncated { break }
      let full = query.name.isEmpty ? nil : DeletedPod(fullRecordIn: try Files.read(path(of: name)))
      list.pods.append(full ?? summary)
    }
    return list
  }

  private func readSummary(in name: DeletedPodFileName) throws(Errno) -> DeletedPod? {
    let head = try Files.open(path(of: name), .read).read(Self.summaryBytes, at: 0)
    if let summary = DeletedPod(summaryIn: head) { return summary }
    return DeletedPod(summaryIn: try Files.read(path(of: name)))
  }

  private func fileNames() throws(Errno) -> [DeletedPodFileName] {
    try listEntryNames(in: podsPath).compactMap { DeletedPodFileName($0) }.sorted()
  }

  private func path(of name: DeletedPodFileName) -> String { "\(podsPath)/\(name.text)" }

  private func listEntryNames(in directory: String) throws(Errno) -> [String] {
    Files.exists(directory) ? try Files.list(directory) : []
  }

  /// Directories are created lazily, because an agent must be able to start on a full disk.
  private func ensureDirectory(_ directory: String) throws(Errno) {
    if !Files.exists(directory) { try Files.makeDirectories(directory) }
  }
}
