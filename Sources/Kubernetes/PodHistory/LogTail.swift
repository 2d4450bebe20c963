public import Base

/// Limits the amount of log output that is retained for a deleted pod.
public enum LogTail {
  public static let linesMax = 200
  private static let attemptBytesMax = 64 << 10
  private static let podBytesMax = 256 << 10

  /// Returns the tail of one of a pod's `logCount` logs, which share the pod's limit. It starts at
  /// a line boundary, unless the last line alone is too long.
  public static func text(of log: Bytes, logCount: Int) -> String {
    let excess = log.count - min(attemptBytesMax, podBytesMax / max(1, logCount))
    guard excess > 0 else { return log.text }
    if let end = log.firstOffset(from: excess - 1, where: { $0 == UInt8(ascii: "\n") }),
      end + 1 < log.count
    {
      return log.dropFirst(end + 1).text
    }
    let characterStart = log.firstOffset(from: excess) { !UTF8.isContinuation($0) }
    return log.dropFirst(characterStart ?? excess).text
  }
}
