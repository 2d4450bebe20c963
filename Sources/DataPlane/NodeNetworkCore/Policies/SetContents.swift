import Base
import Netlink

/// The elements of a table's sets, and which of them the kernel has still to be told of.
///
/// Several pods or policies may want one element, so each is counted.
struct SetContents: Sendable {
  private var counts: [String: [NFTElement: Int]] = [:]
  /// These have come or gone since `takeChanges`, each with whether it was there then.
  private var touched: [String: [(element: NFTElement, wasThere: Bool)]] = [:]

  func isEmpty(_ set: NFTSet) -> Bool { counts[set.name] == nil }

  func contains(_ element: NFTElement, in set: NFTSet) -> Bool { counts[set.name]?[element] != nil }

  /// Counts elements in (1) or out (-1).
  mutating func count(_ delta: Int, _ elements: [NFTElement], in set: NFTSet) {
    for element in elements { count(delta, element, in: set) }
  }

  private mutating func count(_ delta: Int, _ element: NFTElement, in set: NFTSet) {
    let old = counts[set.name]?[element] ?? 0
    let new = old + delta
    precondition(new >= 0, "only what was counted in is counted out")
    counts[set.name, default: [:]][element] = new == 0 ? nil : new
    if counts[set.name]?.isEmpty == true { counts[set.name] = nil }
    if old == 0 || new == 0 { touched[set.name, default: []].append((element, old > 0)) }
  }

  /// Returns the elements by the names of their sets, in no particular order.
  var all: [String: [NFTElement]] { counts.mapValues { Array($0.keys) } }

  /// Returns the changes of elements since the last call, but for the sets that are `removedSets`.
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
