public import Base

/// The sets, chains and rules that the kernel lists for a table.
///
/// They are stored as raw attributes, because other programs may have written arbitrary content.
/// The listing only needs to be compared with the desired layout.
public struct NFTTableDump {
  private let family: IPFamily
  private var hasFlags = false
  private var sets: [String: [NetlinkAttribute]] = [:]
  private var chains: [String: [NetlinkAttribute]] = [:]
  /// The expressions of each rule, by chain.
  private var rules: [String: [[NetlinkAttribute]]] = [:]

  private static let tableFlagsField: UInt16 = 2

  /// Decodes the replies to `NFTQuery.tableRequest` and `NFTQuery.layoutRequests`, which may also
  /// cover other tables.
  public init(of table: String, family: IPFamily, from replies: [NetlinkMessage])
    throws(NetlinkError)
  {
    self.family = family
    for reply in replies {
      let fields = try reply.nftFields()
      guard fields[type: NetlinkAttribute.tableName]?.text == table else { continue }
      let type = NFTMessageType(rawValue: reply.type)
      if type == .newTable {
        hasFlags = try fields[type: Self.tableFlagsField]?.bigEndianUInt32() ?? 0 != 0
      } else if type == .newSet, let name = fields[type: NFTSet.AttributeType.name] {
        // An anonymous set belongs to a rule and is deleted with it.
        let flags = try fields[type: NFTSet.AttributeType.flags]?.bigEndianUInt32() ?? 0
        if flags & NFTSet.Flag.anonymous == 0 { sets[name.text] = fields }
      } else if type == .newChain, let name = fields[type: NFTChain.AttributeType.name] {
        chains[name.text] = fields
      } else if type == .newRule, let chain = fields[type: NFTChain.RuleAttributeType.chain] {
        let expressions =
          try fields[type: NFTChain.RuleAttributeType.expressions]?.nestedAttributes() ?? []
        rules[chain.text, default: []].append(expressions)
      }
    }
  }

  /// Returns the changes that bring the table to the given layout.
  ///
  /// - Returns: nil if the table must be recreated: it is dormant, or one of its sets or chains has
  ///   a desired name but a different declaration.
  /// - Throws: An error if the kernel's attributes cannot be read.
  public func changes(toward layout: NFTTableLayout) throws(NetlinkError) -> [NFTChange]? {
    if hasFlags { return nil }
    for set in layout.sets
    where try sets[set.name]?.includesAll(set.declarationAttributes(family)) == false {
      return nil
    }
    var intact: Set<String> = []
    for chain in layout.chains {
      guard let actual = chains[chain.name] else { continue }
      let hasHook = actual[type: NFTChain.AttributeType.hook] != nil
      guard hasHook == (chain.entry != .jump), try actual.includesAll(chain.declaration) else {
        return nil
      }
      if try hasRules(of: chain) { intact.insert(chain.name) }
    }
    return layout.changes(fromSets: sets.keys.sorted(), chains: chains.keys.sorted()) {
      intact.contains($0.name)
    }
  }

  private func hasRules(of chain: NFTChain) throws(NetlinkError) -> Bool {
    let actual = rules[chain.name] ?? []
    let desired = chain.rules.map { $0.flatMap { $0.expressions(family) } }
    guard actual.map(\.count) == desired.map(\.count) else { return false }
    for (actual, desired) in zip(actual.joined(), desired.joined()) {
      guard try actual.nestedAttributes().includesAll(desired.attributes) else { return false }
    }
    return true
  }
}
