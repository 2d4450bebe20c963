import Base

/// The outstanding disk submissions, in order.
struct DiskQueue {
  enum Purpose {
    case log
    case spare
    case checkpoint
    case snapshotSegment
    case snapshotManifest
    /// Cleanup, such as recycling segments or removing files, which nothing waits for.
    case housekeeping
  }

  private var outstanding = Deque<(token: DiskToken, purpose: Purpose)>()
  private var next: UInt64 = 1

  var oldest: DiskToken? { outstanding.first?.token }

  mutating func beginSubmission(_ purpose: Purpose) -> DiskToken {
    let token = DiskToken(next)
    next += 1
    outstanding.append((token, purpose))
    return token
  }

  /// Completes the oldest submission. Traps if the disk completes out of order or twice.
  mutating func end(_ token: DiskToken) -> Purpose {
    guard let first = outstanding.popFirst(), first.token == token else {
      preconditionFailure("submissions complete in order")
    }
    return first.purpose
  }
}
