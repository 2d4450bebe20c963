/// A list of statements. Evaluation of the rule stops at the first statement that does not match.
public typealias NFTRule = [NFTStatement]

/// A named list of rules. A packet that gets no verdict from them continues.
public struct NFTChain: Equatable, Sendable {
  public let name: String
  public let entry: EntryPoint
  public let rules: [NFTRule]

  /// How packets enter a chain. At the same hook, lower priorities run first.
  public enum EntryPoint: Hashable, Sendable {
    /// Only the rules of other chains send packets here.
    case jump
    case filter(Hook, priority: Int32)
    /// The chain sees only a connection's first packet, and may translate its addresses.
    case nat(Hook, priority: Int32)
  }

  public enum Hook: UInt32, Sendable {
    case prerouting, input, forward, output, postrouting
  }

  /// The kernel's `NFTA_CHAIN_` and `NFTA_HOOK_` numbers.
  enum AttributeType {
    static let name: UInt16 = 3
    static let hook: UInt16 = 4
    static let policy: UInt16 = 5
    static let type: UInt16 = 7
    static let hookNumber: UInt16 = 1
    static let hookPriority: UInt16 = 2
  }

  /// The kernel's `NFTA_RULE_` numbers.
  enum RuleAttributeType {
    static let chain: UInt16 = 2
    static let expressions: UInt16 = 4
  }

  public init(_ name: String, _ entry: EntryPoint = .jump, rules: [NFTRule]) {
    self.name = name
    self.entry = entry
    self.rules = rules
  }

  var declaration: [NetlinkAttribute] {
    switch entry {
    case .jump: [.init(AttributeType.name, text: name)]
    case .filter(let hook, let priority): baseChainAttributes(type: "filter", hook, priority)
    case .nat(let hook, let priority): baseChainAttributes(type: "nat", hook, priority)
    }
  }

  private func baseChainAttributes(type: String, _ hook: Hook, _ priority: Int32)
    -> [NetlinkAttribute]
  {
    let hookFields: [NetlinkAttribute] = [
      .init(AttributeType.hookNumber, word: hook.rawValue),
      .init(AttributeType.hookPriority, word: priority),
    ]
    return [
      .init(AttributeType.name, text: name), .init(AttributeType.hook, nesting: hookFields),
      .init(AttributeType.policy, word: NFTExpression.Verdict.accept.rawValue),
      .init(AttributeType.type, text: type),
    ]
  }
}
