import Base

/// A queue that serves its groups in round-robin order, and is FIFO within each group.
struct RoundRobinQueue<Element: Sendable>: Sendable {
  private var groups: [String: Deque<Element>] = [:]
  /// The non-empty groups, in round-robin order.
  private var groupOrder = Deque<String>()
  private(set) var count = 0

  mutating func append(_ element: Element, to group: String) {
    if groups[group] == nil { groupOrder.append(group) }
    groups[group, default: Deque()].append(element)
    count += 1
  }

  mutating func popFirst() -> Element? {
    guard let group = groupOrder.popFirst(), let index = groups.index(forKey: group) else {
      return nil
    }
    let element = groups.values[index].popFirst()
    if groups.values[index].isEmpty { groups.remove(at: index) } else { groupOrder.append(group) }
    count -= 1
    return element
  }
}
