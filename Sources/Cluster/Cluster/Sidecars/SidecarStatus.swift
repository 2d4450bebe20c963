import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import NodeAgent
import StoreClient

/// The rows of `keelson status` for sidecars: components that the user starts separately, beside a
/// store.
struct SidecarStatus {
  private(set) var rows: [[String]] = []
  private(set) var failed: [HealthSnapshot.Sidecar] = []

  private static let reconcilers: Bytes = "/reconcilers/"
  /// The maximum number of range requests for listing the leader elections. Skipping the `keys/`
  /// entries of a reconciler takes one request.
  private static let requestsMax = 200

  /// The time after its start within which an agent must send its first heartbeat.
  private static let heartbeatSecondsMax: Int64 = 15

  /// Observes the sidecars that were started on this host, and the candidates of all elections.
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

    defer { rows += stored.electionRows ?? [] }
    for role in ClusterComponent.Role.allCases {
      let name = role.rawValue
      let isCandidate = stored.electionRows?.contains { $0[0].hasPrefix(bytes: name + "-") }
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

  /// Returns the candidates of all elections, on any host.
  static func electionRows(_ client: StoreClient) async throws(StoreError) -> [[String]] {
    let summaries = try await LeaderElections.read(client).summaries
    var rows = summaries.map { [quotedIfUnprintable($0), "-", "-", $1] }
    var elections: [Bytes: [KeyValue]] = [:]
    var request = RangeRequest(prefix: reconcilers)
    (request.limit, request.keysOnly) = (100, true)
    for _ in 0..<requestsMax {
      let page = try await client.range(request)
      for owner in Set(page.kvs.compactMap { ownerPrefix(of: $0.key, under: "election") }) {
        let prefix = Bytes(joining: [owner, "election/"])
        elections[owner] = try await client.range(RangeRequest(prefix: prefix)).kvs
      }
      guard page.more, let last = page.kvs.last?.key else { break }
      let markers = ownerPrefix(of: last, under: "keys").map { Bytes(joining: [$0, "keys/"]) }
      request.key = markers.map(KeyRanges.end(ofPrefix:)) ?? Bytes(last.array + [0])
    }
    for (owner, candidates) in elections.sorted(by: { $0.key < $1.key }) {
      let parts = owner.text.split(byte: "/").dropFirst()
      let actual = (parts.first ?? "").replacing(bytes: "%2F", with: "/")
      let name = "reconcile " + actual + parts.dropFirst(2).map { $0 + "/" }.joined()
      for (rank, key) in candidates.sorted(by: { $0.createRevision < $1.createRevision })
        .enumerated()
      {
        let state = "\(rank == 0 ? "leader" : "standby"), \(quotedIfUnprintable(key.value.text))"
        rows.append([quotedIfUnprintable(name), "-", "-", state])
      }
    }
    return rows
  }

  /// Returns the key prefix of the reconciler, or of the reconciler's host, that owns `key`.
  /// Returns nil unless `key` is in the subdirectory `name` of that prefix.
  private static func ownerPrefix(of key: Bytes, under name: Bytes) -> Bytes? {
    let parts = key.array.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      .map { Bytes(Array($0)) }
    let depth = parts.count > 3 && parts[3] == "hosts" ? 5 : 3
    guard parts.count > depth + 1, parts[depth] == name else { return nil }
    return key.prefix(parts[..<depth].reduce(0) { $0 + $1.count + 1 })
  }

  /// Quotes unprintable text, because any writer of an election key controls its contents.
  private static func quotedIfUnprintable(_ text: String) -> String {
    text.unicodeScalars.allSatisfy(GoStringFormatting.isPrintable)
      ? text : GoStringFormatting.quoted(text)
  }
}
