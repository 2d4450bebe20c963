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

  /// Reads `cluster.json` again, so that a concurrent update cannot restore older rules.
  func desiredRules() throws -> [FirewallRule] {
    let files = try HostFiles(in: directory)
    let current = files.environment.includingSidecars(in: try files.requirePlan())
    guard HostFirewall(plan: current, directory: directory).isManaged else { return [] }
    return try RequiredFirewallTraffic(current, observing: files).rules
  }

  func synchronize(_ table: FirewallTable) throws -> FirewallUpdate {
    try updateTable(table, to: desiredRules)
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

extension RequiredFirewallTraffic {
  init(_ plan: ClusterPlan, observing files: HostFiles) throws {
    let frontends = try (plan.network.isOn ? plan.clusterRanges : []).flatMap {
      try NFTablesReader.ipvsFrontends($0.family)
    }
    self.init(
      plan, files: files, frontends: frontends,
      admitsHosts: try files.directory.joinTokenTimeLeft() > .zero)
  }
}

extension ClusterDirectory {
  /// Returns the time until the last join token expires, which is negative once it has.
  func joinTokenTimeLeft() throws -> Duration {
    let expiry = try Files.readIfPresent(joinTokenExpiryFile).flatMap { Int64($0.text) } ?? 0
    return .milliseconds(max(0, expiry) - Machine.wallTime().milliseconds)
  }
}
