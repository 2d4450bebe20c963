import Base
import Linux
public import NodeAgentCore

/// The two files in a node's directory that request a shutdown and report its progress.
///
///     shutdown            the request, written by `keelson node shutdown`
///     shutdown-progress   the request's ID and its progress, written by the agent
public struct NodeShutdownFiles: Sendable {
  private let requestPath: String
  private let progressPath: String

  public init(_ directory: NodeDirectory) {
    requestPath = directory.path + "/shutdown"
    progressPath = directory.path + "/shutdown-progress"
  }

  public func writeRequest(_ shutdown: NodeShutdownRequest) throws(HostOperationError) {
    try HostFileOperations.replace(requestPath, with: shutdown.encoded)
  }

  public func cancelRequest() throws(HostOperationError) {
    for path in [requestPath, progressPath] { try HostFileOperations.removeTree(path) }
  }

  /// Returns the active shutdown request, ignoring one from before the last reboot.
  public func activeRequest() throws(HostOperationError) -> NodeShutdownRequest? {
    guard let bytes = try readIfExists(requestPath) else { return nil }
    let boot = try mapErrnoToHostFailure(to: "read the boot ID", HostBootIdentity.bootID)
    do throws(PodFileError) {
      let shutdown = try NodeShutdownRequest(decoding: bytes)
      return shutdown.boot == boot ? shutdown : nil
    } catch {
      throw HostOperationError(PodDirectoryError.contents(path: requestPath, error).message)
    }
  }

  func saveProgress(_ progress: NodeShutdownRequest.Progress, of shutdown: NodeShutdownRequest)
    throws(HostOperationError)
  {
    try HostFileOperations.replace(
      progressPath, with: Bytes("\(shutdown.id) \(progress.rawValue)\n"))
  }

  /// Returns nil until an agent has started to process this request.
  public func progress(of shutdown: NodeShutdownRequest) throws(HostOperationError)
    -> NodeShutdownRequest.Progress?
  {
    let fields = try readIfExists(progressPath)?.text.split(whereSeparator: \.isWhitespace) ?? []
    guard fields.count == 2, fields[0] == shutdown.id else { return nil }
    return NodeShutdownRequest.Progress(rawValue: String(fields[1]))
  }

  private func readIfExists(_ path: String) throws(HostOperationError) -> Bytes? {
    Files.exists(path) ? try HostFileOperations.read(path) : nil
  }
}
