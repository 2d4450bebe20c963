import Base
import Linux
import NodeAgentCore

/// The last words of a container, from a file that it writes or from its log. The bounds are the
/// kubelet's.
struct TerminationMessage {
  private let oci: OCIContainer
  private let folder: AttemptDirectory

  private static let fileBytesMax = 4096
  private static let logBytesMax = 2048
  private static let logLinesMax = 80

  init(_ oci: OCIContainer, in folder: AttemptDirectory) {
    self.oci = oci
    self.folder = folder
  }

  /// Makes the empty file, which any user of the container may write.
  func makeMounts() throws(Errno) -> [BindMount] {
    if oci.terminationMessagePath.isEmpty { return [] }
    try Files.open(folder.terminationLog, [.write, .create]).close()
    try Files.setMode(folder.terminationLog, 0o666)
    return [BindMount(source: folder.terminationLog, target: oci.terminationMessagePath)]
  }

  func read(attempt: Int, hasFailed: Bool) throws(Errno) -> String {
    let written = try Files.tail(folder.terminationLog, bytes: Self.fileBytesMax)
    guard written.isEmpty, hasFailed, oci.fallsBackToLogs else { return written.text }
    // So much is read that a first line which is cut lies before all that is kept.
    let log = try Files.tail(
      folder.pod.logPath(container: folder.container, attempt: attempt),
      bytes: 2 * ContainerLog.partBytesMax)
    let (space, newline) = (UInt8(ascii: " "), UInt8(ascii: "\n"))
    var text: [UInt8] = []
    for line in log.array.split(separator: newline).suffix(Self.logLinesMax) {
      let fields = line.split(separator: space, maxSplits: 3, omittingEmptySubsequences: false)
      guard fields.count == 4 else { continue }
      text += fields[3]
      if fields[2].elementsEqual("F".utf8) { text.append(newline) }
    }
    return String(decoding: text.suffix(Self.logBytesMax), as: UTF8.self)
  }
}

extension Files {
  /// The last bytes of a file; none where there is no such file.
  static func tail(_ path: String, bytes count: Int) throws(Errno) -> Bytes {
    guard exists(path) else { return Bytes() }
    let file = try open(path, .read)
    let size = try file.status().size
    return try file.read(count, at: size - min(size, UInt64(count)))
  }
}
