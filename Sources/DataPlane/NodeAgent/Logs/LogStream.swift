import Base
import EventLoop
import Linux
import NodeAgentCore

/// One client's way through one log.
final class LogStream {
  private let source: Source
  private let follow: Bool
  private var reader: LogFileReader?
  private var lines: CRILogDecoder
  /// Of the folder that the log is in, where it is followed.
  var watch: DirectoryWatchSource.Token?
  /// Nil until the request has been answered.
  var sink: (any LogSink)?

  /// The log of one attempt.
  struct Source {
    let uid: String
    let container: String
    let attempt: Int
    let path: String
  }

  enum Next {
    case bytes(Bytes)
    /// Nothing now; more may come.
    case pending
    case end
    case failed(Errno)
  }

  init(_ source: Source, _ options: ContainerLogOptions) throws(Errno) {
    self.source = source
    follow = options.follow
    reader = try LogFileReader(path: source.path, tailLines: options.tailLines)
    lines = CRILogDecoder(options)
  }

  var path: String { source.path }

  func close() { reader = nil }

  /// The next part of the answer.
  func next(_ locator: any PodLogLocator) -> Next {
    // The question first: what is written before a container's end is then read.
    let isRunning =
      follow
      && locator.logInfo(uid: source.uid)?
        .isRunning(source.container, attempt: source.attempt) == true
    var output = ByteBuffer()
    do throws(Errno) {
      while output.isEmpty, !lines.isDone {
        guard let bytes = try reader?.read(), !bytes.isEmpty else {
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
