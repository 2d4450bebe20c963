import Base
import Linux
import NodeAgentCore
import PodHistory

/// Reads and writes the folder `gone` of a node. Its calls block their thread.
///
///     histories/<uid>                   the `PodHistory` of a pod that is still there
///     arrivals/<milliseconds>_<uid>/    the folder of a pod that has just gone
///     pods/<a GoneFileName>             all that stays of a pod
///
/// Nothing is synced, so that no pod's start waits behind it. A file that a loss of power has torn
/// is passed over until it expires.
struct ArchiveDirectory: Sendable {
  private let histories: String
  private let arrivals: String
  private let pods: String

  /// Names a pod's folder that waits to be condensed.
  struct Arrival: Sendable {
    let uid: String
    let time: WallTime
  }

  struct File: Sendable {
    let name: GoneFileName
    let bytes: Int
  }

  /// Nearly every summary fits into a first read of this size.
  private static let summaryBytes = 4096

  init(of node: NodeDirectory) {
    histories = node.path + "/gone/histories"
    arrivals = node.path + "/gone/arrivals"
    pods = node.path + "/gone/pods"
  }

  // MARK: - Histories

  func savedHistories() throws(Errno) -> [String: PodHistory] {
    var saved: [String: PodHistory] = [:]
    for uid in try names(in: histories) {
      saved[uid] = PodHistory(file: try Files.read("\(histories)/\(uid)"))
    }
    return saved
  }

  func save(_ history: PodHistory, of uid: String) throws(Errno) {
    try make(histories)
    try Files.replaceUnsynced("\(histories)/\(uid)", with: history.file)
  }

  func removeHistory(of uid: String) throws(Errno) { try Files.removeTree("\(histories)/\(uid)") }

  // MARK: - Arrivals

  /// Takes the folder away from the node's pods, by one rename.
  func receive(_ pod: PodDirectory) throws(Errno) -> Arrival {
    let arrival = Arrival(uid: pod.uid, time: Machine.wallTime())
    try make(arrivals)
    try Files.rename(pod.path, to: folder(of: arrival).path)
    return arrival
  }

  func waitingArrivals() throws(Errno) -> [Arrival] {
    try names(in: arrivals).sorted().compactMap { name in
      let parts = name.split(byte: "_", maxSplits: 1)
      guard parts.count == 2, let time = Int64(parts[0]) else { return nil }
      return Arrival(uid: String(parts[1]), time: WallTime(milliseconds: time))
    }
  }

  /// The directories of the deleted pods that have not been archived yet.
  func waitingDirectories() throws(Errno) -> [PodDirectory] {
    try waitingArrivals().map { folder(of: $0) }
  }

  /// Writes the pod's file. Returns nil where the folder holds no pod that can be read.
  func condense(_ arrival: Arrival, history: PodHistory) throws -> File? {
    let folder = folder(of: arrival)
    guard let desired = try folder.desired() else { return nil }
    let kept = KeptPod(
      uid: arrival.uid, desired: desired, orders: try folder.orders(), record: try folder.record())
    let pod = GonePod(kept, history: history, goneAt: arrival.time) { container, attempt in
      Self.lastLines(of: folder.logPath(container: container, attempt: attempt))
    }
    guard let pod, let name = GoneFileName(of: pod) else { return nil }
    // A draft that a crash or a full disk cuts short goes with the pod's folder.
    let (draft, file) = (folder.path + "/condensed", pod.file)
    try Files.open(draft, [.write, .create, .truncate], mode: 0o600).write(file)
    try make(pods)
    try Files.rename(draft, to: path(of: name))
    return File(name: name, bytes: file.count)
  }

  func remove(_ arrival: Arrival) throws(Errno) {
    try folder(of: arrival).remove()
    try removeHistory(of: arrival.uid)
  }

  private func folder(of arrival: Arrival) -> PodDirectory {
    PodDirectory("\(arrivals)/\(arrival.time.milliseconds)_\(arrival.uid)")
  }

  private static func lastLines(of path: String) -> Bytes {
    var lines = LogLines(LogOptions())
    var text = ByteBuffer()
    do throws(Errno) {
      let reader = try LogFileReader(path: path, tailLines: LogTail.linesMax)
      while case let bytes = try reader.read(), !bytes.isEmpty { lines.append(bytes, into: &text) }
    } catch {
      text.write(Bytes("(the log cannot be read: \(error))\n"))
    }
    return text.take()
  }

  // MARK: - Pods

  /// The oldest comes first.
  func files() throws(Errno) -> [File] {
    try fileNames().map { name throws(Errno) in
      File(name: name, bytes: Int(clamping: try Files.status(path(of: name)).size))
    }
  }

  func remove(_ name: GoneFileName) throws(Errno) { try Files.removeTree(path(of: name)) }

  func search(_ query: GoneQuery) throws(Errno) -> GoneList {
    let now = Machine.wallTime()
    var list = GoneList()
    for name in try fileNames().reversed() where !name.isExpired(at: now) {
      guard query.namespace.isEmpty || query.namespace == name.namespace,
        let summary = try summary(in: name), query.matches(summary)
      else { continue }
      list.isTruncated = list.pods.count == query.limit
      if list.isTruncated { break }
      let whole = query.name.isEmpty ? nil : GonePod(wholeIn: try Files.read(path(of: name)))
      list.pods.append(whole ?? summary)
    }
    return list
  }

  private func summary(in name: GoneFileName) throws(Errno) -> GonePod? {
    let head = try Files.open(path(of: name), .read).read(Self.summaryBytes, at: 0)
    if let summary = GonePod(summaryIn: head) { return summary }
    return GonePod(summaryIn: try Files.read(path(of: name)))
  }

  private func fileNames() throws(Errno) -> [GoneFileName] {
    try names(in: pods).compactMap { GoneFileName($0) }.sorted()
  }

  private func path(of name: GoneFileName) -> String { "\(pods)/\(name.text)" }

  private func names(in folder: String) throws(Errno) -> [String] {
    Files.exists(folder) ? try Files.list(folder) : []
  }

  /// Folders are made when they are needed: an agent has to start on a full disk too.
  private func make(_ folder: String) throws(Errno) {
    if !Files.exists(folder) { try Files.makeFolders(folder) }
  }
}
