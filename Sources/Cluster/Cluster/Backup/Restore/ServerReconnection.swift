import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux
import NodeNetworkCore
import StoreClient

/// Connects a host to its cluster's current servers, for example after a restore on another host.
///
/// No join token is needed: each side verifies the other against the CA that it already trusts.
struct ServerReconnection {
  let directory: ClusterDirectory
  let loop: EventLoop

  private var client: BootstrapClient { BootstrapClient(directory: directory, loop: loop) }

  /// Implements `keelson up --server`. Pods keep running unless this host's store member or overlay
  /// network setting is outdated. Copies the server's API virtual IP into `start`.
  func run(_ values: FlagValues, start: inout ClusterStarter) async throws {
    guard values.isGiven("server") else { return }
    let server = String(values.text("server").trimmingPrefix("https://").prefix { $0 != ":" })
    var plan = try ClusterPlan.readExisting(in: directory)
    let localHost = try plan.requireMembership().host
    let lock = try start.acquireLock()
    let address = try await client.controlPlaneAddress(of: server)
    guard address != localHost.address else {
      throw CommandError("--server \(server) is this host", advice: "omit the flag")
    }
    let response = try await fetchServers(from: address, plan)
    plan = try ClusterPlan.readExisting(in: directory)
    start.server = address
    if let api = response["api"], start.change.apiAddress == nil {
      start.change.apiAddress = .some(api["address"]?.string.flatMap { IPv4Address($0) })
    }
    start.steps.printStep("cluster", "verified the control plane host \(address) against the CA")
    for step in HostReconnectionPlan.steps(member: try await memberPlan(of: plan, start: start)) {
      switch step {
      case .stopHost: try ClusterStopper(plan: plan, directory: directory, steps: start.steps).run()
      case .fetchServers: try await fetchServers(from: address, plan)
      case .moveMemberDataAside:
        let data = directory.memberDataDirectory(of: ClusterPlan.Member(of: localHost))
        if let previous = try data.moveAside() { start.steps.printStep("previous data", previous) }
      case .restartComponents:
        guard try restartHostAgent() else { continue }
        let replaced = try await ProcessReplacement(plan: plan, directory: directory, loop: loop)
          .updateServerLists()
        start.steps.printStep(
          "processes", "\(replaced.count) restarted with the new server addresses")
      case .checkServers:
        let servers = try ClusterPlan.readExisting(in: directory).otherServers(with: .controlPlane)
        guard servers.contains(where: { $0.address == address }) else {
          throw CommandError(.oldServersRunning)
        }
      }
    }
    try applyOverlaySetting(in: response, steps: start.steps)
    try lock.unlock()
  }

  /// Connects a worker node that cannot reach the store to the control plane host at the API
  /// virtual IP, if the node does not know that host yet. Returns the delay before the next check.
  func reconnectThroughAPIAddress(logger: Logger) async throws -> Duration? {
    let plan = try ClusterPlan.readExisting(in: directory)
    // With a single CA, a node could use its serving certificate to impersonate a control plane
    // host.
    guard plan.roles == .node, !plan.hasSingleCA, let membership = plan.membership,
      let virtual = membership.apiAddress
    else { return nil }
    if !Files.exists(directory.sessionFile(of: membership.host.name)),
      let address = try? await client.controlPlaneAddress(of: "\(virtual)"),
      !membership.servers.hosts.contains(where: { $0.address == address })
    {
      try await fetchServers(from: address, plan)
      logger.warn("switching to the control plane host at the API virtual IP", ["host": address])
      _ = try restartHostAgent()
    }
    return .seconds(3)
  }

  /// Adopts the server's overlay setting. A change stops the host, because the interfaces of
  /// running pods have the MTU of the old overlay.
  private func applyOverlaySetting(in response: JSONValue, steps: StepPrinter) throws {
    var plan = try ClusterPlan.readExisting(in: directory)
    guard let overlay = response["overlay"]?.string.flatMap(OverlayMode.init(rawValue:)),
      overlay != plan.network.overlay
    else { return }
    let stop = ClusterStopper(plan: plan, directory: directory, steps: steps)
    plan.network.overlay = overlay
    if let problem = plan.routingProblems.first { throw problem }
    try stop.run()
    try Files.replace(directory.clusterFile, with: plan.encoded)
    steps.printStep(
      "overlay", "changed to \(overlay.rawValue); the host is stopped until it starts again")
  }

  /// Fetches the server list by renewing this host's certificates, which also registers a node that
  /// is missing from the store. The server's CAs replace this host's CAs, whose generation number
  /// may come from a store that is no longer in use.
  @discardableResult
  private func fetchServers(from address: IPv4Address, _ plan: ClusterPlan) async throws
    -> JSONValue
  {
    do {
      return try await client.renewCertificates(plan.withOnlyServer(at: address), replacesCAs: true)
        .response
    } catch let failure as CommandError where failure.cause == .connectionFailed {
      throw CommandError(
        "cannot authenticate with \(address): it belongs to another cluster, or the CAs were "
          + "rotated after its backup (\(failure.message))",
        advice: "check the address; after a rotation, run 'keelson reset --force' (volumes are "
          + "kept), then join with a token from 'keelson token create --replace NAME'")
    }
  }

  private func memberPlan(of plan: ClusterPlan, start: ClusterStarter) async throws
    -> StoreMemberJoinPlan?
  {
    guard !plan.members.isEmpty, !plan.otherEndpoints.isEmpty else { return nil }
    let host = try plan.requireMembership().host
    try await start.prepareCertificates(plan, isNew: false)
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    return try await access.withStore(plan.otherEndpoints) { try await $0.memberPlan(for: host) }
  }

  /// Restarts the host agent, whose watch would otherwise retry the old addresses forever. Returns
  /// false if the host is down.
  func restartHostAgent() throws -> Bool {
    let processes = try ClusterProcesses(directory: directory)
    if let agent = try processes.process(HostMembership.hostAgentName) {
      try processes.requestRestart(agent, named: HostMembership.hostAgentName)
      // Wait for the old process to exit, so that it cannot overwrite the server list later.
      if agent.pid != Machine.processID { _ = try processes.terminate([agent], grace: .seconds(5)) }
    }
    return try processes.isSupervised()
  }
}

extension FlagSet {
  mutating func declareServerFlag() {
    declare(
      "server", .text,
      help: "address of a control plane host from which to get the cluster's current servers, "
        + "for example after 'keelson restore' on that host")
  }
}
