public import Base

/// Bounds how much is kept of the logs of a pod that is gone.
public enum LogTail {
  public static let linesMax = 200
  private static let attemptBytesMax = 64 << 10
  private static let podBytesMax = 256 << 10

  /// Returns the end of one log of a pod that has `logCount` of them, which share the pod's room.
  /// It begins with a whole line, unless the last line alone is too long.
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
