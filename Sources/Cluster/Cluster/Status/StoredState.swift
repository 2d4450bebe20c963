import AddOnBundles
import Base
import ClusterCore
import CommandKit
import EtcdAPI
import JSON
import KeelsonReconcilerCore
import Linux
import NodeAgentCore
import Objects
import ReconcilerKit
import StoreClient
import StoreCommands

/// What the health checks read from the store. A field is empty if it could not be read.
struct StoredState: Sendable {
  private(set) var records: ClusterRecords?
  private(set) var elections: LeaderElections?
  /// The candidates of the built-in sidecars, on any host. Nil unless only the store runs.
  private(set) var sidecarElections: LeaderElections?
  private(set) var nodes: [String: StoredNode] = [:]

  // These fields are read only for the health of the whole cluster.
  private(set) var otherHosts: [Host]?
  private(set) var backups: [HostBackupStatus]?
  private(set) var objects: ClusterView?
  private(set) var addOns: [AddOnRecord] = []
  /// Nil if the read has failed.
  private(set) var reconcilers: [ReconcilerState]? = []

  init(_ access: StoreClientFactory, includesCluster: Bool) async throws {
    guard let (store, records) = await access.firstServingMember() else { return }
    self.records = records
    try await store.runAndClose {
      if includesCluster { try await readCluster(store, access) }
      try await readHost(store.client, access.plan, access.directory)
    }
  }

  private mutating func readHost(
    _ client: StoreClient, _ plan: ClusterPlan, _ directory: ClusterDirectory
  ) async throws {
    let host = plan.membership?.host
    async let candidates =
      plan.components.isEmpty ? nil : try? LeaderElections.read(client, on: host)
    let sidecars = try SidecarPlan(store: plan, directory: directory).readPlan()
    try await readNodes(sidecars?.nodes ?? plan.nodes) {
      try await client.range(RangeRequest(prefix: $0.prefix)).kvs
    }
    elections = await candidates
    if plan.isStoreOnly { sidecarElections = try? await LeaderElections.read(client) }
  }

  private mutating func readCluster(_ store: HostStore, _ access: StoreClientFactory) async throws {
    let (plan, directory, client) = (access.plan, access.directory, store.client)
    if plan.isStoreOnly {
      let schedule = ScheduledBackup(plan: plan, directory: directory, loop: access.loop)
      backups = schedule.localStatus.map { [$0] } ?? []
    } else {
      let range = try? await client.range(RangeRequest(prefix: Bytes(HostBackupStatus.keyPrefix)))
      backups = range?.kvs.compactMap { HostBackupStatus(try? JSONValue(parsing: $0.value)) }
    }
    if plan.roles.isServer { reconcilers = try? await client.reconcilers() }
    if plan.roles.contains(.controlPlane) {
      addOns = (try? await store.addOnRecords()) ?? []
      objects = try? await store.objects.readView(
        of: addOns.flatMap(\.deployments).map(\.key),
        below: [Kind.persistentVolume, .node].map(\.collection.prefix))
    }
    guard plan.membership != nil else { return }
    let hosts = try records?.allHosts(with: HostMembershipHistory(in: directory)).hosts
    otherHosts = hosts?.filter { $0.name != plan.hostName }
    // A worker node may read only its own keys.
    guard plan.roles.isServer, let otherHosts else { return }
    try await readNodes(otherHosts.filter { $0.roles.contains(.node) }.map(\.name)) {
      try await [client.get($0.heartbeat), client.get($0.actualNode)].compactMap(\.self)
    }
  }

  private mutating func readNodes(
    _ names: [String], _ read: @escaping @Sendable (NodeStoreKeys) async throws -> [KeyValue]
  ) async throws {
    let results = try await names.concurrentMap { try? await read(NodeStoreKeys(node: $0)) }
    for case (let name, let entries?) in zip(names, results) {
      nodes[name] = StoredNode(name, entries: entries, isRoot: Machine.userID == 0)
    }
  }
}

extension StoreClientFactory {
  /// Returns a client of a member that serves reads, without waiting for a failed member to time
  /// out. The caller must close it.
  fileprivate func firstServingMember() async -> (HostStore, ClusterRecords)? {
    let urls = StoreConnection(plan, in: directory).endpoints
    // Unusable certificates are reported by the certificate check.
    let clients = urls.compactMap { try? client([$0], timeout: ClusterStatus.timeout) }
    // The first member is the local one, if there is one. If it responds promptly, the others are
    // spared a TLS handshake.
    if clients.count > 1,
      let records = try? await withStore(
        [urls[0]], timeout: .milliseconds(200), { try await $0.records() })
    {
      return (HostStore(clients[0]), records)
    }
    let first = await withTaskGroup(of: (client: StoreClient, records: ClusterRecords)?.self) {
      group in
      for client in clients { group.addTask { try? await (client, HostStore(client).records()) } }
      defer { group.cancelAll() }
      for await case let result? in group { return Optional(result) }
      return nil
    }
    for client in clients where client !== first?.client { await client.close() }
    return first.map { (HostStore($0.client), $0.records) }
  }
}

extension LeaderElections {
  static func read(_ client: StoreClient, on host: Host? = nil) async throws(StoreError) -> Self {
    LeaderElections(try await client.range(request).kvs, on: host)
  }
}
