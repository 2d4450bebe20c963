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
  let store: ClusterPlan
  let directory: ClusterDirectory

  private static let reconcilers: Bytes = "/reconcilers/"
  /// The maximum number of range requests for listing the leader elections. Skipping the `keys/`
  /// entries of a reconciler takes one request.
  private static let requestsMax = 200

  /// A sidecar that was started on this host.
  typealias Entry = (sidecar: HealthSnapshot.Sidecar, process: ProcessStatus?)

  /// The time after its start within which an agent must send its first heartbeat.
  private static let heartbeatSecondsMax: Int64 = 15

  /// Returns the sidecars that were started on this host, except those that take part in a leader
  /// election.
  func localSidecars(_ stored: StoredHostState, loop: EventLoop) async throws -> [Entry] {
    guard store.allowsSidecars else { return [] }
    let processes = try ClusterProcesses(directory: directory)
    var entries: [Entry] = []
    // `isHung` returns nil if the read that it depends on has failed.
    func addSidecarEntry(
      _ name: String, _ command: String, _ finding: HealthFinding.ID,
      isHung: (ProcessStatus) async throws -> Bool?
    ) async throws {
      guard Files.exists(directory.pidFile(of: name)) else { return }
      let process = try processes.process(name)
      var sidecar = HealthSnapshot.Sidecar(name, command: command, finding: finding)
      if let process {
        sidecar.state = try await isHung(process).map { $0 ? .notResponding : .running } ?? .unknown
      }
      entries.append((sidecar, process))
    }
    func isHeartbeatOverdue(_ process: ProcessStatus) -> Bool {
      // Without the store, the state is unknown at any age.
      stored.records == nil || HostProcess(process).ageSeconds > Self.heartbeatSecondsMax
    }

    for role in ClusterComponent.Role.allCases {
      let name = role.rawValue
      let isCandidate = stored.sidecars?.contains { $0.first?.hasPrefix(bytes: name + "-") == true }
      if isCandidate == true { continue }
      let finding: HealthFinding.ID = role == .scheduler ? .schedulerDown : .controllerManagerDown
      try await addSidecarEntry(name, name, finding) {
        isHeartbeatOverdue($0) ? isCandidate.map { !$0 } : false
      }
    }
    guard let plan = try SidecarPlan(store: store, directory: directory).readPlan() else {
      return entries
    }
    for server in plan.apiServers where store.isStoreOnly {
      try await addSidecarEntry(server.name, "apiserver", .apiServerDown) { _ in
        try await ReadinessProbe(plan: plan, directory: directory, loop: loop)
          .readinessRequestTimesOut(
            at: server.url)
      }
    }
    for node in plan.nodes {
      try await addSidecarEntry(node, "agent --node \(node)", .nodeAgentDown) { process in
        guard isHeartbeatOverdue(process) else { return false }
        return stored.nodes[node].map { !NodeHealth(node, entries: $0).hasHeartbeat }
      }
    }
    guard let network = plan.activeNetwork(in: directory) else { return entries }
    for site in network.networkNamespaces {
      for (daemon, command, finding) in [
        (site.proxy, "proxy", HealthFinding.ID.proxyDown), (site.nameServer, "dns", .dnsDown),
      ] {
        try await addSidecarEntry(daemon.name, command, finding) { _ in
          // Without the bridge, the request would go to the default gateway.
          if let bridge = network.bridge, try bridge.lookUpOwner() != .thisCluster { return true }
          return await ReadinessProbe(loop: loop).readinessRequestTimesOut(
            at: "http://\(daemon.health)")
        }
      }
    }
    return entries
  }

  /// Returns the candidates of all elections, on any host.
  static func electionRows(_ client: StoreClient) async throws(StoreError) -> [[String]] {
    var rows = try await LeaderElections.read(client).summaries.map {
      [quotedIfUnprintable($0), "-", "-", $1]
    }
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
