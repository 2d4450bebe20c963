import Base
import ClusterCore
public import CommandKit
import EventLoop
import JSON
import Linux

extension Command {
  public static let hosts = Command(
    CommandTable(
      program: "keelson hosts",
      summary: "List, retire or remove hosts, or move volumes between them.",
      rows: [
        hostsList, hostsRetire, hostsRemove, hostsMoveClaim, hostsReport, hostsDrain, hostsUncordon,
      ],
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
    let rows = try records.allHosts(with: HostMembershipHistory(in: directory)).hosts.map { host in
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

  private static let hostsRetire = Command(
    "retire", summary: "Move a running host's data and pods to other hosts, and then remove it."
  ) {
    var flags = FlagSet.forClusterCommand("keelson hosts retire", operands: "NAME")
    flags.declare(
      "node", .text,
      help: "node that gets the volumes and the images (default: the one with the most free space)")
    flags.declare(
      "timeout", .duration, default: "10m", help: "how long to wait for the pods to be evicted")
    flags.declare("cancel", .boolean, help: "end an unfinished retirement, and uncordon the node")
    flags.declare("yes", letter: "y", .boolean, help: "start without asking for confirmation")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    guard values.operands.count == 1 else {
      throw InvalidFlagError("expected the name of one host")
    }
    if plan.membership != nil { try plan.requireControlPlane() }
    try SelectedCluster(values).requireWritable()
    var request = RetirementRequest(values.operands[0], on: plan)
    (request.node, request.drainTimeout) = (values.nonEmptyText("node"), values.duration("timeout"))
    let shell = HostShell(directory, loop: loop)
    shell.values = values
    try await shell.run(values.boolean("cancel") ? request.cancellation : request.steps)
    return 0
  }

  private static let hostsRemove = Command(
    "remove", summary: "Remove a failed host, including its store member and Node."
  ) {
    var flags = FlagSet.forClusterCommand("keelson hosts remove", operands: "NAME")
    flags.declare(
      "force", .boolean,
      help: "remove the host even if it is running; all cluster processes on it then stop")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    guard values.operands.count == 1 else {
      throw InvalidFlagError("expected the name of one host")
    }
    var removal = HostRemoval(plan)
    removal.isForced = values.boolean("force")
    try await directory.run(removal.remove(values.operands[0]), loop: loop)
    return 0
  }

  private static let hostsReport = Command(
    "__report", summary: "Print this host's state as JSON for keelson fleet."
  ) {
    .forClusterCommand("keelson hosts __report")
  } runOnCluster: { _, plan, directory, loop in
    var report = FleetHostReport(host: try plan.requireMembership().host, cluster: plan.token)
    report.host.isServing = plan.membership?.isAnnounced == true
    let upgrade = HostUpgrade(plan)
    // With the lock, a process that the host agent is restarting is not reported as stopped.
    let host = try await directory.run(.withReplacementLock(upgrade.inspect), loop: loop)
    report.stopped = try plan.table(in: directory).rows.map(\.name).filter {
      host.processes[$0] == nil
    }
    if !host.isSupervised { report.stopped.insert(ProcessTable.supervisorName, at: 0) }
    report.outdated = upgrade.outdatedProcesses(in: host).map(\.name)
    report.invalidCertificates = try directory.withFilesLocked {
      try LeafCertificateSpec.all(of: plan, in: directory).map(\.name).filter {
        let leaf = try PKIDirectory(cluster: directory).readLeafCertificate($0)
        return leaf.map { $0.lifetime.end <= Machine.wallTime() } ?? true
      }
    }
    printOutput(report.json.text())
    return 0
  }
}
