import Base
import EtcdAPI

/// The watch events that a standby process has not applied yet.
///
/// An object is written several times within a second of its creation. Reconcilers need only its
/// latest version, so a standby saves most of its decoding by applying events in batches.
struct StandbyEventBuffer: Sendable {
  /// Events are buffered until this time. The first event after an idle period is not delayed.
  var flushTime = Instant(nanoseconds: 0)
  private var batches: [(watch: StoreWatchID, revision: Int64, events: [Event])] = []
  private var count = 0

  var isEmpty: Bool { batches.isEmpty }

  /// Whether the events use so much memory that they must be applied now.
  var isFull: Bool { count >= 1000 }

  mutating func append(_ events: [Event], upTo revision: Int64, of watch: StoreWatchID) {
    count += events.count
    if let index = batches.firstIndex(where: { $0.watch == watch }) {
      batches[index].revision = max(batches[index].revision, revision)
      batches[index].events += events
    } else {
      batches.append((watch, revision, events))
    }
  }

  /// Removes and returns one delivery for each watch.
  mutating func flush() -> [(watch: StoreWatchID, delivery: StoreWatchDelivery)] {
    defer { (batches, count) = ([], 0) }
    return batches.map {
      ($0.watch, .events(revision: $0.revision, Self.droppingSupersededPuts(of: $0.events)))
    }
  }

  /// Drops each put that is directly followed, among the events of its key, by another put.
  /// Deletions and the versions before them stay, so that an object's owner is always notified.
  private static func droppingSupersededPuts(of events: [Event]) -> [Event] {
    var isPutNext: [Bytes: Bool] = [:]
    return events.reversed().filter { event in
      guard let key = event.kv?.key else { return false }
      let isPut = event.type != .delete
      return isPutNext.updateValue(isPut, forKey: key) != true || !isPut
    }.reversed()
  }
}
