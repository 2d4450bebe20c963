import Base

/// Tracks the responses whose clients have stopped reading, with a deadline for each, so that their
/// data is not held forever.
struct StalledResponses: Sendable {

  private var deadlines: [RequestID: Instant] = [:]
  /// The deadlines in order, including those of responses that have since resumed.
  private var queue = Deque<(id: RequestID, at: Instant)>()

  var nextDue: Instant? { queue.first?.at }

  /// `until` must not be earlier than in any previous call.
  mutating func markStalled(_ id: RequestID, until: Instant) {
    deadlines[id] = until
    queue.append((id, until))
  }

  mutating func stopTracking(_ id: RequestID) { deadlines[id] = nil }

  mutating func removeExpired(_ now: Instant) -> [RequestID] {
    var found: [RequestID] = []
    guard !queue.isEmpty else { return found }
    while let due = queue.first {
      let isStalled = deadlines[due.id] == due.at
      if isStalled && due.at > now { break }
      _ = queue.popFirst()
      guard isStalled else { continue }
      deadlines[due.id] = nil
      found.append(due.id)
    }
    return found
  }
}
