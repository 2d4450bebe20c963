import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import NetworkModel
import NodeAgent
import NodeAgentCore
import StoreClient

/// The state of the cluster's processes on this host.
struct ClusterStatus {
  let startCommand: String
  var supervisor: ProcessStatus?
  var isSupervisorHung = false
  var members: [Member] = []
  var nodes: [Node] = []
  var components: [Component] = []
  var apiServers: [APIServer] = []
  /// Nil for a cluster without a network.
  var network: NetworkStatus?
  /// Nil for a single-host cluster.
  var hostAgent: HostAgentStatus?
  var addOns: [(name: String, process: ProcessStatus?)] = []
  /// The rows of the processes that the user has started beside `keelson store up`.
  var sidecars: [[String]] = []
  var failedSidecars: [HealthSnapshot.Sidecar] = []
  /// Whether a linearizable read succeeded at any member.
  var reachesStore = false

  struct APIServer {
    let plan: ClusterAPIServer
    let process: ProcessStatus?
    let state: ProcessReadiness
    var unreadableKeys = 0
    var isHistoryFailing = false
  }

  struct Member {
    let plan: ClusterPlan.Member
    let process: ProcessStatus?
    let probe: MemberProbe
  }

  struct Node {
    let name: String
    let process: ProcessStatus?
    /// Nil if the store could not be read.
    let health: NodeHealth?
    /// Nil in a cluster without a network.
    let address: IPAddress?
    /// The node's pod ranges. Nil if its pods run as host processes by default.
    let podRange: String?
    /// The port on which the node agent serves logs, or nil if it reports none.
    let port: Int64?
    let pods: [Pod]
    let supervisors: [ProcessStatus]
  }

  struct Component {
    let plan: ClusterComponent
    let process: ProcessStatus?
    let liveness: ProcessReadiness
    /// The reconcilers for which this replica is the leader, or nil if the store could not be read.
    let ledReconcilers: [String]?
    let isCandidate: Bool
  }

  struct Pod {
    let uid: String
    let name: String
    let isDesired: Bool
    /// The phase that the node reports, or empty if it reports none.
    let phase: String
    let restarts: Int64
  }

  /// The timeout of each request. It is longer on an overloaded host, so that slow processes are
  /// not reported as failed.
  static var timeout: Duration { .seconds(2 * HostLoad.slowdown) }

