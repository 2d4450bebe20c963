import Base
import EventLoop
import Linux
import NodeAgentCore

/// The state of one client's request for a container log.
final class LogStream {
  private let source: AttemptLog
  private let follow: Bool
  private var reader: LogFileReader?
  private var lines: CRILogDecoder
  /// The watch on the log's directory, if the client follows the log.
  var watch: DirectoryWatchSource.WatchToken?
  /// Nil until the response headers have been sent.
  var sink: (any LogSink)?

  /// The log of one run of a container.
  struct AttemptLog {
    let uid: String
    let container: String
    let attempt: Int
    let path: String
  }

  enum LogReadResult {
    case bytes(Bytes)
    /// No data is available now, but more may be written.
    case pending
    case end
    case failed(Errno)
  }

  init(_ source: AttemptLog, _ options: ContainerLogOptions) throws(Errno) {
    self.source = source
    follow = options.follow
    reader = try LogFileReader(path: source.path, tailLines: options.tailLines)
    lines = CRILogDecoder(options)
  }

  var path: String { source.path }

  func close() { reader = nil }

  func readNext(_ locator: any PodLogLocator) -> LogReadResult {
    // Check the state before reading, so that all output of an exited container is read.
    let isRunning =
      follow
      && locator.logInfo(uid: source.uid)?
        .isRunning(source.container, attempt: source.attempt) == true
    var output = ByteBuffer()
    do throws(Errno) {
      while output.isEmpty, !lines.isDone {
        guard let bytes = try reader?.readNextChunk(), !bytes.isEmpty else {
          return isRunning ? .pending : .end
        }
        lines.append(bytes, into: &output)
      }
    } catch {
      return .failed(error)
    }
    return output.isEmpty ? .end : .bytes(output.take())
  }
}
