import Base
import Netlink

/// The elements of a table's sets, and the changes that have not been written to the kernel yet.
///
/// Elements are reference-counted, because several pods or policies may need the same element.
struct NFTSetContents: Sendable {
  private var counts: [String: [NFTElement: Int]] = [:]
  /// The elements added or removed since the last `takeChanges`, each with whether it existed at
  /// that time.
  private var touched: [String: [(element: NFTElement, wasThere: Bool)]] = [:]

  func isEmpty(_ set: NFTSet) -> Bool { counts[set.name] == nil }

  func contains(_ element: NFTElement, in set: NFTSet) -> Bool { counts[set.name]?[element] != nil }

  mutating func adjustReferenceCounts(_ delta: Int, _ elements: [NFTElement], in set: NFTSet) {
    for element in elements { adjustReferenceCount(delta, element, in: set) }
  }

  private mutating func adjustReferenceCount(_ delta: Int, _ element: NFTElement, in set: NFTSet) {
    let old = counts[set.name]?[element] ?? 0
    let new = old + delta
    precondition(new >= 0, "the count does not become negative")
    counts[set.name, default: [:]][element] = new == 0 ? nil : new
    if counts[set.name]?.isEmpty == true { counts[set.name] = nil }
    if old == 0 || new == 0 { touched[set.name, default: []].append((element, old > 0)) }
  }

  /// The elements by set name, in no particular order.
  var all: [String: [NFTElement]] { counts.mapValues { Array($0.keys) } }

  /// Returns the element changes since the last call, except for the sets in `removedSets`.
  mutating func takeChanges(without removedSets: Set<String>) -> [NFTChange] {
    defer { touched = [:] }
    return touched.keys.sorted().filter { !removedSets.contains($0) }.flatMap { set in
      var seen: Set<NFTElement> = []
      let firsts = (touched[set] ?? []).filter { seen.insert($0.element).inserted }
      let elements = firsts.map(\.element)
      return NFTChange.diff(
        firsts.filter(\.wasThere).map(\.element), to: elements.filter { counts[set]?[$0] != nil },
        in: set)
    }
  }
}
