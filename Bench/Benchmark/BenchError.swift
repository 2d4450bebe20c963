/// The reason why a benchmark produced no usable result.
public enum BenchError: Error {
  case usage(String)
  case missing(String, hint: String)
  /// The directory is on tmpfs, where measurements would be meaningless.
  case notADisk(String)
  case timedOut(String, log: String)
  case serverExited(String, log: String)
  /// A server responded incorrectly.
  case checkFailed(String)

  /// The exit status: 1 if a server misbehaved, 2 if nothing could be measured.
  var exitStatus: Int32 {
    switch self {
    case .usage, .missing, .notADisk: 2
    case .timedOut, .serverExited, .checkFailed: 1
    }
  }

  public var message: String {
    switch self {
    case .usage(let text): text
    case .missing(let name, let hint): "cannot find \(name); run: \(hint)"
    case .notADisk(let directory):
      "\(directory) is on a tmpfs file system; use --dir to specify a directory on a disk"
    case .timedOut(let description, let log): "timed out: \(description); see the logs in \(log)"
    case .serverExited(let name, let log): "\(name) exited unexpectedly; see its log in \(log)"
    case .checkFailed(let text): text
    }
  }
}
