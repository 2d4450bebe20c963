import Base
import ClusterCore
import CommandKit
import Linux
import Netlink

/// The checks of the host and its network that run before a restore changes anything.
extension ClusterRestore {

  func checkHost() throws {
    guard target.hosts != nil else { return try checkPorts() }
    let preflight = HostPreflight(plan: target.plan, directory: directory)
    try preflight.run(towards: nil)
    // Only warn about nodes in other subnets, because their whole site may have been lost.
    let routedNodes = try target.oldHosts.filter {
      try !$0.roles.isServer && !preflight.nonLocalPeerProblems($0.address).isEmpty
    }
    guard !routedNodes.isEmpty else { return }
    printError(
      "Warning: pods on this host cannot reach pods on \(routedNodes.map(\.name).commaSeparated)"
        + ", because a router is between them; move each of these nodes to this subnet, restore with "
        + "--overlay, or run 'keelson hosts remove NAME' if it is lost")
  }

  /// Throws if a file that a flag names is missing, because its component would fail to start.
  func checkFlagFiles() throws {
    let missing = archive.missingFlagFiles(of: target.plan).filter { !Files.exists($0.path) }
    guard !missing.isEmpty else { return }
    throw CommandError(
      "cannot restore \(archive.name): neither the backup nor this host has "
        + missing.map { "\($0.path) (--\($0.flag))" }.joined(separator: ", "),
      advice: "create each file, then run the command again")
  }

  private func checkPorts() throws {
    if let used = target.plan.listeners.first(where: { !Socket.isFree($0.port, at: .loopbackV4) }) {
      throw CommandError(
        "cannot restore \(archive.name): port \(used.port), required by \(used.process), is in use",
        advice: "stop the process that uses the port, such as the cluster that was backed up")
    }
  }

  /// Returns the servers that the restore replaces and that still accept TCP connections.
  func respondingHosts(isNewHost: Bool) -> [String] {
    let responding = target.oldHosts.filter { host in
      let hasMember = host.roles.contains(.store)
      guard host.address != target.hosts?.localHost.address,
        hasMember || isNewHost && host.roles.isServer
      else { return false }
      let port = hasMember ? ClusterPlan.Member(of: host).peerPort : HostMembership.apiPort
      // The time is long enough for one retransmission of the first packet.
      return (try? Socket.connect(to: host.address, port: port, within: .milliseconds(1500))) != nil
    }
    return responding.map { "\($0.name) (\($0.address))" }.sorted()
  }
}
