import Base
import ClusterCore
import CommandKit
import Linux

/// Keelson's rules in the firewalls of this host.
struct HostFirewall {
  let plan: ClusterPlan
  let directory: ClusterDirectory

  /// The path of a file that exists while this cluster may have firewall rules. If it does not
  /// exist, any Keelson chains belong to another cluster on this host.
  private var marker: String { directory.run + "/firewall-rules" }

  /// Whether the cluster has traffic that a firewall can block, and may add rules for it.
  var isManaged: Bool {
    Machine.userID == 0 && plan.network.addsFirewallRules
      && (plan.membership != nil || plan.network.isOn)
  }

  func desiredRules() throws -> [FirewallRule] {
    isManaged ? try RequiredFirewallTraffic(plan, directory: directory).rules : []
  }

  /// Updates the rules in one table. It reads `cluster.json` again under the lock, so that a
  /// concurrent update cannot restore older rules.
  func synchronize(_ table: FirewallTable) throws -> FirewallUpdate {
    try updateTable(table) {
      try HostFirewall(plan: try .readExisting(in: directory), directory: directory).desiredRules()
    }
  }

  /// Adds, updates or removes the rules in all tables, and prints the result. A failure is only a
  /// warning, because the administrator may have allowed the traffic already.
  func synchronize(steps: StepPrinter?) {
    do {
      guard isManaged else { return try removeRules(steps: steps) }
      var updates: [FirewallUpdate] = []
      for (table, _) in try FirewallTable.detectTables() {
        do {
          updates.append(try synchronize(table))
        } catch {
          printError("Warning: cannot add the cluster's rules to the host firewall: \(error)")
        }
      }
      for (index, line) in Self.summary(of: updates).enumerated() {
        steps?.printStep(index == 0 ? "firewall" : "", line)
      }
    } catch {
      printError("Warning: cannot update the host firewall: \(error)")
    }
  }

  func removeRules(steps: StepPrinter?) throws {
    guard Files.exists(marker) else { return }
    let updates = try FirewallTable.detectTables().map { try updateTable($0.table) { [] } }
    try Files.removeTree(marker)
    let changed = updates.filter { $0.script != nil }
    if !changed.isEmpty {
      steps?.printStep(
        "firewall", "removed the cluster's rules from \(Self.firewallNames(of: changed))")
    }
  }

  /// Describes the rules: one line for the firewalls and chains, then one for each kind of traffic.
  static func summary(of updates: [FirewallUpdate]) -> [String] {
    let used = updates.filter { !$0.rules.isEmpty }
    guard !used.isEmpty else { return [] }
    let rules = used.flatMap(\.rules)
    let chains = distinct(rules.map(\.chain.rawValue)).joined(separator: ", ")
    return ["added to \(firewallNames(of: used)): \(chains) (to disable: --firewall-rules off)"]
      + distinct(rules.compactMap(\.purpose)).map { "allowed: " + $0 }
  }

  static func firewallNames(of updates: [FirewallUpdate]) -> String {
    distinct(updates.map(\.firewall)).joined(separator: " and ")
  }

  private static func distinct(_ strings: [String]) -> [String] {
    var seen: Set<String> = []
    return strings.filter { seen.insert($0).inserted }
  }

  private func updateTable(_ table: FirewallTable, to rules: () throws -> [FirewallRule]) throws
    -> FirewallUpdate
  {
    let lock = try Files.acquireLock(directory.run + "/firewall.lock")
    defer { extendLifetime(lock) }
    let update = try table.planUpdate(to: try rules())
    if !update.rules.isEmpty { try Files.update(marker, to: Bytes()) }
    if let script = update.script { try table.apply(script) }
    return update
  }
}
