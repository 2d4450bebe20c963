import Base

/// The sets and chains of an nftables table, without the sets' elements. The table's family
/// determines the address length.
///
/// The constants in this directory are from the kernel's `linux/netfilter/nf_tables.h`.
public struct NFTTableLayout: Equatable, Sendable {
  public var sets: [NFTSet]
  public var chains: [NFTChain]

  public init(sets: [NFTSet], chains: [NFTChain]) {
    self.sets = sets
    self.chains = chains
  }

  public static func + (left: Self, right: Self) -> Self {
    NFTTableLayout(sets: left.sets + right.sets, chains: left.chains + right.chains)
  }

  /// The changes that create this layout in an empty table.
  public var creation: [NFTChange] {
    changes(fromSets: [], chains: []) { _ in false }
  }

  /// Returns the changes from `old` to this layout. Objects with the same name must have the same
  /// declaration in both.
  public func changes(from old: NFTTableLayout) -> [NFTChange] {
    let chains = Dictionary(old.chains.map { ($0.name, $0) }) { first, _ in first }
    return changes(fromSets: old.sets.map(\.name), chains: old.chains.map(\.name)) {
      chains[$0.name] == $0
    }
  }

  /// Rules are deleted first and added last, because they refer to sets and to other chains.
  func changes(
    fromSets oldSets: [String], chains oldChains: [String], isIntact: (NFTChain) -> Bool
  ) -> [NFTChange] {
    let intact = Set(chains.filter(isIntact).map(\.name))
    let (hadSets, hadChains) = (Set(oldSets), Set(oldChains))
    var changes = oldChains.filter { !intact.contains($0) }.map(NFTChange.deleteRules)
    changes += hadSets.subtracting(sets.map(\.name)).sorted().map(NFTChange.deleteSet)
    changes += hadChains.subtracting(chains.map(\.name)).sorted().map(NFTChange.deleteChain)
    changes += sets.filter { !hadSets.contains($0.name) }.map(NFTChange.addSet)
    changes += chains.filter { !hadChains.contains($0.name) }.map(NFTChange.addChain)
    changes += chains.filter { !intact.contains($0.name) }.map(NFTChange.addRules)
    return changes
  }
}
