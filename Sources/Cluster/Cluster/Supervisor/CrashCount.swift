import Base
import ClusterCore
import CommandKit
import Linux

/// The number of recent crashes of a process. The cluster supervisor records it, so that the health
/// checks can detect a crash loop while the process happens to be running.
struct CrashCount {
  private let path: String

  /// The count is reset after this time without a crash. It exceeds the longest restart delay.
  private static let resetSeconds: Int64 = 60

  init(of process: String, in directory: ClusterDirectory) {
    path = directory.crashCountFile(of: process)
  }

  private var now: Int64 { Machine.now().nanoseconds / 1_000_000_000 }

  func increment() {
    // A failure, such as a full disk, must not prevent the restart.
    try? Files.replace(path, with: Bytes("\(value + 1) \(now)"))
  }

  var value: Int64 {
    let numbers = ((try? Files.read(path).text) ?? "").split(byte: " ").compactMap { UInt32($0) }
    guard numbers.count == 2, (0..<Self.resetSeconds).contains(now - Int64(numbers[1])) else {
      return 0
    }
    return Int64(numbers[0])
  }
}