  /// Queries all processes concurrently, so that several hung ones cost only one timeout.
  static func read(
    _ plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop
  ) async throws -> ClusterStatus {
    let processes = try ClusterProcesses(directory: directory)
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    let probe = ReadinessProbe(loop: loop)
    let network = plan.activeNetwork(in: directory)
    async let members = plan.members.concurrentMap { member in
      let probe = await MemberProbe(member, host: plan.hostName, url: member.clientURL, access)
      return Member(plan: member, process: try processes.process(member.name), probe: probe)
    }
    async let servers = plan.apiServers.concurrentMap {
      try await readAPIServer($0, access, processes)
    }
    async let liveness = plan.components.concurrentMap { await probe.liveness(of: $0) }
    let networkDaemons = network?.daemons ?? []
    async let daemons = networkDaemons.concurrentMap { daemon in
      guard let network = plan.activeNetwork(in: directory) else { return ProcessReadiness.ready }
      return try await probe.readiness(of: daemon, in: network, processes)
    }
    let stored = try await StoredHostState.read(access)

    var result = ClusterStatus(
      startCommand: plan.startCommand, supervisor: try processes.supervisor())
    result.isSupervisorHung =
      result.supervisor.map(SupervisorHeartbeat(directory: directory).isHung) == true
    (result.members, result.apiServers) = try await (members, servers)
    result.reachesStore = stored.records != nil
    var reports: [String: ProxyReport] = [:]
    for (index, node) in plan.nodes.enumerated() {
      let (entries, keys) = (stored.nodes[node], NodeStoreKeys(node: node))
      let report = parseJSON(entries?.first { $0.key == ProxyReport.storeKey(node) })
      reports[node] = report.object.map(ProxyReport.init)
      let usesContainers = plan.nodeSettings.runtime == .containers && Machine.userID == 0
      result.nodes.append(
        Node(
          name: node, process: try processes.process(node),
          health: entries.map { NodeHealth(node, entries: $0) },
          address: network?.networkNamespace(of: node)?.address,
          podRange: usesContainers ? plan.podRanges(ofNode: index).commaList : nil,
          port: kubeletPort(entries ?? [], keys), pods: pods(entries ?? [], keys),
          supervisors: try processes.podSupervisors(of: node)))
    }
    for (component, liveness) in zip(plan.components, try await liveness) {
      let process = try processes.process(component.name)
      result.components.append(
        Component(
          plan: component, process: process, liveness: liveness,
          ledReconcilers: process.flatMap {
            stored.elections?.reconcilersLedBy(component, HostProcess($0))
          },
          isCandidate: process.flatMap { stored.elections?.isCandidate(component, HostProcess($0)) }
            ?? false))
    }
    result.hostAgent = try HostAgentStatus(plan, processes: processes, records: stored.records)
    let readiness = try await daemons
    result.network = try network.map {
      try NetworkStatus(
        $0, overlay: plan.network.overlay, readiness: readiness, reports: reports,
        processes: processes)
    }
    result.addOns = try plan.table(in: directory).rows.filter(\.isAddOn).map {
      ($0.name, try processes.process($0.name))
    }
    let sidecars = try await SidecarStatus(store: plan, directory: directory).localSidecars(
      stored, loop: loop)
    result.addSidecarRows(sidecars, elected: stored.sidecars ?? [])
    return result
  }

  private mutating func addSidecarRows(_ local: [SidecarStatus.Entry], elected: [[String]]) {
    for (sidecar, process) in local {
      let label = sidecar.finding == .nodeAgentDown ? "agent \(sidecar.name)" : sidecar.name
      sidecars.append(Self.tableRow(label, process, sidecar.state.rawValue))
      if sidecar.state != .running { failedSidecars.append(sidecar) }
    }
    sidecars += elected
  }

  private static func readAPIServer(
    _ server: ClusterAPIServer, _ access: StoreClientFactory, _ processes: ClusterProcesses
  ) async throws -> APIServer {
    let process = try processes.process(server.name)
    do {
      let probe = try ReadinessProbe(
        plan: access.plan, directory: access.directory, loop: access.loop
      ).persistent
      defer { probe.close() }
      var state = await probe.readiness(of: server)
      // An API server stays ready without the store, because it still serves from its cache.
      if state == .ready, await probe.readiness(of: server, check: "/etcd") != .ready {
        state = .notReady("store not reachable")
      }
      var status = APIServer(plan: server, process: process, state: state)
      if state == .ready {
        (status.unreadableKeys, status.isHistoryFailing) = try await probe.readFaultMetrics(
          of: server)
      }
      return status
    } catch {
      return APIServer(plan: server, process: process, state: .unreachable("\(error)"))
    }
  }

  var leader: Member? { members.first { $0.probe.health.isLeader } }

  // MARK: - Nodes

  private static func kubeletPort(_ entries: [KeyValue], _ keys: NodeStoreKeys) -> Int64? {
    let report = parseJSON(entries.first { $0.key == keys.actualNode })
    return report["status"]?["daemonEndpoints"]?["kubeletEndpoint"]?["Port"]?.int64
  }

  // MARK: - Pods

