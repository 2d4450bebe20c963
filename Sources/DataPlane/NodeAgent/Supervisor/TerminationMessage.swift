import Base
import Linux
import NodeAgentCore

/// A container's termination message, from a file that it writes or from its log. The size limits
/// are the kubelet's.
struct TerminationMessage {
  private let oci: OCIContainer
  private let directory: ContainerAttemptDirectory

  private static let fileBytesMax = 4096
  private static let logBytesMax = 2048
  private static let logLinesMax = 80

  init(_ oci: OCIContainer, in directory: ContainerAttemptDirectory) {
    self.oci = oci
    self.directory = directory
  }

  /// Creates the empty file, which any user in the container may write, and returns its mount.
  func makeMounts() throws(Errno) -> [BindMount] {
    if oci.terminationMessagePath.isEmpty { return [] }
    try Files.open(directory.terminationLog, [.write, .create]).close()
    try Files.setMode(directory.terminationLog, 0o666)
    return [BindMount(source: directory.terminationLog, target: oci.terminationMessagePath)]
  }

  func read(attempt: Int, hasFailed: Bool) throws(Errno) -> String {
    let written = try Files.tail(directory.terminationLog, bytes: Self.fileBytesMax)
    guard written.isEmpty, hasFailed, oci.fallsBackToLogs else { return written.text }
    let path = directory.pod.logPath(container: directory.container, attempt: attempt)
    var text = ByteBuffer()
    try LogFileReader(path: path, tailLines: Self.logLinesMax).decodeRemainingLines(into: &text)
    return String(decoding: text.take().array.suffix(Self.logBytesMax), as: UTF8.self)
  }
}

extension Files {
  /// Returns the last bytes of a file, or no bytes if it does not exist.
  static func tail(_ path: String, bytes count: Int) throws(Errno) -> Bytes {
    guard exists(path) else { return Bytes() }
    let file = try open(path, .read)
    let size = try file.status().size
    return try file.read(count, at: size - min(size, UInt64(count)))
  }
}
