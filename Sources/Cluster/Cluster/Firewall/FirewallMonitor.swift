import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux

/// Keeps Keelson's firewall rules up to date when a firewall is reloaded or enabled, and when
/// hosts, join tokens, add-ons or node ports change.
///
/// It starts a process only after such a change. The exception is iptables-legacy, which reports no
/// changes and is therefore listed at every full check.
final class FirewallMonitor {
  private let directory: ClusterDirectory
  private let logger: Logger
  private var generation: UInt32?
  private var nextFullCheck = Machine.now()
  /// The version and the desired rules of each table when it was last found to be up to date.
  private var verified: [FirewallTable: State] = [:]
  private var lastErrors: [FirewallTable?: String] = [:]
  /// The errors that have occurred twice in a row. A firewall's restart can cause a single one.
  private var persistentErrors: [FirewallTable?: OperationalProblem] = [:] {
    didSet {
      ProcessProblemsFile.set(
        persistentErrors.values.sorted { $0.message < $1.message }, of: "firewall")
    }
  }

  private struct State: Equatable {
    let version: [Bytes]?
    let rules: [FirewallRule]
  }

  private static let fullCheckInterval = Duration.seconds(10)

  init(directory: ClusterDirectory, logger: Logger) {
    self.directory = directory
    self.logger = logger
  }

  func poll() {
    guard Machine.userID == 0 else { return }
    if Machine.now() >= nextFullCheck {
      nextFullCheck = Machine.now() + Self.fullCheckInterval
      verified = verified.filter { $0.value.version != nil && lastErrors[$0.key] == nil }
      checkAllTables()
    } else if NFTablesReader.generation() != generation {
      checkAllTables()
    }
  }

  func checkAllTables() {
    guard Machine.userID == 0 else { return }
    generation = NFTablesReader.generation()
    loggingErrors(of: nil) {
      let tables = try FirewallTable.detectTables()
      persistentErrors = persistentErrors.filter { error in
        error.key == nil || tables.contains { $0.table == error.key }
      }
      guard !tables.isEmpty, let plan = try ClusterPlan.read(directory) else { return }
      let firewall = HostFirewall(
        plan: try HostEnvironment(of: plan, in: directory).includingSidecars(in: plan),
        directory: directory)
      guard firewall.isManaged else { return persistentErrors = [:] }
      let rules = try firewall.desiredRules()
      for (table, version) in tables where verified[table] != State(version: version, rules: rules)
      {
        // Record the state first, so that a failed update is not retried until the next full check.
        verified[table] = State(version: version, rules: rules)
        loggingErrors(of: table) {
          let update = try firewall.synchronize(table)
          guard update.script != nil else { return }
          // Forget the recorded version, because a firewall reload could restore that version,
          // which lacks the rules.
          verified[table] = nil
          logger.info(
            "updated the cluster's rules in the host firewall",
            ["firewall": update.firewall, "rules": update.rules.count])
        }
      }
    }
  }

  /// Runs `body`, and logs its error. A repeated error is reported as a problem instead.
  private func loggingErrors(of table: FirewallTable?, _ body: () throws -> Void) {
    do {
      try body()
      (lastErrors[table], persistentErrors[table]) = (nil, nil)
    } catch {
      guard lastErrors.updateValue("\(error)", forKey: table) != "\(error)" else {
        let advice = (error as? CommandError)?.advice ?? ""
        persistentErrors[table] = OperationalProblem(
          .other, "cannot update the host firewall: \(error.messageWithoutAdvice)",
          fix: advice.isEmpty ? "see 'keelson help firewalls'" : advice)
        return
      }
      logger.warn(
        "failed to update the cluster's rules in the host firewall", ["error": "\(error)"])
    }
  }
}
