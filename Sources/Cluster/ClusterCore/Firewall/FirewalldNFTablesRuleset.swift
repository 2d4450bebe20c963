import Base

/// firewalld's nftables table, as `nft --handle list table` prints it.
///
/// Keelson adds its chains to that table, because an `accept` in another table cannot override a
/// `reject`. A firewalld zone would open every host port to pods. A `FirewalldPolicy` needs a
/// reload and cannot match interfaces, so it is used only if the table is locked.
public struct FirewalldNFTablesRuleset: Sendable {
  public static let table = "firewalld"
  private var chains: [String: [String]] = [:]

  public init(_ text: String) {
    var current: String?
    for line in text.split(byte: "\n").map({ String($0.drop { $0 == "\t" }) }) {
      let fields = line.split(byte: " ", maxSplits: 2).map(String.init)
      if line == "}" {
        current = nil
      } else if let current {
        chains[current, default: []].append(line)
      } else if fields.count == 3, fields[0] == "chain" {
        current = fields[1]
        chains[fields[1]] = []
      }
    }
  }

  public static func baseChain(_ hook: String) -> String { "filter_" + hook }

  /// firewalld accepts outgoing packets, so the output chain is not used.
  public func planUpdate(to desired: [FirewallRule]) -> FirewallUpdate {
    let rules = desired.filter {
      $0.chain != .output && chains[Self.baseChain($0.chain.hook)] != nil
    }
    let commands = FirewallChain.allCases.flatMap { chain in
      chainCommands(of: chain, to: rules.filter { $0.chain == chain }.map(\.nftText))
    }
    return FirewallUpdate(firewall: "firewalld", rules: rules, commands: commands)
  }

  private func chainCommands(of chain: FirewallChain, to texts: [String]) -> [String] {
    let (chainSpec, existing) = ("inet \(Self.table) \(chain.rawValue)", chains[chain.rawValue])
    let base = "inet \(Self.table) \(Self.baseChain(chain.hook))"
    let handles = (chains[Self.baseChain(chain.hook)] ?? []).compactMap {
      $0.removingPrefix("jump \(chain.rawValue) # handle ").flatMap { UInt64($0) }
    }
    guard !texts.isEmpty else {
      return handles.map { "delete rule \(base) handle \($0)" }
        + (existing == nil ? [] : ["flush chain \(chainSpec)", "delete chain \(chainSpec)"])
    }
    var lines: [String] = []
    let comment = checksumComment(of: texts)
    if existing?.count != texts.count + 1 || existing?.last?.contains(bytes: comment) != true {
      lines += ["add chain \(chainSpec)", "flush chain \(chainSpec)"]
      lines += (texts + ["return comment \"\(comment)\""]).map { "add rule \(chainSpec) \($0)" }
    }
    // Insert the jump at the start of the base chain, because every zone ends with its own verdict.
    return lines + (handles.isEmpty ? ["insert rule \(base) jump \(chain.rawValue)"] : [])
  }
}
