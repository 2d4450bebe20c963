public import Base

/// The sets, chains and rules that the kernel lists for a table.
///
/// They stay attributes, because anybody may have put anything there. It is enough to tell whether
/// they are the wanted ones.
public struct NFTListing {
  private let family: IPFamily
  private var hasFlags = false
  private var sets: [String: [NetlinkAttribute]] = [:]
  private var chains: [String: [NetlinkAttribute]] = [:]
  /// The expressions of each rule, by chain.
  private var rules: [String: [[NetlinkAttribute]]] = [:]

  private static let tableFlagsField: UInt16 = 2

  /// Reads the answers to `NFTQuery.table` and `NFTQuery.layout`, which may cover other tables too.
  public init(of table: String, family: IPFamily, from answers: [NetlinkMessage])
    throws(NetlinkError)
  {
    self.family = family
    for answer in answers {
      let fields = try answer.nftFields()
      guard fields[type: NetlinkAttribute.tableName]?.text == table else { continue }
      let type = NFTMessageType(rawValue: answer.type)
      if type == .newTable {
        hasFlags = try fields[type: Self.tableFlagsField]?.word() ?? 0 != 0
      } else if type == .newSet, let name = fields[type: NFTSet.Field.name] {
        // An anonymous set is part of a rule, and goes with it.
        let flags = try fields[type: NFTSet.Field.flags]?.word() ?? 0
        if flags & NFTSet.Flag.anonymous == 0 { sets[name.text] = fields }
      } else if type == .newChain, let name = fields[type: NFTChain.Field.name] {
        chains[name.text] = fields
      } else if type == .newRule, let chain = fields[type: NFTChain.RuleField.chain] {
        let expressions = try fields[type: NFTChain.RuleField.expressions]?.nested() ?? []
        rules[chain.text, default: []].append(expressions)
      }
    }
  }

  /// Lists the changes that lead to a layout.
  ///
  /// - Returns: nil if the table has to be made anew: it is dormant, or one of its sets or chains
  ///   has a wanted name but another declaration.
  /// - Throws: An error if the kernel's attributes cannot be read.
  public func changes(toward layout: NFTLayout) throws(NetlinkError) -> [NFTChange]? {
    if hasFlags { return nil }
    for set in layout.sets where try sets[set.name]?.confirm(set.declaration(family)) == false {
      return nil
    }
    var intact: Set<String> = []
    for chain in layout.chains {
      guard let found = chains[chain.name] else { continue }
      let hasHook = found[type: NFTChain.Field.hook] != nil
      guard hasHook == (chain.entry != .jump), try found.confirm(chain.declaration) else {
        return nil
      }
      if try hasRules(of: chain) { intact.insert(chain.name) }
    }
    return layout.changes(fromSets: sets.keys.sorted(), chains: chains.keys.sorted()) {
      intact.contains($0.name)
    }
  }

  private func hasRules(of chain: NFTChain) throws(NetlinkError) -> Bool {
    let found = rules[chain.name] ?? []
    let wanted = chain.rules.map { $0.flatMap { $0.expressions(family) } }
    guard found.map(\.count) == wanted.map(\.count) else { return false }
    for (found, wanted) in zip(found.joined(), wanted.joined()) {
      guard try found.nested().confirm(wanted.attributes) else { return false }
    }
    return true
  }
}
