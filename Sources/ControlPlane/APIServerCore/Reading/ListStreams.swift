import Base
import HTTP
import Objects

/// The list responses that are being streamed. `FairWorkScheduler` decides which gets the next
/// slice.
///
/// A protobuf list is buffered completely before its first byte is sent, because its length comes
/// first. Only a few lists of each priority level buffer at a time. Hundreds at once would exhaust
/// memory, and none would finish before the others.
struct ListStreams: Sendable {
  static let bufferingCountMax = 4

  private var entries: [RequestID: Entry] = [:]
  private var bufferingQueues: [String: BufferingQueue] = [:]
  /// The lists that may now start buffering and must queue for a time slice. `APICore` removes
  /// them.
  var unblocked = Deque<RequestID>()

  private struct Entry: Sendable {
    var stream: ListStream
    let claim: FairWorkScheduler.ChargeTarget
    var isFirstSlice = true
    var isCongested = false
    /// Whether the list was skipped because its client was slow, and must queue for a time slice
    /// again.
    var wasSkipped = false
    /// Whether the list is in its level's `BufferingQueue`.
    var isBuffering = false
    /// The bytes that remain to be sent after encoding has finished.
    var unsent: Bytes?
  }

  private struct BufferingQueue: Sendable {
    var active: [(id: RequestID, flow: UInt64)] = []
    var waiting: [(id: RequestID, flow: UInt64)] = []
  }

  struct Slice: Sendable {
    var effects: [APICore.Effect] = []
    /// Whether the list queues for its next slice immediately.
    var hasMore: Bool
    /// The work that was done. A full slice costs `FairWorkScheduler.sliceCost`.
    let cost: Int
  }

  var count: Int { entries.count }
  func kind(of id: RequestID) -> Kind? { entries[id]?.stream.kind }
  func contains(_ id: RequestID) -> Bool { entries.keys.contains(id) }

  mutating func open(_ id: RequestID, _ stream: ListStream, _ claim: FairWorkScheduler.ChargeTarget)
  {
    entries[id] = Entry(stream: stream, claim: claim)
  }

  mutating func close(_ id: RequestID) {
    guard let entry = entries.removeValue(forKey: id), entry.isBuffering else { return }
    endBuffering(id, in: entry.claim.level)
  }

  mutating func markCongested(_ id: RequestID) { entries[id]?.isCongested = true }

  /// Returns true if the list must queue for a time slice again.
  mutating func markWritable(_ id: RequestID) -> Bool {
    entries[id]?.isCongested = false
    defer { entries[id]?.wasSkipped = false }
    return entries[id]?.wasSkipped == true
  }

  /// Encodes the list's next slice, unless its client has disconnected or is slow. A small list is
  /// sent as one response.
  mutating func encodeNextSlice(_ id: RequestID) -> Slice? {
    guard entries[id]?.isCongested == false, var entry = entries.removeValue(forKey: id) else {
      entries[id]?.wasSkipped = true
      return nil
    }
    let before = entry.stream.remainingCount
    var (bytes, isLast) = entry.unsent.take().map { ($0, true) } ?? entry.stream.nextChunk()
    if isLast, !entry.isFirstSlice, bytes.count > 2 * ListStream.sliceBytesMax {
      entry.unsent = bytes.dropFirst(ListStream.sliceBytesMax)
      (bytes, isLast) = (bytes.prefix(ListStream.sliceBytesMax), false)
    }
    var slice = Slice(
      hasMore: !isLast, cost: max(1, before - entry.stream.remainingCount, bytes.count >> 10))
    if isLast, entry.isFirstSlice {
      slice.effects = [.respond(id, APIResponse(.ok, entry.stream.fields, body: bytes))]
    } else if !bytes.isEmpty {
      // The head is sent only once the encoding is known.
      if !entry.stream.isHeadSent { slice.effects.append(.head(id, .ok, entry.stream.fields)) }
      entry.stream.isHeadSent = true
      slice.effects.append(.body(id, bytes, isLast: isLast))
      if entry.isBuffering { endBuffering(id, in: entry.claim.level) }
      entry.isBuffering = false
    } else if !entry.isBuffering {
      entry.isBuffering = true
      slice.hasMore = startBuffering(id, entry.claim)
    }
    entry.isFirstSlice = false
    if !isLast { entries[id] = entry }
    return slice
  }

  /// Returns false if the list has to wait.
  private mutating func startBuffering(_ id: RequestID, _ claim: FairWorkScheduler.ChargeTarget)
    -> Bool
  {
    guard bufferingQueues[claim.level]?.active.count == Self.bufferingCountMax else {
      bufferingQueues[claim.level, default: BufferingQueue()].active.append((id, claim.flow))
      return true
    }
    bufferingQueues[claim.level]?.waiting.append((id, claim.flow))
    return false
  }

  /// Releases a buffering slot to the oldest waiting list among the flows with the fewest active
  /// lists.
  private mutating func endBuffering(_ id: RequestID, in level: String) {
    guard var queue = bufferingQueues.removeValue(forKey: level) else { return }
    queue.active.removeAll { $0.id == id }
    queue.waiting.removeAll { $0.id == id }
    let loads = queue.waiting.map { list in queue.active.count { $0.flow == list.flow } }
    if queue.active.count < Self.bufferingCountMax, let next = loads.min().flatMap(loads.firstIndex)
    {
      unblocked.append(queue.waiting[next].id)
      queue.active.append(queue.waiting.remove(at: next))
    }
    if !queue.active.isEmpty { bufferingQueues[level] = queue }
  }
}
