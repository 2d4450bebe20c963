public import Base

/// The `filter` table of one IP family, as `iptables-save` prints it.
public struct IPTablesListing: Sendable {
  private let family: IPFamily
  private var chains: [String: [Rule]] = [:]
  private var chainsWithDropPolicy: Set<String> = []
  /// The targets that drop every packet that they do not accept.
  private var droppingTargets: Set<String> = ["DROP", "REJECT"]

  private struct Rule: Sendable {
    let text: String
    let target: String?
    let isUnconditional: Bool

    var unconditionalTarget: String? { isUnconditional ? target : nil }

    /// Keelson's chain, if this is one of Keelson's jumps.
    var jump: FirewallChain? { text.removingPrefix("-j ").flatMap(FirewallChain.init(rawValue:)) }

    init(_ text: String) {
      self.text = text
      var fields = Self.fields(in: text)[...]
      if fields.starts(with: ["-m", "comment", "--comment"]) { fields = fields.dropFirst(4) }
      let jump = fields.drop { $0 != "-j" && $0 != "-g" }
      target = jump.dropFirst().first
      isUnconditional = jump.count == fields.count
    }

    /// Splits at spaces outside double quotes.
    private static func fields(in text: String) -> [String] {
      var (isQuoted, isEscaped) = (false, false)
      return text.utf8.split { byte in
        if byte == UInt8(ascii: "\""), !isEscaped { isQuoted.toggle() }
        isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
        return byte == UInt8(ascii: " ") && !isQuoted
      }.map { String(Substring($0)) }
    }
  }

  public init(_ text: String, family: IPFamily) {
    self.family = family
    for line in text.split(byte: "\n") {
      let fields = line.split(byte: " ", maxSplits: 2).map(String.init)
      guard fields.count == 3 else { continue }
      if fields[0] == "-A" {
        chains[fields[1], default: []].append(Rule(fields[2]))
      } else if let name = fields[0].removingPrefix(":") {
        chains[name] = []
        if fields[1] == "DROP" { chainsWithDropPolicy.insert(name) }
      }
    }
    // The kernel nests at most 16 chains.
    for _ in 0..<16 { droppingTargets.formUnion(chains.keys.filter(isDefaultDrop)) }
  }

  /// Whether a chain only logs or accepts packets before it drops the rest. A chain with specific
  /// drop rules does not count, because Keelson's rules must not precede those.
  private func isDefaultDrop(_ chain: String) -> Bool {
    let first = chains[chain]?.first { !["LOG", "NFLOG", "ACCEPT"].contains($0.target ?? "LOG") }
    return chain != "DOCKER-USER" && first.map(dropsEverything) == true
  }

  private func dropsEverything(_ rule: Rule) -> Bool {
    rule.unconditionalTarget.map(droppingTargets.contains) ?? false
  }

  /// Plans the change to `desired`. Built-in chains that accept packets by default get no rules.
  public func planUpdate(to desired: [FirewallRule]) -> FirewallUpdate {
    let isUFW = chains["ufw-user-input"] != nil || chains["ufw6-user-input"] != nil
    let filtering = FirewallChain.hooks.filter(dropsByDefault)
    let rules = desired.filter { $0.family == family && filtering.contains($0.chain.hook) }
    var (declarations, changes, deletions): ([String], [String], [String]) = ([], [], [])
    for chain in FirewallChain.allCases {
      let (name, existing) = (chain.rawValue, chains[chain.rawValue])
      let texts = rules.filter { $0.chain == chain }.map(\.iptablesText)
      let comment = checksumComment(of: texts)
      if texts.isEmpty {
        guard existing != nil else { continue }
        deletions.append("-X \(name)")
      } else {
        let hasChecksum = existing?.last?.text.contains(bytes: comment) == true
        if existing?.count == texts.count + 1, hasChecksum { continue }
        changes += (texts + ["-m comment --comment \(comment) -j RETURN"]).map {
          "-A \(name) \($0)"
        }
      }
      // Declaring a chain creates or flushes it.
      declarations.append(":\(name) - [0:0]")
    }
    let used = FirewallChain.allCases.filter(rules.map(\.chain).contains)
    let jumps = FirewallChain.hooks.flatMap { jumpRuleCommands(in: $0, to: used) }
    let lines = declarations + changes + jumps + deletions
    let commands = lines.isEmpty ? [] : ["*filter"] + lines + ["COMMIT"]
    return FirewallUpdate(firewall: isUFW ? "ufw" : "iptables", rules: rules, commands: commands)
  }

  private func dropsByDefault(_ hook: String) -> Bool {
    chainsWithDropPolicy.contains(hook) || chains[hook]?.contains(where: dropsEverything) == true
  }

  /// Places each jump as late as possible, so that the administrator's own rules, such as those in
  /// DOCKER-USER or from `ufw deny`, take precedence.
  private func jumpRuleCommands(in hook: String, to used: [FirewallChain]) -> [String] {
    let existing = chains[hook] ?? []
    var desired = existing.filter { $0.jump == nil }
    for chain in used where chain.hook == hook {
      let position = desired.firstIndex { mustComeAfter($0, chain) } ?? desired.count
      desired.insert(Rule("-j \(chain.rawValue)"), at: position)
    }
    guard desired.map(\.text) != existing.map(\.text) else { return [] }
    return existing.filter { $0.jump != nil }.map { "-D \(hook) \($0.text)" }
      + desired.enumerated().filter { $1.jump != nil }.map { "-I \(hook) \($0 + 1) \($1.text)" }
  }

  /// Whether a rule would drop the packets that the chain accepts, or log them as blocked.
  private func mustComeAfter(_ rule: Rule, _ chain: FirewallChain) -> Bool {
    // ufw-before-input drops packets for a load balancer address, because it is not local.
    let prefixes = chain == .services ? ["ufw-", "ufw6-"] : ["ufw-after-", "ufw6-after-"]
    return dropsEverything(rule)
      || prefixes.contains { rule.unconditionalTarget?.hasPrefix(bytes: $0) == true }
  }
}
