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
    .ofCluster("keelson hosts list")
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { _, plan, folder, loop in
      _ = try plan.requireMembership()
      let store = HostStore(try StoreAccess(plan: plan, folder: folder, loop: loop).client())
      let records = try await store.records()
      let listed = records.hostList
      let rows = try records.allHosts(historyIn: folder).hosts.map { host in
        let pods = plan.nodeSettings.clusterRange.part(host.podRangeIndex, prefixLength: 24)
        let joining = host.roles.isServer && !host.isServing ? " (joining)" : ""
        let roles =
          "\(host.roles)" + (listed[host.name]?.uid == host.uid ? joining : " (not registered)")
        return [
          host.name, "\(host.address)", roles,
          host.roles.contains(.node) ? pods?.description ?? "-" : "-",
        ]
      }
      say(TextTable.kubectl.text([["NAME", "ADDRESS", "ROLES", "PODS"]] + rows), terminator: "")
      let health = try await ClusterObserver(plan: plan, directory: folder, loop: loop).health()
      for finding in health.findings where finding.severity != .info {
        complain("Warning: \(finding.message)")
      }
      if health.needsAction { complain("Run 'keelson status' for the fixes.") }
      return 0
    }
  }

  private static let hostsRemove = Command(
    "remove", summary: "Remove a failed host, including its store member and Node."
  ) {
    var flags = FlagSet.ofCluster("keelson hosts remove", operands: "NAME")
    flags.declare(
      "force", .boolean,
      help: "remove the host even if its node still sends heartbeats; all cluster processes on "
        + "that host then stop")
    return flags
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { values, plan, folder, loop in
      guard values.operands.count == 1 else { throw BadFlag("expected the name of one host") }
      let name = values.operands[0]
      let own = try plan.requireMembership().host
      if name != own.name { try plan.requireControlPlane() }
      let store = HostStore(try StoreAccess(plan: plan, folder: folder, loop: loop).client())
      let hosts = try await store.records().allHosts(historyIn: folder)
      let isRunning =
        values.boolean("force") || name == own.name
        ? false : try await store.isSendingHeartbeats(name, loop: loop)
      let host = try planned {
        try HostRemovalPlan.record(named: name, in: hosts, own: own, isRunning: isRunning)
      }
      let volumes = try await store.localVolumes(of: host)
      try await store.remove(host)
      say("host \(name) removed")
      say(try await store.revocationNotice(for: host, in: folder))
      HostRemovalPlan.toleranceWarning(removing: host, from: hosts).map { complain($0) }
      HostRemovalPlan.volumesWarning(removing: host, volumes: volumes).map { complain($0) }
      return 0
    }
  }

  private static let hostsReport = Command(
    "__report", summary: "Print this host's state as JSON for keelson fleet."
  ) {
    .ofCluster("keelson hosts __report")
  } run: { flags, arguments in
    runOnCluster(flags, arguments) { _, plan, folder, loop in
      var report = HostReport(host: try plan.requireMembership().host, cluster: plan.token)
      report.host.isServing = plan.membership?.isAnnounced == true
      let replacement = ProcessReplacement(plan: plan, folder: folder, loop: loop)
      // What the keeper is starting anew is no drift.
      let lock = try await replacement.takeLock()
      let (processes, table) = (
        try ClusterProcesses(folder: folder), try ClusterCommands(plan, folder: folder).table
      )
      report.stopped = try table.rows.map(\.name).filter { try processes.process($0) == nil }
      if try !processes.isSupervised() { report.stopped.insert("supervise", at: 0) }
      report.outdated = try Upgrade(plan: plan, folder: folder, loop: loop).outdated().map(\.name)
      report.unsound = try folder.withFilesLocked {
        try Leaf.all(of: plan, in: folder).map(\.name).filter {
          try PKIDirectory(cluster: folder).leaf($0).map { $0.lifetime.end <= Machine.wallTime() }
            ?? true
        }
      }
      try lock.unlock()
      say(report.json.text())
      return 0
    }
  }
}
