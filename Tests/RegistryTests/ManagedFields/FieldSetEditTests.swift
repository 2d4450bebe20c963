import Base
import JSON
import Objects
import Testing

@testable import Schemas

@Suite struct `Field sets as text` {
  private static let elements: [PathElement] = [
    .field("a"), .field("a-name-of-more-than-15-bytes"), .field("\"\\\n\u{1}"), .field("ü"),
    .field("."), .key([.init(name: "port", value: 80)]), .key([.init(name: "name", value: "/\"")]),
    .value("b"), .index(1),
  ]

  private func randomSet(_ random: inout PRNG) -> FieldSet {
    var set = FieldSet()
    for _ in 0..<random.randomBelow(8) {
      let length = 1 + random.randomBelow(3)
      let path = (0..<length).map { _ in Self.elements[random.randomBelow(Self.elements.count)] }
      set = set.union(FieldSet(path: path))
    }
    return set
  }

  @Test func `a set is written as the same bytes with and without a tree`() {
    var random = PRNG(seed: 1)
    for _ in 0..<500 {
      let set = randomSet(&random)
      #expect(set.compactJSON.bytes == set.json.bytes)
      #expect(set.compactJSON == set.json)
    }
  }

  @Test func `a cached edit has the same result as the set operations`() {
    var random = PRNG(seed: 2)
    // The sets are few, so that edits repeat, and their combinations overflow the cache.
    let sets = (0..<14).map { _ in randomSet(&random) }
    for _ in 0..<5_000 {
      let chosen = (0..<3).map { _ in sets[random.randomBelow(sets.count)] }
      let (stored, removed, added) = (chosen[0], chosen[1], chosen[2])
      let edit = FieldSetEdit(removing: removed, adding: added)
      let text = random.randomBelow(2) == 0 ? stored.json : stored.compactJSON
      #expect(
        edit.applied(toStored: text).bytes == stored.subtracting(removed).union(added).json.bytes)
    }
  }
}
