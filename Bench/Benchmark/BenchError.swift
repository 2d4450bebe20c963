/// Why nothing, or nothing of use, could be measured.
public enum BenchError: Error {
  case usage(String)
  case missing(String, hint: String)
  /// Numbers from a file system that keeps nothing on a disk would say nothing.
  case notADisk(String)
  case timedOut(String, log: String)
  case serverExited(String, log: String)
  /// A server answers otherwise than it must.
  case checkFailed(String)

  /// 1 where a server did otherwise than it must, 2 where nothing could be measured.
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
