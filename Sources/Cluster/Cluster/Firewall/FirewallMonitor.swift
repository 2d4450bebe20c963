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
  private let firewall: HostFirewall
  private let logger: Logger
  private var generation: UInt32?
  private var nextFullCheck = Machine.now()
  /// The tables that were up to date, and those that are not retried until the next full check.
  private var checked:
    [FirewallTable: (version: [Bytes]?, rules: [FirewallRule], error: (any Error)?)] = [:]

  private static let fullCheckInterval = Duration.seconds(10)

  init(directory: ClusterDirectory, logger: Logger) {
    (firewall, self.logger) = (HostFirewall(directory: directory), logger)
  }

  /// Checks the tables if nftables has changed, if a full check is due, or if `isForced`. Throws if
  /// a table could not be updated.
  func check(isForced: Bool) throws {
    guard Machine.userID == 0 else { return }
    let (earlier, isDue) = (generation, Machine.now() >= nextFullCheck)
    generation = NFTablesReader.generation()
    guard isForced || isDue || generation != earlier else { return }
    if isDue {
      nextFullCheck = Machine.now() + Self.fullCheckInterval
      checked = checked.filter { $1.version != nil && $1.error == nil }
    }
    let tables = try FirewallTable.detectTables()
    guard !tables.isEmpty, let rules = try firewall.desiredRules() else { return }
    for (table, version) in tables {
      if let last = checked[table], last.version == version, last.rules == rules { continue }
      do {
        let update = try firewall.synchronize(table)
        // The version before a change is not recorded, because a firewall reload could restore it.
        checked[table] = update.script == nil ? (version, rules, nil) : nil
        guard update.script != nil else { continue }
        logger.info(
          "updated the cluster's rules in the host firewall",
          ["firewall": update.firewall, "rules": update.rules.count])
      } catch {
        checked[table] = (version, rules, error)
      }
    }
    guard let error = tables.compactMap({ checked[$0.table]?.error }).first else { return }
    if (error as? CommandError)?.advice.isEmpty == false { throw error }
    throw CommandError("\(error)", advice: "see 'keelson help firewalls'")
  }
}
