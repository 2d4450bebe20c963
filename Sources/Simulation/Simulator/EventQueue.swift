import Base
import EtcdAPI

/// The pending events of a simulation, ordered by time and then by insertion.
struct EventQueue<Event> {
  /// A heap element. It holds only the index of the event's slot, because events are large and the
  /// heap often copies its elements.
  private struct Entry: Comparable {
    let at: Instant
    let order: UInt64
    let slot: Int

    static func < (left: Entry, right: Entry) -> Bool {
      (left.at, left.order) < (right.at, right.order)
    }
  }

  private(set) var now = Instant.start
  private var heap = Heap<Entry>()
  private var slots: [Event?] = []
  private var freeSlots: [Int] = []
  private var insertionCount: UInt64 = 0

  mutating func schedule(_ event: Event, after delay: Duration) {
    schedule(event, at: now + delay)
  }

  mutating func schedule(_ event: Event, at instant: Instant) {
    let slot = freeSlots.popLast() ?? slots.count
    if slot == slots.count { slots.append(event) } else { slots[slot] = event }
    insertionCount += 1
    heap.insert(Entry(at: max(instant, now), order: insertionCount, slot: slot))
  }

  /// Removes the first event, and advances `now` to its time.
  mutating func next() -> Event? {
    guard let first = heap.popFirst() else { return nil }
    now = first.at
    freeSlots.append(first.slot)
    return slots[first.slot].take()
  }
}
