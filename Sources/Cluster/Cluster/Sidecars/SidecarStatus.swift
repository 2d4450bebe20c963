import Base
import ClusterCore
import CommandKit
import EventLoop
import KeelsonReconcilerCore
import Linux
import NodeAgent

/// The rows of `keelson status` for sidecars: components that the user starts separately, beside a
/// store.
struct SidecarStatus {
  private(set) var rows: [[String]] = []
  private(set) var failed: [HealthSnapshot.Sidecar] = []
  /// The name and process ID of each sidecar that runs on this host.
  private(set) var processIDs: [(name: String, pid: Int32)] = []

  /// The time after its start within which an agent must send its first heartbeat.
  private static let heartbeatSecondsMax: Int64 = 15

  /// Observes the sidecars that were started on this host.
  mutating func read(
    _ stored: StoredState, _ access: StoreClientFactory, _ processes: ClusterProcesses
  ) async throws {
    let (store, directory, loop) = (access.plan, access.directory, access.loop)
    // `isHung` returns nil if the read that it depends on has failed.
    func add(
      _ name: String, _ command: String, _ finding: HealthFinding.ID,
      isHung: (HostProcess) async throws -> Bool?
    ) async throws {
      guard Files.exists(directory.pidFile(of: name)) else { return }
      let process = try processes.process(name).map(HostProcess.init)
      var sidecar = HealthSnapshot.Sidecar(name, command: command, finding: finding)
      if let process {
        processIDs.append((name, process.pid))
        sidecar.state = try await isHung(process).map { $0 ? .notResponding : .running } ?? .unknown
      }
      let label = finding == .nodeAgentDown ? "agent \(name)" : name
      rows.append(ObservedProcess.row(label, process, sidecar.state.rawValue))
      if sidecar.state != .running { failed.append(sidecar) }
    }
    func isHeartbeatOverdue(_ process: HostProcess) -> Bool {
      // Without the store, the state is unknown at any age.
      stored.records == nil || process.ageSeconds > Self.heartbeatSecondsMax
    }

    for role in ClusterComponent.Role.allCases {
      let name = role.rawValue
      let candidates = stored.sidecarElections?.summaries.compactMap {
        $0.identity.removingPrefix(name + "-")
      }
      processIDs += (candidates ?? []).compactMap { Int32($0) }.map { (name, $0) }
      let isCandidate = candidates.map { !$0.isEmpty }
      if isCandidate == true { continue }
      try await add(name, name, role == .scheduler ? .schedulerDown : .controllerManagerDown) {
        isHeartbeatOverdue($0) ? isCandidate.map { !$0 } : false
      }
    }
    guard let plan = try SidecarPlan(store: store, directory: directory).readPlan() else { return }
    // A refused connection is no fault, because a sidecar may be starting, or its user may have
    // chosen another port.
    let faults = [ReadinessProbe.timedOut, ReadinessProbe.bridgeMissing]
    for server in plan.apiServers where store.isStoreOnly {
      try await add(server.name, "apiserver", .apiServerDown) { _ in
        let probe = try ReadinessProbe(plan: plan, directory: directory, loop: loop)
        return faults.contains(await probe.readiness(of: server))
      }
    }
    for node in plan.nodes {
      try await add(node, "agent --node \(node)", .nodeAgentDown) {
        isHeartbeatOverdue($0) ? stored.nodes[node].map { !$0.health.hasHeartbeat } : false
      }
    }
    guard let network = plan.activeNetwork(in: directory) else { return }
    for daemon in network.daemons {
      let isProxy = network.networkNamespaces.contains { $0.proxy.name == daemon.name }
      try await add(daemon.name, isProxy ? "proxy" : "dns", isProxy ? .proxyDown : .dnsDown) { _ in
        let probe = ReadinessProbe(loop: loop)
        return faults.contains(try await probe.readiness(of: daemon, in: network, processes))
      }
    }
  }

  /// Returns the replicas of the built-in sidecars and of the custom reconcilers, on any host.
  static func replicaRows(_ stored: StoredState) -> [[String]] {
    let custom = (stored.reconcilers ?? []).flatMap { state in
      let replicas = state.replicas.enumerated().map { "\($0 == 0 ? "leader" : "standby"), \($1)" }
      return (replicas.isEmpty ? [state.phase.rawValue] : replicas).map {
        (identity: "reconcile " + state.actual, state: $0)
      }
    }
    return ((stored.sidecarElections?.summaries ?? []) + custom).map {
      [quotedIfUnprintable($0.identity), "-", "-", quotedIfUnprintable($0.state)]
    }
  }

  /// Quotes unprintable text, because any writer of an election key controls its contents.
  private static func quotedIfUnprintable(_ text: String) -> String {
    text.unicodeScalars.allSatisfy(GoStringFormatting.isPrintable)
      ? text : GoStringFormatting.quoted(text)
  }
}
