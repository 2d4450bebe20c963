import Base

/// firewalld's nftables table, as `nft --handle list table` prints it.
///
/// Keelson adds its chains to that table, because an `accept` in another table cannot override a
/// `reject`. A firewalld zone would open every host port to pods. A `FirewalldPolicy` needs a
/// reload and cannot match interfaces, so it is used only if the table is locked.
public struct FirewalldListing: Sendable {
  public static let table = "firewalld"
  private var chains: [String: [String]] = [:]

  public init(_ text: String) {
    var current: String?
    for line in text.split(byte: "\n").map({ String($0.drop { $0 == "\t" }) }) {
      let words = line.split(byte: " ", maxSplits: 2).map(String.init)
      if line == "}" {
        current = nil
      } else if let current {
        chains[current, default: []].append(line)
      } else if words.count == 3, words[0] == "chain" {
        current = words[1]
        chains[words[1]] = []
      }
    }
  }

  /// The name of firewalld's base chain for a hook.
  public static func baseChain(_ hook: String) -> String { "filter_" + hook }

  /// Plans the change. firewalld accepts outgoing packets, so the output chain is not used.
  public func update(to wanted: [FirewallRule]) -> FirewallUpdate {
    var update = FirewallUpdate(firewall: "firewalld")
    update.rules = wanted.filter {
      $0.chain != .output && chains[Self.baseChain($0.chain.hook)] != nil
    }
    let lines = FirewallChain.allCases.flatMap { chain in
      changes(of: chain, to: update.rules.filter { $0.chain == chain }.map(\.nftText))
    }
    if !lines.isEmpty { update.script = lines.joined(separator: "\n") + "\n" }
    return update
  }

  private func changes(of chain: FirewallChain, to texts: [String]) -> [String] {
    let (own, present) = ("inet \(Self.table) \(chain.rawValue)", chains[chain.rawValue])
    let base = "inet \(Self.table) \(Self.baseChain(chain.hook))"
    let handles = (chains[Self.baseChain(chain.hook)] ?? []).compactMap {
      $0.removingPrefix("jump \(chain.rawValue) # handle ").flatMap { UInt64($0) }
    }
    guard !texts.isEmpty else {
      return handles.map { "delete rule \(base) handle \($0)" }
        + (present == nil ? [] : ["flush chain \(own)", "delete chain \(own)"])
    }
    var lines: [String] = []
    let comment = checksumComment(of: texts)
    if present?.count != texts.count + 1 || present?.last?.contains(bytes: comment) != true {
      lines += ["add chain \(own)", "flush chain \(own)"]
      lines += (texts + ["return comment \"\(comment)\""]).map { "add rule \(own) \($0)" }
    }
    // The jump comes first, because every zone ends with its own verdict.
    return lines + (handles.isEmpty ? ["insert rule \(base) jump \(chain.rawValue)"] : [])
  }
}
