import AddOnBundles
import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import HTTP
import JSON
import Linux
import NodeAgentCore
import Objects
import ReconcilerKit
import StoreClient

/// Collects a `HealthSnapshot`. It queries all hosts and members directly and concurrently, so it
/// finishes within a few seconds even if they are down or the store has no quorum.
struct ClusterObserver: Sendable {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  private var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }

  /// The hosts, nodes, backups and add-ons, as read from the store.
  private struct StoredClusterState: Sendable {
    var hosts: [Host]?
    var nodes: [String: NodeHealth] = [:]
    var backups: [HostBackupStatus]?
    var objects: ClusterView?
    var addOns: [AddOnRecord] = []
  }

  func health() async throws -> ClusterHealth {
    try await readStatusAndHealth(localOnly: false).health
  }

  /// Reads the cluster's state. If most members respond but there is no quorum, it reads the state
  /// again, because they may be electing a leader.
  func readStatusAndHealth(localOnly: Bool) async throws -> (
    status: ClusterStatus, health: ClusterHealth
  ) {
    let first = try await readStatusAndHealthOnce(localOnly: localOnly)
    return first.health.store.mayBeElecting
      ? try await readStatusAndHealthOnce(localOnly: localOnly) : first
  }

  private func readStatusAndHealthOnce(localOnly: Bool) async throws -> (
    status: ClusterStatus, health: ClusterHealth
  ) {
    // Reading the local copy of the host list needs no quorum.
    let known = localOnly ? [] : try plan.otherHosts(in: directory)
    async let first = queryHosts(known)
    async let reading = localOnly ? StoredClusterState() : readStore()
    async let apiAddress = localOnly ? nil : probeAPIAddress()
    let (status, report) = try await HostHealth.readStatusAndHealth(
      plan, directory: directory, loop: loop)
    let stored = try await reading
    let hosts = stored.hosts ?? known
    let added = hosts.filter { host in !known.contains { Self.isSameHost($0, host) } }
    let results = try await queryHosts(added) + first

    let local = ObservedHost(
      name: plan.hostName, address: "\(plan.membership?.host.address ?? .loopback)",
      roles: plan.roles, response: .report(report))
    var snapshot = HealthSnapshot(hosts: [local])
    var probes = status.members.map(\.probe)
    for host in hosts {
      guard let result = results.first(where: { Self.isSameHost($0.host, host) }) else { continue }
      var observed = result.observed
      observed.isJoining = host.roles.isServer && !host.isServing && stored.hosts != nil
      observed.nodes = stored.nodes[host.name].map { [$0] } ?? []
      snapshot.hosts.append(observed)
      if var member = result.member {
        if member.health.failure != nil { member.health.isVoter = host.isServing }
        probes.append(member)
      }
    }
    snapshot.members = localOnly ? probes.map(\.health) : try await memberHealth(probes)
    snapshot.omitsOtherHosts = localOnly && plan.membership != nil
    (snapshot.backups, snapshot.apiAddress) = (stored.backups, await apiAddress)
    (snapshot.objects, snapshot.addOns) = (stored.objects, stored.addOns)
    snapshot.usesCNIPlugins = plan.nodeSettings.usesCNIPlugins
    snapshot.startCommand = plan.startCommand
    snapshot.failedSidecars = status.failedSidecars
    return (status, ClusterHealth(snapshot))
  }

  private static func isSameHost(_ one: Host, _ other: Host) -> Bool {
    (one.name, one.address, one.roles) == (other.name, other.address, other.roles)
  }

  private func queryHosts(_ hosts: [Host]) async throws -> [(
    host: Host, observed: ObservedHost, member: MemberProbe?
  )] {
    try await hosts.concurrentMap { host in
      async let observed = HealthEndpoint(directory: directory, loop: loop).fetchHealth(
        host, plan: plan)
      guard host.roles.contains(.store) else { return (host, await observed, nil) }
      let member = ClusterPlan.Member(of: host, hasNodePort: !plan.hasSingleCA)
      let url =
        plan.roles.isServer ? member.clientURL(at: host.address) : member.nodeURL(at: host.address)
      let probe = await MemberProbe(member, host: host.name, url: url, access)
      return (host, await observed, probe)
    }
  }

  /// Compares the members with the Raft membership, which alone determines the quorum.
  private func memberHealth(_ probes: [MemberProbe]) async throws -> [MemberHealth] {
    let source = probes.first { $0.health.servesReads } ?? probes.first { $0.memberList != nil }
    guard let list = source?.memberList else { return probes.map(\.health) }
    func isSameMember(_ entry: Member, _ member: MemberHealth) -> Bool {
      entry.name == member.name || String(entry.id, radix: 16) == member.id
    }
    let planned = probes.map { probe in
      var member = probe.health
      member.isVoter = list.contains { isSameMember($0, member) && !$0.isLearner }
      return member
    }
    // These voters were added with `keelson store member add`.
    let others = list.filter { entry in
      !entry.isLearner && !planned.contains { isSameMember(entry, $0) }
    }
    return try await planned
      + others.concurrentMap { entry in
        let name = entry.name.isEmpty ? String(entry.id, radix: 16) : entry.name
        var member = MemberHealth(name: name, host: "", url: entry.clientURLs.first ?? "")
        guard member.url.isEmpty else { return await MemberProbe(member, access).health }
        member.failure = "it was added, but has never started"
        return member
      }
  }

  private func readStore() async throws -> StoredClusterState {
    guard let (client, records) = try await access.firstServingMember() else {
      return StoredClusterState()
    }
    return try await HostStore(client).runAndClose {
      var stored = StoredClusterState()
      let prefix = Bytes(HostBackupStatus.keyPrefix)
      stored.backups = try? await client.range(RangeRequest(prefix: prefix)).kvs.compactMap {
        HostBackupStatus(try? JSONValue(parsing: $0.value))
      }
      if plan.isStoreOnly {
        stored.backups =
          ScheduledBackup(plan: plan, directory: directory, loop: loop).localStatus.map { [$0] }
          ?? []
      }
      if plan.roles.contains(.controlPlane) {
        stored.addOns = (try? await HostStore(client).addOnRecords()) ?? []
        stored.objects = try? await DirectObjectClient(client: client).readView(
          of: stored.addOns.flatMap(\.deployments).map(\.key),
          below: [Kind.persistentVolume, .node].map {
            DirectObjectClient.keyPrefix(of: $0, in: nil)
          })
      }
      guard plan.membership != nil else { return stored }
      let hosts = try records.allHosts(with: HostMembershipHistory(in: directory)).hosts.filter {
        $0.name != plan.hostName
      }
      stored.hosts = hosts
      // A worker node may read only its own keys.
      let names = hosts.filter { plan.roles.isServer && $0.roles.contains(.node) }.map(\.name)
      let nodes = try await names.concurrentMap { try? await Self.readNode($0, client) }
      for case let node? in nodes { stored.nodes[node.name] = node }
      return stored
    }
  }

  private static func readNode(_ name: String, _ client: StoreClient) async throws -> NodeHealth {
    let keys = NodeStoreKeys(node: name)
    let entries = [try await client.get(keys.heartbeat), try await client.get(keys.actualNode)]
    return NodeHealth(name, entries: entries.compactMap(\.self))
  }

  /// Checks that the API virtual IP responds. Any HTTP status counts, because each host checks the
  /// readiness of its own API server.
  private func probeAPIAddress() async -> HealthSnapshot.APIAddress? {
    guard let address = plan.membership?.apiAddress, plan.roles != .store else { return nil }
    let status = await APIAddressProbe(plan: plan, directory: directory, loop: loop)
      .status(of: "/livez", at: address, timeout: ClusterStatus.timeout + .seconds(1))
    return HealthSnapshot.APIAddress(address: "\(address)", responds: status != nil)
  }
}
