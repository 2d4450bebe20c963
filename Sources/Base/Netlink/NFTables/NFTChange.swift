/// One step of an `NFTTransaction`.
public enum NFTChange: Equatable, Sendable {
  /// This does nothing to a table that exists.
  case addTable
  case deleteTable
  case addSet(NFTSet)
  case deleteSet(String)
  /// The chain starts without its rules.
  case addChain(NFTChain)
  case deleteChain(String)
  case addRules(of: NFTChain)
  case deleteRules(of: String)
  /// This fails if one of the keys is there already.
  case addElements([NFTElement], to: String)
  /// This fails if one of the keys is missing.
  case deleteElements([NFTElement], from: String)

  /// Lists the changes that turn one content of a set into another. `old` may repeat an element,
  /// as a dump does while the kernel resizes the set.
  public static func diff(
    _ old: [NFTElement], to new: [NFTElement], in set: String
  ) -> [NFTChange] {
    var (deleted, added) = (old, new)
    if !old.isEmpty {
      var obsolete = Set(old)
      added = new.filter { obsolete.remove($0) == nil }
      deleted = obsolete.isEmpty ? [] : old.filter { obsolete.remove($0) != nil }
    }
    return (deleted.isEmpty ? [] : [.deleteElements(deleted, from: set)])
      + (added.isEmpty ? [] : [.addElements(added, to: set)])
  }

  /// The number of differences that the step mends. A removal that only makes room counts for none.
  public var differenceCount: Int {
    switch self {
    case .addElements(let elements, _), .deleteElements(let elements, _): elements.count
    case .addTable, .addSet, .deleteSet, .addChain, .deleteChain, .addRules: 1
    case .deleteTable, .deleteRules: 0
    }
  }
}
