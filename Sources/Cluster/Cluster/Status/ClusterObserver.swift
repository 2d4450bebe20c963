import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import EventLoop
import HTTP
import Linux
import Transport

/// Collects a `HealthSnapshot`. It queries all hosts and members directly and concurrently, so it
/// finishes within a few seconds even if they are down or the store has no quorum.
struct ClusterObserver: Sendable {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  private var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }

  typealias Observation = (status: ClusterStatus, health: ClusterHealth)
  private typealias Response = (host: Host, observed: ObservedHost, member: MemberProbe?)

  func health() async throws -> ClusterHealth { try await observe(localOnly: false).health }

  /// Reads the cluster's state. If most members respond but there is no quorum, it reads the state
  /// again, because they may be electing a leader.
  func observe(localOnly: Bool) async throws -> Observation {
    let first = try await observeOnce(localOnly: localOnly)
    return first.health.store.mayBeElecting ? try await observeOnce(localOnly: localOnly) : first
  }

  /// Observes this host. It first waits briefly for a planned restart, which is not a fault.
  func observeHost(includesCluster: Bool) async throws -> ClusterStatus {
    let shell = HostShell(directory, loop: loop)
    defer { extendLifetime(shell) }
    // Take the lock only if its file exists, because the file cannot be created on a full disk.
    if plan.membership != nil, Files.exists(directory.replacementLock) {
      try await shell.run(.awaitReplacement(within: ClusterStatus.timeout))
    }
    return try await .read(plan, directory: directory, loop: loop, includesCluster: includesCluster)
  }

  private func observeOnce(localOnly: Bool) async throws -> Observation {
    // Reading the local copy of the host list needs no quorum.
    let known = localOnly ? [] : try plan.otherHosts(in: directory)
    async let first = known.concurrentMap { await query($0) }
    async let apiAddress = localOnly ? nil : checkAPIAddress()
    let status = try await observeHost(includesCluster: !localOnly)
    let local = ObservedHost(
      name: plan.hostName, address: "\(plan.membership?.host.address ?? .loopback)",
      roles: plan.roles, response: .report(try HostHealth(status)))
    let stored = status.stored
    let hosts = stored.otherHosts ?? known
    let added = hosts.filter { host in !known.contains { Self.isSameHost($0, host) } }
    let responses = try await added.concurrentMap { await query($0) } + first

    var snapshot = HealthSnapshot(hosts: [local])
    var probes = status.members
    for host in hosts {
      guard var response = responses.first(where: { Self.isSameHost($0.host, host) }) else {
        continue
      }
      response.observed.isJoining =
        host.roles.isServer && !host.isServing && stored.otherHosts != nil
      response.observed.nodes = stored.nodes[host.name].map { [$0.health] } ?? []
      snapshot.hosts.append(response.observed)
      guard var member = response.member else { continue }
      if member.health.failure != nil { member.health.isVoter = host.isServing }
      probes.append(member)
    }
    snapshot.members = localOnly ? probes.map(\.health) : try await memberHealth(probes)
    snapshot.omitsOtherHosts = localOnly && plan.membership != nil
    (snapshot.backups, snapshot.apiAddress) = (stored.backups, await apiAddress)
    (snapshot.objects, snapshot.addOns) = (stored.objects, stored.addOns)
    if let records = stored.records {
      snapshot.retiringHosts =
        records.hostList.hosts.filter { records.retirements[$0.uid] != nil }.map(\.name)
    }
    snapshot.usesCNIPlugins = plan.nodeSettings.usesCNIPlugins
    snapshot.startCommand = plan.startCommand
    (snapshot.failedSidecars, snapshot.reconcilers) = (status.sidecars.failed, stored.reconcilers)
    return (status, ClusterHealth(snapshot))
  }

  private static func isSameHost(_ one: Host, _ other: Host) -> Bool {
    (one.name, one.address, one.roles) == (other.name, other.address, other.roles)
  }

  private func query(_ host: Host) async -> Response {
    let endpoint = HealthEndpoint(directory: directory, loop: loop)
    async let observed = endpoint.fetchHealth(host, plan: plan)
    guard host.roles.contains(.store) else { return (host, await observed, nil) }
    let member = ClusterPlan.Member(of: host, hasNodePort: !plan.hasSingleCA)
    let url =
      plan.roles.isServer ? member.clientURL(at: host.address) : member.nodeURL(at: host.address)
    let probe = await MemberProbe(member.name, host: host.name, url: url, access)
    return (host, await observed, probe)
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
        if let url = entry.clientURLs.first, !url.isEmpty {
          return await MemberProbe(name, host: "", url: url, access).health
        }
        var member = MemberHealth(name: name, host: "", url: "")
        member.failure = "it was added, but has never started"
        return member
      }
  }

  // MARK: - The API virtual IP

  /// Any HTTP status counts as a response, because each host checks the readiness of its own API
  /// server.
  private func checkAPIAddress() async -> (address: String, responds: Bool)? {
    guard let address = plan.membership?.apiAddress, plan.roles != .store else { return nil }
    let timeout = ClusterStatus.timeout + .seconds(1)
    return ("\(address)", await status(of: "/livez", at: address, timeout: timeout) != nil)
  }

  /// Returns the status of a health request, or nil unless a server of this cluster responds.
  func status(of path: String, at address: IPv4Address, timeout: Duration) async -> StatusCode? {
    func status(as credentials: TLSCredentials?) async -> StatusCode? {
      var tls = TLSSettings.client(
        credentials, trustedFile: plan.caBundlePath(.api, in: directory), protocols: ["http/1.1"])
      tls.ignoresDates = true
      let url = "https://\(address):\(HostMembership.apiPort)\(path)"
      let client = try? HTTPClient(loop: loop, settings: ChannelSettings(tls: TLSContext(tls)))
      return try? await client?.send("GET", URL(url), timeout: timeout).status
    }
    // An expired client certificate would fail the handshake, so it is sent only if the server
    // rejects anonymous requests.
    let anonymous = await status(as: nil)
    guard anonymous?.rawValue == 401 else { return anonymous }
    return await status(as: directory.credentials("api/kubernetes-admin")) ?? anonymous
  }
}
