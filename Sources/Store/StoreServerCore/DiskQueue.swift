import Base

/// The outstanding disk submissions, in order.
struct DiskQueue {
  enum SubmissionPurpose {
    case log
    case spare
    case checkpoint
    case snapshotSegment
    case snapshotManifest
    /// Cleanup, such as recycling segments or removing files, which nothing waits for.
    case housekeeping
  }

  private var outstanding = Deque<(token: DiskRequestID, purpose: SubmissionPurpose)>()
  private var next: UInt64 = 1

  var oldest: DiskRequestID? { outstanding.first?.token }

  mutating func beginSubmission(_ purpose: SubmissionPurpose) -> DiskRequestID {
    let token = DiskRequestID(next)
    next += 1
    outstanding.append((token, purpose))
    return token
  }

  /// Completes the oldest submission. Traps if the disk completes out of order or twice.
  mutating func completeSubmission(_ token: DiskRequestID) -> SubmissionPurpose {
    guard let first = outstanding.popFirst(), first.token == token else {
      preconditionFailure("submissions complete in order")
    }
    return first.purpose
  }
}
