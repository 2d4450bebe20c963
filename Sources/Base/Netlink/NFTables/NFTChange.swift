/// One step of an `NFTTransaction`.
public enum NFTChange: Equatable, Sendable {
  /// Does nothing if the table exists.
  case addTable
  case deleteTable
  case addSet(NFTSet)
  case deleteSet(String)
  /// Adds the chain without its rules.
  case addChain(NFTChain)
  case deleteChain(String)
  case addRules(of: NFTChain)
  case deleteRules(of: String)
  /// Fails if any of the keys already exists.
  case addElements([NFTElement], to: String)
  /// Fails if any of the keys is missing.
  case deleteElements([NFTElement], from: String)

  /// Returns the changes that update a set from the old elements to the new ones. `old` may contain
  /// duplicates, as a dump does while the kernel resizes the set.
  public static func diff(_ old: [NFTElement], to new: [NFTElement], in set: String) -> [NFTChange]
  {
    var (deleted, added) = (old, new)
    if !old.isEmpty {
      var obsolete = Set(old)
      added = new.filter { obsolete.remove($0) == nil }
      deleted = obsolete.isEmpty ? [] : old.filter { obsolete.remove($0) != nil }
    }
    return (deleted.isEmpty ? [] : [.deleteElements(deleted, from: set)])
      + (added.isEmpty ? [] : [.addElements(added, to: set)])
  }

  /// The number of differences that the change fixes. A deletion that precedes a re-creation counts
  /// as zero.
  public var differenceCount: Int {
    switch self {
    case .addElements(let elements, _), .deleteElements(let elements, _): elements.count
    case .addTable, .addSet, .deleteSet, .addChain, .deleteChain, .addRules: 1
    case .deleteTable, .deleteRules: 0
    }
  }
}
