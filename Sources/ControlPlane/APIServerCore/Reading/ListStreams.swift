import Base
import HTTP
import Objects

/// The list responses that are being streamed. `FairWorkScheduler` decides which gets the next
/// slice.
struct ListStreams: Sendable {
  /// The number of slices after which a list counts as long.
  static let longListSliceCount = 32
  /// The minimum time between the slices of a long list while other requests wait for the store.
  static let longListInterval = Duration.milliseconds(2)

  private var entries: [RequestID: StreamState] = [:]
  /// The long lists that wait for the end of their interval.
  private var paused: [(id: RequestID, until: Instant)] = []

  private struct StreamState: Sendable {
    var stream: ListStream
    var isCongested = false
    /// Whether the list was skipped because its client was slow, and must queue for a time slice
    /// again.
    var wasSkipped = false
    var sliceCount = 0
    /// The end of the interval after the last slice. Nil until the list is long.
    var intervalEnd: Instant?
  }

  struct EncodedBatch: Sendable {
    var effects: [APICore.Effect] = []
    /// Whether the list queues for its next slice immediately.
    var hasMore: Bool
    /// The work that was done. A full slice costs `FairWorkScheduler.timeSliceCost`.
    let cost: Int
  }

  var count: Int { entries.count }
  func kind(of id: RequestID) -> Kind? { entries[id]?.stream.kind }
  func contains(_ id: RequestID) -> Bool { entries.keys.contains(id) }

  mutating func open(_ id: RequestID, _ stream: ListStream) {
    entries[id] = StreamState(stream: stream)
  }

  mutating func close(_ id: RequestID) { entries[id] = nil }

  mutating func markCongested(_ id: RequestID) { entries[id]?.isCongested = true }

  /// Returns true if the list must queue for a time slice again.
  mutating func markWritable(_ id: RequestID) -> Bool {
    entries[id]?.isCongested = false
    defer { entries[id]?.wasSkipped = false }
    return entries[id]?.wasSkipped == true
  }

  /// Pauses a long list if its last slice was too recent. Returns whether it did.
  mutating func pauseIfLong(_ id: RequestID, now: Instant) -> Bool {
    guard let until = entries[id]?.intervalEnd, now < until else { return false }
    paused.append((id, until))
    return true
  }

  /// The time at which the first pause ends.
  var nextDue: Instant? { paused.lazy.map(\.until).min() }

  /// Ends the pauses that are due. Returns the lists that must queue for a time slice again.
  mutating func resumeDueLists(now: Instant) -> [RequestID] {
    guard !paused.isEmpty else { return [] }
    let due = paused.filter { $0.until <= now && contains($0.id) }.map(\.id)
    paused.removeAll { $0.until <= now }
    return due
  }

  /// Encodes the list's next slice, unless its client has disconnected or is slow. A small list is
  /// sent as one response.
  mutating func encodeNextBatch(
    _ id: RequestID, _ messages: inout ProtobufMessageCache, now: Instant
  ) -> EncodedBatch? {
    guard entries[id]?.isCongested == false, var entry = entries.removeValue(forKey: id) else {
      entries[id]?.wasSkipped = true
      return nil
    }
    let chunk = entry.stream.nextChunk(&messages)
    entry.sliceCount += 1
    if entry.sliceCount >= Self.longListSliceCount {
      entry.intervalEnd = now + Self.longListInterval
    }
    var slice = EncodedBatch(
      hasMore: !chunk.isLast, cost: max(1, chunk.cost, chunk.bytes.count >> 10))
    if chunk.isLast, !entry.stream.isHeadSent {
      slice.effects = [.respond(id, APIResponse(.ok, entry.stream.fields, body: chunk.bytes))]
    } else if !chunk.bytes.isEmpty {
      // The head is sent only once the encoding is known.
      if !entry.stream.isHeadSent { slice.effects.append(.head(id, .ok, entry.stream.fields)) }
      entry.stream.isHeadSent = true
      slice.effects.append(.body(id, chunk.bytes, isLast: chunk.isLast))
    }
    if !chunk.isLast { entries[id] = entry }
    return slice
  }
}
