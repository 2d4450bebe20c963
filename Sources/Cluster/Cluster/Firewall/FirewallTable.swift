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

  private static let timeout = Duration.seconds(30)

  /// Finds the tables without starting a process. Each comes with a version that changes when its
  /// rules change, or with nil for iptables-legacy, whose changes cannot be detected.
  static func present() throws(Errno) -> [(table: FirewallTable, version: [Bytes]?)] {
    var found: [(table: FirewallTable, version: [Bytes]?)] = []
    let own = FirewallChain.allCases.map(\.rawValue)
    for family in IPFamily.allCases {
      let path = "/proc/net/\(family == .v4 ? "ip" : "ip6")_tables_names"
      if Files.exists(path), try Files.read(path).text.split(byte: "\n").contains("filter") {
        found.append((.iptables(family, isLegacy: true), nil))
      }
      let version = try NFTablesReader.version(
        of: FirewallChain.hooks + own, in: "filter", family: family)
      if !version.isEmpty { found.append((.iptables(family, isLegacy: false), version)) }
    }
    let version = try NFTablesReader.version(
      of: FirewallChain.hooks.map(FirewalldListing.baseChain) + own, in: FirewalldListing.table,
      family: nil)
    return found + (version.isEmpty ? [] : [(.firewalld, version)])
  }

  /// Reads the table and plans its change.
  func update(to rules: [FirewallRule]) throws -> FirewallUpdate {
    switch self {
    case .iptables(let family, _):
      return IPTablesListing(try run("save", ["-t", "filter"]), family: family).update(to: rules)
    case .firewalld:
      let listing = FirewalldListing(
        try run("", ["--handle", "--terse", "list", "table", "inet", FirewalldListing.table]))
      let update = listing.update(to: rules)
      guard update.script == nil || !listing.isLocked else {
        throw CommandError(
          "firewalld does not allow other programs to add rules",
          advice: "set NftablesTableOwner=no in /etc/firewalld/firewalld.conf, "
            + "then run 'systemctl restart firewalld'")
      }
      return update
    }
  }

  /// Applies the script of a `FirewallUpdate` in one transaction.
  func apply(_ script: String) throws {
    let arguments = self == .firewalld ? ["-f", "-"] : ["--noflush", "--wait", "10"]
    _ = try run("restore", arguments, input: script)
  }

  private func run(_ verb: String, _ arguments: [String], input: String = "") throws -> String {
    let names: [String]
    switch self {
    case .firewalld: names = ["nft"]
    case .iptables(let family, let isLegacy):
      let base = family == .v4 ? "iptables" : "ip6tables"
      // A distribution that has only one variant may omit the variant's name.
      names = ["\(base)-\(isLegacy ? "legacy" : "nft")-\(verb)", "\(base)-\(verb)"]
    }
    guard let path = names.compactMap({ Process.find($0, path: ProgramRun.searchPath) }).first
    else {
      throw CommandError(
        "the program \(names[0]) was not found",
        advice: "install the package \(self == .firewalld ? "nftables" : "iptables")")
    }
    let run = try ProgramRun(
      ProcessSpecification(path, arguments), input: Bytes(input), patience: Self.timeout)
    guard run.hasSucceeded else { throw CommandError("\(path) failed: \(run.complaint)") }
    // A truncated listing would hide Keelson's jumps, which would then be added repeatedly.
    guard run.output.count < ProgramRun.keptBytesMax else {
      throw CommandError(
        "the output of \(path) exceeds \(mebibytes(UInt64(ProgramRun.keptBytesMax)))",
        advice: "remove unused firewall rules, or use --firewall-rules off")
    }
    return run.output.text
  }
}
