/// A multiset, which counts how often each member was added.
struct Multiset<Member: Hashable & Sendable>: Sendable {
  private var counts: [Member: Int] = [:]
  private(set) var total = 0

  func count(of member: Member) -> Int { counts[member] ?? 0 }
  func contains(_ member: Member) -> Bool { counts[member] != nil }

  mutating func add(_ member: Member) {
    counts[member, default: 0] += 1
    total += 1
  }

  mutating func remove(_ member: Member) {
    let count = count(of: member)
    precondition(count > 0, "only a member is removed")
    counts[member] = count == 1 ? nil : count - 1
    total -= 1
  }

  mutating func replace(_ old: Member?, by new: Member?) {
    if let old { remove(old) }
    if let new { add(new) }
  }
}
