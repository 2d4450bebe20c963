import Base

/// Tracks the unacknowledged append messages to one follower and their total payload size.
struct InflightAppends {
  private(set) var bytes = 0
  private var messages = Deque<(last: LogIndex, bytes: Int)>()

  mutating func add(through last: LogIndex, bytes added: Int) {
    messages.append((last, added))
    bytes += added
  }

  /// Removes the messages that the follower has acknowledged, up to index `match`.
  mutating func acknowledge(through match: LogIndex) {
    while let first = messages.first, first.last <= match {
      bytes -= first.bytes
      _ = messages.popFirst()
    }
  }

  mutating func removeAll() {
    bytes = 0
    messages.removeAll()
  }
}
