import Base
import EtcdAPI
import Testing

@testable import ReconcilerRuntimeCore

@Suite struct `Events buffered by a standby` {
  private func event(_ key: String, _ revision: Int64, isDeletion: Bool = false) -> Event {
    var event = Event()
    event.type = isDeletion ? .delete : .put
    event.kv = KeyValue(key: Bytes(key), modRevision: revision)
    return event
  }

  @Test func `only a key's latest event is kept, plus deletions and the events just before them`() {
    let watch = StoreWatchID(1)
    var held = StandbyEventBuffer()
    held.append([event("a", 1), event("b", 2), event("a", 3), event("b", 4)], upTo: 4, of: watch)
    held.append(
      [event("b", 5, isDeletion: true), event("b", 6), event("a", 7)], upTo: 9, of: watch)
    let kept = [event("b", 4), event("b", 5, isDeletion: true), event("b", 6), event("a", 7)]
    let deliveries = held.flush().map(\.delivery)
    #expect(deliveries == [.events(revision: 9, kept)])
    #expect(held.isEmpty)
  }
}
