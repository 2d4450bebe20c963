import Base
import ClusterCore

/// The hosts, stores, network and clocks of a lifecycle simulation.
///
/// Every decision comes from the plans of `ClusterCore`. The model performs their steps, as the
/// target `Cluster` does on a real host. It is a value, so a run can be copied after any effect.
struct ModelCluster {
  var hosts: [ModelHost] = [] { didSet { changes += 1 } }
  /// All stores that were ever created, by `keelson init` and by each restore.
  var stores: [ModelClusterStore] = [] { didSet { changes += 1 } }
  var backup: ModelBackup?
  var now = WallTime(milliseconds: 1_800_000_000_000)
  var certificateSettings = CertificateValidity()
  /// The settings `--pki simple` and `--api-address`.
  var hasSingleCA = false
  var hasAPIAddress = false
  var bug: LifecycleBug?
  /// The first safety invariant that an effect has violated.
  var violation: String?
  /// Whether a new CA started signing before all hosts trusted it, because the rotation deadline
  /// had passed.
  var hasPassedRotationDeadline = false
  /// The host whose agent the last effect has restarted.
  var restartedAgent: Int?
  private(set) var changes = 0
  private var lastID = 0

  static let podRange = IPv4Range(IPv4Address(bits: 0x0AF4_0000), prefixLength: 16)

  /// A failure that may end by itself, such as a timeout.
  struct UnavailableError: Error {
    let operation: String
  }

  mutating func nextID() -> Int {
    lastID += 1
    return lastID
  }

  mutating func checkInvariant(_ rule: Bool, _ message: String) {
    if !rule, violation == nil { violation = message }
  }

  mutating func restartAgent(on host: Int) {
    hosts[host].processes?.agent = ModelHost.Agent()
    restartedAgent = host
  }

  func time(on host: Int) -> WallTime {
    WallTime(milliseconds: now.milliseconds + hosts[host].clockOffsetMilliseconds)
  }

  func localHostRecord(of host: Int) throws -> HostRecord {
    guard let plan = hosts[host].files.plan else {
      throw UnavailableError(operation: "read the plan")
    }
    return plan
  }

  /// Returns a copy of the host's history, updated with the host records of a store.
  func updatedHostHistory(of host: Int, adding store: Int) -> HostMembershipHistory {
    var history = hosts[host].files.history
    history.record(stores[store].records)
    return history
  }

  // MARK: - Connections

  func host(at address: IPv4Address) -> Int? {
    hosts.lastIndex { $0.address == address && $0.isPowered }
  }

  func canReach(_ client: Int, _ server: Int) -> Bool {
    guard let processes = hosts[server].processes else { return false }
    if client == server { return true }
    return !hosts[client].isFirewalled && !hosts[server].isFirewalled && !processes.isLoopbackOnly
      && hosts[client].side == hosts[server].side
  }

  func acceptsCertificate(_ host: Int, _ peer: Int, checksDates: Bool = true) -> Bool {
    guard let certificate = hosts[peer].files.certificate else { return false }
    let now = checksDates ? time(on: host) : nil
    return hosts[host].files.caBundle?.verifies(certificate, at: now) == true
  }

  /// Returns true if the hosts can reach each other, mutual TLS succeeds, and the client is not on
  /// the server's deny list.
  func canConnectWithTLS(_ client: Int, _ server: Int) -> Bool {
    canReach(client, server) && acceptsCertificate(client, server)
      && acceptsCertificate(server, client)
      && !hosts[server].files.history.removed.contains(hosts[client].files.certificate?.uid ?? "")
  }

  /// Returns the control plane hosts that accept a request of `client`. Their bootstrap port
  /// ignores the dates of client certificates and the deny list.
  func bootstrapServers(of client: Int, at addresses: [IPv4Address]? = nil) -> [Int] {
    (addresses ?? hosts[client].otherHosts(with: .controlPlane).map(\.address)).compactMap(
      host(at:)
    ).filter {
      hosts[$0].runsAgent && hosts[$0].roles.contains(.controlPlane) && canReach(client, $0)
        && acceptsCertificate(client, $0) && acceptsCertificate($0, client, checksDates: false)
    }
  }

  // MARK: - The store

  /// Returns the hosts whose members are running, belong to the same store as the member on `host`,
  /// and accept its connections.
  func reachableVoters(of host: Int) -> [Int] {
    guard let store = hosts[host].files.member?.store else { return [] }
    return hosts.indices.filter { peer in
      guard hosts[peer].processes != nil, let data = hosts[peer].files.member, data.store == store
      else { return false }
      return stores[store].members.contains { $0.id == data.id } && canConnectWithTLS(host, peer)
    }
  }

  /// Returns the store of the host's member, if that member has a quorum.
  func servingStore(on host: Int) -> Int? {
    guard let store = hosts[host].files.member?.store else { return nil }
    let voters = reachableVoters(of: host)
    return voters.contains(host) && voters.count > stores[store].voters.count / 2 ? store : nil
  }

  /// Returns a host whose member serves the requests of `client`.
  func endpointHost(for client: Int, includesOwn: Bool = true) throws -> Int {
    if includesOwn, servingStore(on: client) != nil { return client }
    for record in hosts[client].otherHosts(with: .store) {
      if let server = host(at: record.address), canConnectWithTLS(client, server),
        servingStore(on: server) != nil
      {
        return server
      }
    }
    throw UnavailableError(operation: "connect to the store")
  }

  func storeIndex(for client: Int, includesOwn: Bool = true) throws -> Int {
    let server = try endpointHost(for: client, includesOwn: includesOwn)
    return hosts[server].files.member?.store ?? 0
  }

  /// Removes a store member, or throws if the remaining reachable members would lack a quorum.
  mutating func removeMember(_ id: UInt64, through server: Int) throws {
    guard let store = servingStore(on: server) else { return }
    let remaining = reachableVoters(of: server).count { hosts[$0].files.member?.id != id }
    guard remaining > stores[store].voters.count(where: { $0.id != id }) / 2 else {
      throw UnavailableError(operation: "remove a member")
    }
    stores[store].members.removeAll { $0.id == id }
  }

  /// Simulates the start of a member without data: it creates a store, or joins one that lists it.
  mutating func startMember(on host: Int) {
    guard hosts[host].processes != nil, hosts[host].files.member == nil,
      let plan = hosts[host].files.plan, plan.roles.contains(.store)
    else { return }
    guard !hosts[host].otherHosts(with: .store).isEmpty else {
      checkInvariant(stores.isEmpty, "\(plan.name) created an empty store")
      hosts[host].files.member = addStore(ModelClusterStore(), on: plan)
      return
    }
    guard let store = try? storeIndex(for: host, includesOwn: false),
      let entry = stores[store].memberPlan(for: plan).entry, entry.name.isEmpty,
      let index = stores[store].members.firstIndex(of: entry)
    else { return }
    stores[store].members[index].name = hosts[host].memberName
    hosts[host].files.member = ModelHost.MemberData(store: store, id: entry.id)
  }

  /// Adds a store whose only member is on `host`.
  mutating func addStore(_ store: ModelClusterStore, on host: HostRecord) -> ModelHost.MemberData {
    var store = store
    let (id, own) = (UInt64(nextID()), store.memberPlan(for: host))
    store.members = [
      StoreMemberJoinPlan.MemberEntry(id: id, name: own.name, peerURLs: [own.peerURL])
    ]
    stores.append(store)
    return ModelHost.MemberData(store: stores.count - 1, id: id)
  }
}