  static func pods(_ entries: [KeyValue], _ keys: NodeStoreKeys) -> [Pod] {
    func entriesByUID(below prefix: Bytes) -> [String: KeyValue] {
      entries.filter { $0.key.hasPrefix(prefix) }.reduce(into: [:]) {
        $0[$1.key.dropFirst(prefix.count).text] = $1
      }
    }
    let desiredPods = entriesByUID(below: keys.desiredPods)
    let actualPods = entriesByUID(below: keys.actualPods)
    return Set(desiredPods.keys).union(actualPods.keys).sorted().map { uid in
      let (desired, actual) = (parseJSON(desiredPods[uid]), parseJSON(actualPods[uid]))
      let restarts = actual["status"]?["containerStatuses"]?.array?
        .compactMap { $0["restartCount"]?.int64 }.reduce(0, +)
      let name = desired["metadata"]?["name"] ?? actual["metadata"]?["name"]
      return Pod(
        uid: uid, name: name?.string ?? "",
        isDesired: desiredPods[uid] != nil || actual["staticPod"] != nil,
        phase: actual["status"]?["phase"]?.string ?? "", restarts: restarts ?? 0)
    }
  }

  private static func parseJSON(_ entry: KeyValue?) -> JSONValue {
    guard let entry else { return .null }
    // Invalid JSON is shown as a pod without a name.
    return (try? JSONValue(parsing: entry.value)) ?? .null
  }

  // MARK: - Text

  /// The table of processes, followed by the store's active alarms.
  var text: String {
    table + StoreHealth(members: members.map(\.probe.health), startCommand: startCommand).alarmsText
  }

  var table: String {
    var rows = [["PROCESS", "PID", "MEMORY", "STATE"]]
    let running = isSupervisorHung ? "not responding" : "running"
    rows.append(Self.tableRow("supervise", supervisor, supervisor == nil ? "not running" : running))
    if let hostAgent { rows.append(hostAgent.row) }
    for member in members {
      let health = member.probe.health
      var role = !health.servesReads ? "no quorum" : health.isLeader ? "leader" : "follower"
      if health.isDiskStalled { role = "disk not responding" }
      let state =
        health.failure.map { "not serving: \($0); see logs/\(health.name).log" }
        ?? "\(health.isVoter ? role : "learner"), \(health.url), revision \(health.revision)"
      rows.append(Self.tableRow("member \(health.name)", member.process, state))
    }
    for server in apiServers {
      rows.append(
        Self.tableRow(server.plan.name, server.process, "\(server.state.text), \(server.plan.url)"))
    }
    for component in components {
      let state: String =
        switch component.ledReconcilers {
        case nil: component.process == nil ? "not running" : "store not reachable"
        case []? where !component.isCandidate: "not in leader election"
        case let names?: LeaderElections.leadershipText(leading: names)
        }
      rows.append(Self.tableRow(component.plan.name, component.process, state))
    }
    for node in nodes {
      let running = node.pods.count { $0.phase == "Running" }
      let desired = node.pods.count { $0.isDesired }
      let pods = "\(running) of \(desired) pods running"
      let state: String =
        switch node.health?.hasHeartbeat {
        case true?: "heartbeat, \(node.health?.notReady.map { "not ready: \($0), " } ?? "")\(pods)"
        case false?: "no heartbeat, \(pods)"
        case nil: "store not reachable"
        }
      let port = node.port.map { ", logs on port \($0)" } ?? ""
      let address = node.address.map { ", at \($0)" } ?? ""
      let runtime = node.podRange.map { ", containers in \($0)" } ?? ", processes"
      rows.append(
        Self.tableRow("agent \(node.name)", node.process, state + address + runtime + port))
      if !node.supervisors.isEmpty {
        let memory = node.supervisors.reduce(0) { $0 + $1.residentBytes }
        rows.append(["  pod supervisors", "\(node.supervisors.count)", formatMebibytes(memory), ""])
      }
    }
    rows += addOns.map { Self.tableRow($0, $1, $1 == nil ? "not running" : "running") }
    return TextTable.indented.text(rows + sidecars + (network?.rows ?? []))
      + (network?.footer ?? "")
  }

  static func tableRow(_ name: String, _ process: ProcessStatus?, _ state: String) -> [String] {
    guard let process else { return [name, "-", "-", state] }
    return [name, "\(process.pid)", formatMebibytes(process.residentBytes), state]
  }
}
