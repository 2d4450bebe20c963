import Base

/// Answers whose clients do not take what is sent, and when each is given up: what is kept for them
/// must not be kept for ever.
struct StalledResponses: Sendable {
  private struct Deadline: Sendable {
    let at: Instant
    let id: RequestID
  }

  private var deadlines: [RequestID: Instant] = [:]
  /// In the order in which they stalled; those that went on meanwhile are among them.
  private var queue = Deque<Deadline>()

  var nextDue: Instant? { queue.first?.at }

  /// `until` is not before that of any earlier call.
  mutating func begin(_ id: RequestID, until: Instant) {
    deadlines[id] = until
    queue.append(Deadline(at: until, id: id))
  }

  /// It goes on, or has ended.
  mutating func end(_ id: RequestID) { deadlines[id] = nil }

  /// Takes those out that have stalled for too long.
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
