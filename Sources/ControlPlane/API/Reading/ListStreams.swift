import Base
import HTTP

/// These lists are on their way to their clients. `TimeSharing` decides whose slice is next.
struct ListStreams: Sendable {
  private var places: [RequestID: Place] = [:]

  private struct Place: Sendable {
    var stream: ListStream
    var isFirstSlice = true
    var isCongested = false
    /// The list was passed over while its client lagged, and has to ask for time anew.
    var isPassedOver = false
  }

  struct Slice: Sendable {
    var effects: [APICore.Effect]
    let isLast: Bool
    /// A full slice costs `TimeSharing.sliceCost`.
    let cost: Int
  }

  var count: Int { places.count }
  func holds(_ id: RequestID) -> Bool { places.keys.contains(id) }

  mutating func open(_ id: RequestID, _ stream: ListStream) { places[id] = Place(stream: stream) }

  mutating func close(_ id: RequestID) { places[id] = nil }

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
    let (bytes, isLast) = place.stream.next()
    let cost = max(1, before - place.stream.restCount, bytes.count >> 10)
    var slice = Slice(effects: [], isLast: isLast, cost: cost)
    if isLast, place.isFirstSlice {
      slice.effects = [.respond(id, APIResponse(.ok, place.stream.fields, body: bytes))]
    } else if !bytes.isEmpty {
      // Nothing is said before it is known in what form.
      if !place.stream.isAnnounced { slice.effects.append(.head(id, .ok, place.stream.fields)) }
      place.stream.isAnnounced = true
      slice.effects.append(.body(id, bytes, isLast: isLast))
    }
    place.isFirstSlice = false
    if !isLast { places[id] = place }
    return slice
  }
}
