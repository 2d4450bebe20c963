import Base
import EventLoop
import Linux
import NodeAgentCore

/// Writes both output streams of one attempt to its log file, and rotates that file.
final class ContainerLogWriter {
  private let pod: PodDirectory
  private let container: String
  private let path: String
  private var file: FileDescriptor
  private var rotation: LogRotation
  private var rotatedAt: Instant?
  private var containerID: String?
  private var output = CRILogEncoder(.output)
  private var errors = CRILogEncoder(.errors)

  init(container: String, attempt: Int, in pod: PodDirectory, logger: Logger) throws(Errno) {
    let logs = PodLogFiles(pod)
    let entry = pod.logPath(container: container, attempt: attempt)
    var path = entry
    do throws(Errno) {
      try logs.createSharedLogFile(container: container, attempt: attempt)
      path = PodLogFiles.resolveLogPath(entry)
      _ = try logs.openLogFile(path)
    } catch {
      guard logs.settings.location != nil else { throw error }
      logger.warn(
        "failed to create a container log in --pod-logs-dir; writing it to the pod directory, "
          + "where log collectors do not find it", ["container": container, "error": error])
      if path != entry { try Files.remove(entry) }
      path = entry
    }
    file = try logs.openLogFile(path)
    self.pod = pod
    self.container = container
    self.path = path
    rotation = logs.settings.rotation
  }

  /// Links to the log from `/var/log/containers`.
  func createContainerLogLink(containerID: String) throws(Errno) {
    self.containerID = containerID
    try PodLogFiles(pod).createContainerLogLink(path, container: container, id: containerID)
  }

  /// Writes the complete lines of a stream. At the end of the stream, also writes a partial line.
  func write(_ bytes: Bytes, from stream: CRILogEncoder.Stream, isEnd: Bool = false) throws(Errno) {
    let time = Machine.wallTime()
    var lines = ByteBuffer()
    switch stream {
    case .output:
      output.append(bytes, time: time, into: &lines)
      if isEnd { output.finish(time: time, into: &lines) }
    case .errors:
      errors.append(bytes, time: time, into: &lines)
      if isEnd { errors.finish(time: time, into: &lines) }
    }
    if lines.isEmpty { return }
    // If the rotation fails, the lines are written to the old file.
    let replacement = Result { () throws(Errno) in try rotateIfNeeded(at: time) }
    try append(lines.take())
    try replacement.get()
  }

  private func append(_ lines: Bytes) throws(Errno) {
    let size = try file.status().size
    do throws(Errno) {
      try file.write(lines)
    } catch {
      // An incomplete line would corrupt the next line that is written.
      try file.truncate(to: size)
      throw error
    }
  }

  /// Rotates a full file, and recreates a file that another program has deleted.
  private func rotateIfNeeded(at time: WallTime) throws(Errno) {
    let status = try file.status()
    if status.linkCount == 0 {
      file = try PodLogFiles(pod).openLogFile(path)
      if let containerID { try createContainerLogLink(containerID: containerID) }
      return
    }
    let now = Machine.now()
    guard status.size >= UInt64(rotation.fileBytesMax) else { return }
    if let rotatedAt, now - rotatedAt < LogRotation.intervalMin { return }
    rotatedAt = now
    let logs = PodLogFiles(pod)
    rotation = logs.settings.rotation
    let rotated = try PodLogFiles.rotatedFiles(of: path)
    for old in rotated.dropLast(rotation.filesMax - 2) { try Mounts.removeTree(old) }
    let suffix = LogRotation.nextRotationSuffix(
      at: time, after: rotated.last?.removingPrefix(path + "."))
    // The file is missing if the previous rotation failed after the rename.
    try ignoringErrno(.notFound) { () throws(Errno) in
      try Files.rename(path, to: "\(path).\(suffix)")
    }
    file = try logs.openLogFile(path)
  }
}
