import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import NodeNetworkCore

/// The state of the cluster's processes on this host.
struct ClusterStatus: Sendable {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let stored: StoredState
  let members: [MemberProbe]
  let supervisor: HostProcess?
  let isSupervisorHung: Bool
  /// The API virtual IP, if this host holds it.
  let virtualIP: IPv4Address?
  /// The processes that the supervisor runs.
  private(set) var processes: [ObservedProcess] = []
  private(set) var sidecars = SidecarStatus()

  /// The timeout of each request. It is longer on an overloaded host, so that slow processes are
  /// not reported as failed.
  static var timeout: Duration { .seconds(2 * HostLoad.slowdown) }

  /// Queries all processes concurrently, so that several hung ones cost only one timeout.
  static func read(
    _ plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop, includesCluster: Bool = false
  ) async throws -> ClusterStatus {
    let running = try ClusterProcesses(directory: directory)
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    let probe = ReadinessProbe(loop: loop)
    async let members = plan.members.concurrentMap {
      await MemberProbe($0.name, host: plan.hostName, url: $0.clientURL, access)
    }
    async let servers = plan.apiServers.concurrentMap { try await observe($0, access, running) }
    async let liveness = plan.components.concurrentMap { await probe.liveness(of: $0) }
    let network = plan.activeNetwork(in: directory)
    async let readiness = network?.daemons.concurrentMap {
      try await probe.readiness(of: $0, in: ClusterNetwork(plan, directory: directory), running)
    }
    let stored = try await StoredState(access, includesCluster: includesCluster)

    let supervisor = try running.supervisor()
    let virtualIP = plan.membership.flatMap(APIVirtualIP.init)
    var status = try await ClusterStatus(
      plan: plan, directory: directory, stored: stored, members: members,
      supervisor: supervisor.map(HostProcess.init),
      isSupervisorHung: supervisor.map(SupervisorHeartbeat(directory: directory).isHung) == true,
      virtualIP: virtualIP?.isAssigned == true ? virtualIP?.address : nil)
    var all = try status.members.map { try ObservedProcess($0.health, running[$0.health.name]) }
    if let host = plan.membership?.host { all.append(try status.observeAgent(of: host, running)) }
    all += try await servers
    all += try await zip(plan.components, liveness).map {
      try ObservedProcess($0, running[$0.name], liveness: $1, elections: stored.elections)
    }
    all += try plan.nodes.indices.map { try status.observe(node: $0, running) }
    if let network, let readiness = try await readiness {
      all += try zip(network.daemons, readiness).map {
        try ObservedProcess($0, in: network, running[$0.name], readiness: $1, nodes: stored.nodes)
      }
    }
    let addOns = try plan.table(in: directory).rows.filter(\.isAddOn)
    status.processes = try all + addOns.map { try .init($0.name, .addOn, running[$0.name]) }
    if plan.allowsSidecars { try await status.sidecars.read(stored, access, running) }
    return status
  }

  private static func observe(
    _ server: ClusterAPIServer, _ access: StoreClientFactory, _ running: ClusterProcesses
  ) async throws -> ObservedProcess {
    var result = try ObservedProcess(server.name, .apiServer, running[server.name])
    do {
      let (plan, directory) = (access.plan, access.directory)
      let probe = try ReadinessProbe(plan: plan, directory: directory, loop: access.loop).persistent
      defer { probe.close() }
      result.readiness = await probe.readiness(of: server)
      // An API server stays ready without the store, because it still serves from its cache.
      if result.readiness == .ready, await probe.readiness(of: server, check: "/etcd") != .ready {
        result.readiness = .notReady("store not reachable")
      }
      if result.readiness == .ready { result.faults = try await probe.readFaultMetrics(of: server) }
    } catch {
      result.readiness = .unreachable("\(error)")
    }
    result.state = "\(result.readiness.text), \(server.url)"
    return result
  }

  /// This host's entry in the host list, which counts as present if the store could not be read.
  var registration: HostHealth.Registration {
    guard let host = plan.membership?.host, let records = stored.records,
      records.hostList[host.name]?.uid != host.uid
    else { return .registered }
    return records.hosts.removed.contains(host.uid) ? .removed : .missing
  }

  private func observeAgent(of host: Host, _ running: ClusterProcesses) throws -> ObservedProcess {
    let summary =
      switch registration {
      case .registered:
        stored.records.map { "one of \($0.hostList.hosts.count) hosts" } ?? "store not reachable"
      case .removed: "removed: run keelson reset"
      case .missing: "not registered: run keelson up"
      }
    let holding = virtualIP.map { ", holds the API virtual IP \($0)" } ?? ""
    let name = HostMembership.hostAgentName
    return try ObservedProcess(
      name, .hostAgent, running[name],
      state: "\(host.name) at \(host.address), \(summary)\(holding)")
  }

  private func observe(node index: Int, _ running: ClusterProcesses) throws -> ObservedProcess {
    let name = plan.nodes[index]
    let node = stored.nodes[name]
    let address = plan.activeNetwork(in: directory)?.networkNamespace(of: name)?.address
    let usesContainers = plan.nodeSettings.runtime == .containers && Machine.userID == 0
    let details = [
      node?.text ?? "store not reachable", address.map { "at \($0)" },
      usesContainers ? "containers in \(plan.podRanges(ofNode: index).commaList)" : "processes",
      node?.port.map { "logs on port \($0)" },
    ]
    var result = try ObservedProcess(name, .nodeAgent, running[name])
    result.state = details.compactMap(\.self).joined(separator: ", ")
    result.podSupervisors = try running.podSupervisors(of: name).map(HostProcess.init)
    if node == nil, stored.records != nil {
      result.readiness = .notReady("its keys in the store could not be read")
    }
    return result
  }

  /// The table of processes, followed by the store's active alarms.
  var text: String {
    table + StoreHealth(members: members.map(\.health), startCommand: plan.startCommand).alarmsText
  }

  var table: String {
    func rows(of kinds: HostHealth.Component.Kind...) -> [[String]] {
      processes.filter { kinds.contains($0.kind) }.flatMap(\.rows)
    }
    var table = [["PROCESS", "PID", "MEMORY", "STATE"]]
    table.append(
      ObservedProcess.row("supervise", supervisor, isSupervisorHung ? "not responding" : nil))
    table += rows(of: .hostAgent)
    table += rows(of: .member, .apiServer, .controllerManager, .scheduler, .nodeAgent, .addOn)
    table += sidecars.rows + SidecarStatus.replicaRows(stored) + rows(of: .proxy, .dns)
    let footer = plan.activeNetwork(in: directory).map {
      "\n  Network: \($0.summary), overlay \(plan.network.overlay.rawValue)\n"
    }
    return TextTable.indented.text(table) + (footer ?? "")
  }
}

extension ClusterProcesses {
  fileprivate subscript(name: String) -> HostProcess? {
    get throws { try process(name).map(HostProcess.init) }
  }
}
