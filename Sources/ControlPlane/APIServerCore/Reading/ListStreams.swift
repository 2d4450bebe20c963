import Base
import HTTP
import Objects

/// These lists are on their way to their clients. `TimeSharing` decides whose slice is next.
///
/// A list in protobuf is gathered whole before its first byte is sent, since its length comes
/// first. Only a few lists of a priority level gather at a time. If hundreds did so side by side,
/// they would fill the memory, and none would end before all do.
struct ListStreams: Sendable {
  static let gatheringCountMax = 4

  private var places: [RequestID: Place] = [:]
  private var gatherings: [String: Gathering] = [:]
  /// These lists may gather now, and have to ask for time anew. The owner takes them away.
  var woken = Deque<RequestID>()

  private struct Place: Sendable {
    var stream: ListStream
    let claim: TimeSharing.Claim
    var isFirstSlice = true
    var isCongested = false
    /// The list was passed over while its client lagged, and has to ask for time anew.
    var isPassedOver = false
    /// The list is one of its level's `Gathering`.
    var isGathering = false
    /// The stream has ended, and these bytes of it are still to be sent.
    var unsent: Bytes?
  }

  /// These lists of one level gather, or wait for that.
  private struct Gathering: Sendable {
    var active: [(id: RequestID, flow: UInt64)] = []
    var waiting: [(id: RequestID, flow: UInt64)] = []
  }

  struct Slice: Sendable {
    var effects: [APICore.Effect] = []
    /// The list asks for time for its next slice at once.
    var goesOn: Bool
    /// A full slice costs `TimeSharing.sliceCost`.
    let cost: Int
  }

  var count: Int { places.count }
  func kind(of id: RequestID) -> Kind? { places[id]?.stream.kind }
  func holds(_ id: RequestID) -> Bool { places.keys.contains(id) }

  mutating func open(_ id: RequestID, _ stream: ListStream, _ claim: TimeSharing.Claim) {
    places[id] = Place(stream: stream, claim: claim)
  }

  mutating func close(_ id: RequestID) {
    guard let place = places.removeValue(forKey: id), place.isGathering else { return }
    endGathering(id, in: place.claim.level)
  }

  mutating func congested(_ id: RequestID) { places[id]?.isCongested = true }

  /// The client reads again. Returns true if the list has to ask for time anew.
  mutating func resumes(_ id: RequestID) -> Bool {
    places[id]?.isCongested = false
    defer { places[id]?.isPassedOver = false }
    return places[id]?.isPassedOver == true
  }

  /// Makes the list's next slice, unless its client is gone or lags. A short list is one answer.
  mutating func slice(_ id: RequestID) -> Slice? {
    guard places[id]?.isCongested == false, var place = places.removeValue(forKey: id) else {
      places[id]?.isPassedOver = true
      return nil
    }
    let before = place.stream.restCount
    var (bytes, isLast) = place.unsent.take().map { ($0, true) } ?? place.stream.next()
    if isLast, !place.isFirstSlice, bytes.count > 2 * ListStream.sliceBytesMax {
      place.unsent = bytes.dropFirst(ListStream.sliceBytesMax)
      (bytes, isLast) = (bytes.prefix(ListStream.sliceBytesMax), false)
    }
    var slice = Slice(
      goesOn: !isLast, cost: max(1, before - place.stream.restCount, bytes.count >> 10))
    if isLast, place.isFirstSlice {
      slice.effects = [.respond(id, APIResponse(.ok, place.stream.fields, body: bytes))]
    } else if !bytes.isEmpty {
      // Nothing is said before it is known in what form.
      if !place.stream.isAnnounced { slice.effects.append(.head(id, .ok, place.stream.fields)) }
      place.stream.isAnnounced = true
      slice.effects.append(.body(id, bytes, isLast: isLast))
      if place.isGathering { endGathering(id, in: place.claim.level) }
      place.isGathering = false
    } else if !place.isGathering {
      place.isGathering = true
      slice.goesOn = beginGathering(id, place.claim)
    }
    place.isFirstSlice = false
    if !isLast { places[id] = place }
    return slice
  }

  /// Returns false if the list has to wait.
  private mutating func beginGathering(_ id: RequestID, _ claim: TimeSharing.Claim) -> Bool {
    guard gatherings[claim.level]?.active.count == Self.gatheringCountMax else {
      gatherings[claim.level, default: Gathering()].active.append((id, claim.flow))
      return true
    }
    gatherings[claim.level]?.waiting.append((id, claim.flow))
    return false
  }

  /// The next list is the oldest of the flows that have the fewest lists gathering.
  private mutating func endGathering(_ id: RequestID, in level: String) {
    guard var gathering = gatherings.removeValue(forKey: level) else { return }
    gathering.active.removeAll { $0.id == id }
    gathering.waiting.removeAll { $0.id == id }
    let loads = gathering.waiting.map { list in gathering.active.count { $0.flow == list.flow } }
    if gathering.active.count < Self.gatheringCountMax,
      let next = loads.min().flatMap(loads.firstIndex)
    {
      woken.append(gathering.waiting[next].id)
      gathering.active.append(gathering.waiting.remove(at: next))
    }
    if !gathering.active.isEmpty { gatherings[level] = gathering }
  }
}
