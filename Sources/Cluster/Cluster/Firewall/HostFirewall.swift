import Base
import ClusterCore
import CommandKit
import Linux

/// Keelson's rules in the firewalls of this host.
struct HostFirewall {
  let directory: ClusterDirectory

  /// The path of a file that exists while this cluster may have firewall rules. If it does not
  /// exist, any Keelson chains belong to another cluster on this host.
  private var marker: String { directory.run + "/firewall-rules" }

  /// Reads `cluster.json` again, so that a concurrent update cannot restore older rules. Returns
  /// nil if the cluster adds no rules.
  func desiredRules() throws -> [FirewallRule]? {
    let files = try HostFiles(in: directory)
    guard let plan = files.plan.map(files.environment.includingSidecars), plan.managesFirewall
    else { return nil }
    return try RequiredFirewallTraffic(plan, observing: files).rules
  }

  /// Adds, updates or removes the rules in all tables, and prints the result. A failure is only a
  /// warning, because the administrator may have allowed the traffic already.
  func synchronize(with plan: ClusterPlan, steps: StepPrinter?) {
    do {
      guard plan.managesFirewall else { return try removeRules(steps: steps) }
      var updates: [FirewallUpdate] = []
      for (table, _) in try FirewallTable.detectTables() {
        do { updates.append(try synchronize(table)) } catch {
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
    let changed = try FirewallTable.detectTables().map {
      try synchronize($0.table, removesRules: true)
    }
    .filter { $0.script != nil }
    try Files.removeTree(marker)
    guard !changed.isEmpty else { return }
    steps?.printStep(
      "firewall", "removed the cluster's rules from \(Self.firewallNames(of: changed))")
  }

  func synchronize(_ table: FirewallTable, removesRules: Bool = false) throws -> FirewallUpdate {
    let lock = try Files.acquireLock(directory.run + "/firewall.lock")
    defer { extendLifetime(lock) }
    let update = try table.planUpdate(to: removesRules ? [] : desiredRules() ?? [])
    if !update.rules.isEmpty { try Files.update(marker, to: Bytes()) }
    if let script = update.script { try table.apply(script) }
    return update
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

}

extension ClusterPlan {
  /// Whether the cluster has traffic that a firewall can block, and may add rules for it.
  fileprivate var managesFirewall: Bool {
    Machine.userID == 0 && network.addsFirewallRules && (membership != nil || network.isOn)
  }
}

extension RequiredFirewallTraffic {
  init(_ plan: ClusterPlan, observing files: HostFiles) throws {
    let families = plan.network.isOn ? plan.clusterRanges.map(\.family) : []
    self.init(
      plan, files: files, frontends: try families.flatMap(NFTablesReader.ipvsFrontends),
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
