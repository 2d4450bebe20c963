import Base

/// Decides how long the leader waits for more writes before it proposes a batch.
///
/// Each batch costs every member a sync and several messages, whatever its size. Clients that wrote
/// at the same time usually do so again, so the leader briefly waits for as many writes as were
/// pending before. A single client never waits, and neither does a write after a pause.
struct GroupCommit {
  /// The longest time for which a write waits.
  static let delayMax: Duration = .milliseconds(2)
  /// The size from which a batch is proposed at once.
  static let bytesMax = 256 << 10

  /// The writes that wait to be proposed.
  struct Queue {
    let count: Int
    let bytes: Int
    /// When the oldest write arrived.
    let since: Instant
  }

  private var lastBatch: (count: Int, proposedAt: Instant)?
  /// The writes of the last batch, and those that arrived before it was committed.
  private var expectedCount = 0

  mutating func recordBatch(of count: Int, at now: Instant) {
    (lastBatch, expectedCount) = ((count, now), count)
  }

  /// Returns the time until which the writes wait, or nil if they must be proposed now.
  mutating func deadline(
    for queue: Queue, isLogWriting: Bool, isLastBatchCommitted: Bool, at now: Instant
  ) -> Instant? {
    guard queue.bytes < Self.bytesMax else { return nil }
    var deadline = now
    if let lastBatch {
      if !isLastBatchCommitted { expectedCount = lastBatch.count + queue.count }
      if queue.count < expectedCount { deadline = lastBatch.proposedAt + Self.delayMax }
    }
    // Replication does not wait for the leader's disk, so a slow one delays a write only this long.
    let latest = queue.since + Self.delayMax
    deadline = isLogWriting ? latest : min(deadline, latest)
    return deadline > now ? deadline : nil
  }
}
