/// A double-ended queue in a ring buffer, which adds and removes at both ends without moving other
/// elements.
public struct Deque<Element> {
  @usableFromInline var slots: [Element?]
  @usableFromInline var head = 0
  public private(set) var count = 0

  @inlinable
  public init() {
    slots = []
  }

  public var isEmpty: Bool { count == 0 }
  public var first: Element? { isEmpty ? nil : slots[head] }
  public var last: Element? { isEmpty ? nil : slots[slotIndex(count - 1)] }

  public subscript(position: Int) -> Element {
    get {
      precondition(position >= 0 && position < count, "position out of range")
      guard let element = slots[slotIndex(position)] else {
        preconditionFailure("empty slot in use")
      }
      return element
    }
    _modify {
      precondition(position >= 0 && position < count, "position out of range")
      let slot = slotIndex(position)
      // Move the element out and back, so that an in-place change copies nothing.
      guard var element = slots[slot].take() else { preconditionFailure("empty slot in use") }
      defer { slots[slot] = element }
      yield &element
    }
  }

  public mutating func append(_ element: Element) {
    growIfFull()
    slots[slotIndex(count)] = element
    count += 1
  }

  public mutating func prepend(_ element: Element) {
    growIfFull()
    head = head == 0 ? slots.count - 1 : head - 1
    slots[head] = element
    count += 1
  }

  public mutating func popFirst() -> Element? {
    guard count > 0 else { return nil }
    let element = slots[head].take()
    head = slotIndex(1)
    count -= 1
    return element
  }

  public mutating func popLast() -> Element? {
    guard count > 0 else { return nil }
    let element = slots[slotIndex(count - 1)].take()
    count -= 1
    return element
  }

  public mutating func removeAll() {
    slots = []
    head = 0
    count = 0
  }

  private func slotIndex(_ position: Int) -> Int {
    let raw = head + position
    return raw < slots.count ? raw : raw - slots.count
  }

  private mutating func growIfFull() {
    guard count == slots.count else { return }
    var grown: [Element?] = []
    grown.reserveCapacity(max(8, count * 2))
    for position in 0..<count { grown.append(slots[slotIndex(position)]) }
    grown += Array(repeating: nil, count: max(8, count * 2) - count)
    slots = grown
    head = 0
  }
}

extension Deque: Sendable where Element: Sendable {}
