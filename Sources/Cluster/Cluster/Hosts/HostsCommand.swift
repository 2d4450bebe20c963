import Base
import ClusterCore
public import CommandKit
import EventLoop
import JSON
import Linux

extension Command {
  public static let hosts = Command(
    CommandTable(
      program: "keelson hosts", summary: "List or remove hosts, or move volumes between them.",
      rows: [hostsList, hostsRemove, hostsMoveClaim, hostsReport, hostsDrain, hostsUncordon],
      defaultVerb: "list"),
    name: "hosts")

  private static let hostsList = Command("list", summary: "List the hosts and their roles.") {
    .forClusterCommand("keelson hosts list")
  } runOnCluster: { _, plan, directory, loop in
    _ = try plan.requireMembership()
    let store = HostStore(
      try StoreClientFactory(plan: plan, directory: directory, loop: loop).client())
    let records = try await store.records()
    let listed = records.hostList
    let rows = try records.allHosts(historyIn: directory).hosts.map { host in
      let pods = plan.nodeSettings.clusterRange.subnet(host.podRangeIndex, prefixLength: 24)
      let joining = host.roles.isServer && !host.isServing ? " (joining)" : ""
      let roles =
        "\(host.roles)" + (listed[host.name]?.uid == host.uid ? joining : " (not registered)")
      return [
        host.name, "\(host.address)", roles,
        host.roles.contains(.node) ? pods?.description ?? "-" : "-",
      ]
    }
    printOutput(
      TextTable.kubectl.text([["NAME", "ADDRESS", "ROLES", "PODS"]] + rows), terminator: "")
    let health = try await ClusterObserver(plan: plan, directory: directory, loop: loop).health()
    for finding in health.findings where finding.severity != .info {
      printError("Warning: \(finding.message)")
    }
    if health.needsAction { printError("Run 'keelson status' for the fixes.") }
    return 0
  }

  private static let hostsRemove = Command(
    "remove", summary: "Remove a failed host, including its store member and Node."
  ) {
    var flags = FlagSet.forClusterCommand("keelson hosts remove", operands: "NAME")
    flags.declare(
      "force", .boolean,
      help: "remove the host even if its node still sends heartbeats; all cluster processes on "
        + "that host then stop")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    guard values.operands.count == 1 else {
      throw InvalidFlagError("expected the name of one host")
    }
    let name = values.operands[0]
    let localHost = try plan.requireMembership().host
    if name != localHost.name { try plan.requireControlPlane() }
    let store = HostStore(
      try StoreClientFactory(plan: plan, directory: directory, loop: loop).client())
    let hosts = try await store.records().allHosts(historyIn: directory)
    let isRunning =
      values.boolean("force") || name == localHost.name
      ? false : try await store.isSendingHeartbeats(name, loop: loop)
    let host = try withCommandErrors {
      try HostRemovalPlan.recordToRemove(
        named: name, in: hosts, localHost: localHost, isRunning: isRunning)
    }
    let volumes = try await store.localVolumes(of: host)
    try await store.remove(host)
    printOutput("host \(name) removed")
    printOutput(try await store.revocationNotice(for: host, in: directory))
    HostRemovalPlan.faultToleranceWarning(removing: host, from: hosts).map { printError($0) }
    HostRemovalPlan.volumesWarning(removing: host, volumes: volumes).map { printError($0) }
    return 0
  }

  private static let hostsReport = Command(
    "__report", summary: "Print this host's state as JSON for keelson fleet."
  ) {
    .forClusterCommand("keelson hosts __report")
  } runOnCluster: { _, plan, directory, loop in
    var report = FleetHostReport(host: try plan.requireMembership().host, cluster: plan.token)
    report.host.isServing = plan.membership?.isAnnounced == true
    let upgrade = HostUpgrade(plan: plan, directory: directory, loop: loop)
    // Take the lock, so that a process that the host agent is restarting is not reported as
    // stopped.
    let lock = try await upgrade.replacement.acquireLock()
    let processes = try ClusterProcesses(directory: directory)
    let table = try ClusterCommandLines(plan, directory: directory).table
    report.stopped = try table.rows.map(\.name).filter { try processes.process($0) == nil }
    if try !processes.isSupervised() { report.stopped.insert("supervise", at: 0) }
    report.outdated = try upgrade.outdatedProcesses().map(\.name)
    report.invalidCertificates = try directory.withFilesLocked {
      try LeafCertificateSpec.all(of: plan, in: directory).map(\.name).filter {
        let leaf = try PKIDirectory(cluster: directory).readLeafCertificate($0)
        return leaf.map { $0.lifetime.end <= Machine.wallTime() } ?? true
      }
    }
    try lock.unlock()
    printOutput(report.json.text())
    return 0
  }
}
