import Base
import HTTP
import Objects

/// These lists are on their way to their clients. `TimeSharing` decides whose slice is next.
///
/// A list in protobuf is gathered whole before its first byte is sent, since its length comes
/// first. Only a few lists of a priority level gather at a time. If hundreds did so side by side,
/// they would fill the memory, and none would end before all do.
struct ListStreams: Sendable {
  static let bufferingCountMax = 4

  private var entries: [RequestID: Entry] = [:]
  private var bufferingQueues: [String: BufferingQueue] = [:]
  /// These lists may gather now, and have to ask for time anew. The owner takes them away.
  var unblocked = Deque<RequestID>()

  private struct Entry: Sendable {
    var stream: ListStream
    let claim: TimeSharing.Claim
    var isFirstSlice = true
    var isCongested = false
    /// The list was passed over while its client lagged, and has to ask for time anew.
    var wasSkipped = false
    /// The list is one of its level's `BufferingQueue`.
    var isBuffering = false
    /// The stream has ended, and these bytes of it are still to be sent.
    var unsent: Bytes?
  }

  /// These lists of one level gather, or wait for that.
  private struct BufferingQueue: Sendable {
    var active: [(id: RequestID, flow: UInt64)] = []
    var waiting: [(id: RequestID, flow: UInt64)] = []
  }

  struct Slice: Sendable {
    var effects: [APICore.Effect] = []
    /// The list asks for time for its next slice at once.
    var hasMore: Bool
    /// A full slice costs `TimeSharing.sliceCost`.
    let cost: Int
  }

  var count: Int { entries.count }
  func kind(of id: RequestID) -> Kind? { entries[id]?.stream.kind }
  func contains(_ id: RequestID) -> Bool { entries.keys.contains(id) }

  mutating func open(_ id: RequestID, _ stream: ListStream, _ claim: TimeSharing.Claim) {
    entries[id] = Entry(stream: stream, claim: claim)
  }

  mutating func close(_ id: RequestID) {
    guard let entry = entries.removeValue(forKey: id), entry.isBuffering else { return }
    endBuffering(id, in: entry.claim.level)
  }

  mutating func congested(_ id: RequestID) { entries[id]?.isCongested = true }

  /// The client reads again. Returns true if the list has to ask for time anew.
  mutating func resume(_ id: RequestID) -> Bool {
    entries[id]?.isCongested = false
    defer { entries[id]?.wasSkipped = false }
    return entries[id]?.wasSkipped == true
  }

  /// Makes the list's next slice, unless its client is gone or lags. A short list is one answer.
  mutating func slice(_ id: RequestID) -> Slice? {
    guard entries[id]?.isCongested == false, var entry = entries.removeValue(forKey: id) else {
      entries[id]?.wasSkipped = true
      return nil
    }
    let before = entry.stream.remainingCount
    var (bytes, isLast) = entry.unsent.take().map { ($0, true) } ?? entry.stream.next()
    if isLast, !entry.isFirstSlice, bytes.count > 2 * ListStream.sliceBytesMax {
      entry.unsent = bytes.dropFirst(ListStream.sliceBytesMax)
      (bytes, isLast) = (bytes.prefix(ListStream.sliceBytesMax), false)
    }
    var slice = Slice(
      hasMore: !isLast, cost: max(1, before - entry.stream.remainingCount, bytes.count >> 10))
    if isLast, entry.isFirstSlice {
      slice.effects = [.respond(id, APIResponse(.ok, entry.stream.fields, body: bytes))]
    } else if !bytes.isEmpty {
      // Nothing is said before it is known in what form.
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
  private mutating func startBuffering(_ id: RequestID, _ claim: TimeSharing.Claim) -> Bool {
    guard bufferingQueues[claim.level]?.active.count == Self.bufferingCountMax else {
      bufferingQueues[claim.level, default: BufferingQueue()].active.append((id, claim.flow))
      return true
    }
    bufferingQueues[claim.level]?.waiting.append((id, claim.flow))
    return false
  }

  /// The next list is the oldest of the flows that have the fewest lists gathering.
  private mutating func endBuffering(_ id: RequestID, in level: String) {
    guard var queue = bufferingQueues.removeValue(forKey: level) else { return }
    queue.active.removeAll { $0.id == id }
    queue.waiting.removeAll { $0.id == id }
    let loads = queue.waiting.map { list in queue.active.count { $0.flow == list.flow } }
    if queue.active.count < Self.bufferingCountMax,
      let next = loads.min().flatMap(loads.firstIndex)
    {
      unblocked.append(queue.waiting[next].id)
      queue.active.append(queue.waiting.remove(at: next))
    }
    if !queue.active.isEmpty { bufferingQueues[level] = queue }
  }
}
