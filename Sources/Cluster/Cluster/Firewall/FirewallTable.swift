import Base
import ClusterCore
import CommandKit
import Linux
import Netlink
import NodeAgent

/// A kernel table in which a host firewall keeps its rules.
enum FirewallTable: Hashable {
  /// The `filter` table of iptables, which Docker and ufw use.
  case iptables(IPFamily, isLegacy: Bool)
  case firewalld
  /// firewalld's table, if only firewalld may change it (`NftablesTableOwner=yes`).
  case firewalldPolicies

  /// Finds the tables without starting a process. Each comes with a version that changes when its
  /// rules change, or with nil for iptables-legacy, whose changes cannot be detected.
  static func detectTables() throws -> [(table: FirewallTable, version: [Bytes]?)] {
    var found: [(table: FirewallTable, version: [Bytes]?)] = []
    let keelsonChains = FirewallChain.allCases.map(\.rawValue)
    for family in IPFamily.allCases {
      let path = "/proc/net/\(family == .v4 ? "ip" : "ip6")_tables_names"
      if Files.exists(path), try Files.read(path).text.split(byte: "\n").contains("filter") {
        found.append((.iptables(family, isLegacy: true), nil))
      }
      let version = try NFTablesReader.fingerprint(
        of: FirewallChain.hooks + keelsonChains, in: "filter", family == .v4 ? .ip : .ip6)
      if !version.isEmpty { found.append((.iptables(family, isLegacy: false), version)) }
    }
    let table = FirewalldNFTablesRuleset.table
    let chains =
      FirewallChain.hooks.map(FirewalldNFTablesRuleset.baseChain) + keelsonChains
      + FirewalldPolicy.allCases.map(\.chain)
    let version = try NFTablesReader.fingerprint(of: chains, in: table, .inet)
    guard !version.isEmpty else { return found }
    let isOwned = try NFTablesReader.hasOwnerFlag(table: table)
    return found + [(isOwned ? .firewalldPolicies : .firewalld, version)]
  }

  /// Reads the table and plans its change.
  func planUpdate(to rules: [FirewallRule]) throws -> FirewallUpdate {
    switch self {
    case .iptables(let family, _):
      return IPTablesListing(try runFirewallTool("save", ["-t", "filter"]), family: family)
        .planUpdate(to: rules)
    case .firewalld:
      let arguments = [
        "--handle", "--terse", "list", "table", "inet", FirewalldNFTablesRuleset.table,
      ]
      return FirewalldNFTablesRuleset(try runFirewallTool("", arguments)).planUpdate(to: rules)
    case .firewalldPolicies: return try FirewalldClient().planUpdate(to: rules)
    }
  }

  func apply(_ script: String) throws {
    if self == .firewalldPolicies { return try FirewalldClient().apply(script) }
    let arguments = self == .firewalld ? ["-f", "-"] : ["--noflush", "--wait", "10"]
    _ = try runFirewallTool("restore", arguments, input: script)
  }

  private func runFirewallTool(_ verb: String, _ arguments: [String], input: String = "") throws
    -> String
  {
    guard case .iptables(let family, let isLegacy) = self else {
      return try Self.runFirstInstalled(["nft"], of: "nftables", arguments, input: input)
    }
    let base = family == .v4 ? "iptables" : "ip6tables"
    // A distribution that has only one variant may omit the variant's name.
    let names = ["\(base)-\(isLegacy ? "legacy" : "nft")-\(verb)", "\(base)-\(verb)"]
    return try Self.runFirstInstalled(names, of: "iptables", arguments, input: input)
  }

  static func runFirstInstalled(
    _ names: [String], of package: String, _ arguments: [String], input: String = ""
  ) throws -> String {
    let paths = names.compactMap { Process.findExecutable($0, path: SubprocessResult.searchPath) }
    guard let path = paths.first else {
      throw CommandError(
        "the program \(names[0]) was not found", advice: "install the package \(package)")
    }
    let run = try SubprocessResult(
      ProcessSpecification(path, arguments), input: Bytes(input), timeout: .seconds(60))
    guard run.hasSucceeded else { throw CommandError("\(path) failed: \(run.errorSummary)") }
    // A truncated listing would hide Keelson's jumps, which would then be added repeatedly.
    guard run.output.count < SubprocessResult.outputBytesMax else {
      throw CommandError(
        "the output of \(path) exceeds \(formatMebibytes(UInt64(SubprocessResult.outputBytesMax)))",
        advice: "remove unused firewall rules, or use --firewall-rules off")
    }
    return run.output.text
  }
}
