import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import Registry
import StoreClient

/// Waits until a host's processes are ready. Each wait has a deadline, and its error shows the end
/// of the process's log.
struct ClusterReadiness {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  private static let storeTimeout = Duration.seconds(30)
  private static let timeout = Duration.seconds(20)

  private var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }

  func awaitProcess(_ name: String) async throws {
    if let member = plan.members.first(where: { $0.name == name }) {
      try await awaitMember(member)
    } else if let server = plan.apiServers.first(where: { $0.name == name }) {
      let probe = try ReadinessProbe(plan: plan, directory: directory, loop: loop)
      try await awaitReadiness(of: name) { _ in await probe.readiness(of: server) }
    } else if let component = plan.components.first(where: { $0.name == name }) {
      try await awaitElections(of: component)
    } else if let network = plan.activeNetwork(in: directory),
      let daemon = network.daemons.first(where: { $0.name == name })
    {
      let probe = ReadinessProbe(loop: loop)
      let processes = try ClusterProcesses(directory: directory)
      try await awaitReadiness(of: name) { _ in
        try await probe.readiness(of: daemon, in: network, processes)
      }
    } else if AddOnProcesses(plan: plan, directory: directory).names.contains(name) {
      try await awaitReadiness(of: name) { _ in .ready }
    } else {
      // A heartbeat may be left over from an earlier process, but the session file of a node agent
      // or host agent identifies the process.
      let sessionFile =
        plan.nodes.contains(name) ? directory.sessionFile(of: name) : directory.hostAgentSession
      try await awaitReadiness(of: name) { process in
        let session = ProcessIdentity.readPIDFile(sessionFile)
        return session?.pid == process.pid && session?.startTicks == process.startTicks
          ? .ready : .notReady("it has not connected to the store")
      }
    }
  }

  /// Waits for the IPv6 Service range. A PreferDualStack Service that is created earlier would stay
  /// single-stack.
  func awaitIPv6Services() async throws {
    let objects = DirectObjectClient(client: try access.client())
    try await loop.pollUntil(within: Self.timeout) {
      CommandError(
        "timed out waiting for the ServiceCIDR \"kubernetes\" to get an IPv6 range",
        advice: "see the controller manager logs in \(directory.logs)")
    } _: {
      ServiceRanges().includingServiceCIDRs(
        in: try await objects.readView(of: [ServiceRanges.published])
      ).ipv6.map { _ in true }
    }
    await objects.client.close()
  }

  /// Waits until the cluster has a default Pod Security level, so that it applies to the first pod.
  func awaitDefaultPodSecurity() async throws {
    let objects = DirectObjectClient(client: try access.client())
    try await loop.pollUntil(within: Self.timeout) {
      CommandError(
        "timed out waiting for the default Pod Security level",
        advice: "see the controller manager logs in \(directory.logs)")
    } _: {
      let view = try await objects.readView(of: [DefaultPodSecurity.key])
      return DefaultPodSecurity.isChosen(in: view) ? true : nil
    }
    await objects.client.close()
  }

  /// Waits until the member knows a leader and is a voting member.
  private func awaitMember(_ member: ClusterPlan.Member) async throws {
    let client = try access.client([member.clientURL], timeout: .seconds(1))
    var last = ""
    try await loop.pollUntil(within: Self.storeTimeout) {
      errorWithLogTail("store member \(member.name) is not serving: \(last)", of: member.name)
    } _: {
      do throws(StoreError) {
        let status = try await client.status()
        last =
          status.isLearner
          ? "it has not caught up with the leader" : "a majority of the members is not running"
        return status.leader != 0 && !status.isLearner ? true : nil
      } catch {
        last = error.description
        return nil
      }
    }
    await client.close()
  }

  private func awaitElections(of component: ClusterComponent) async throws {
    let client = try access.client()
    try await awaitReadiness(of: component.name) { process in
      try await LeaderElections.read(client, on: plan.membership?.host).isCandidate(
        component, process) ? .ready : .notReady("it has not joined leader election")
    }
    await client.close()
  }

  private func awaitReadiness(
    of name: String, _ check: (ProcessStatus) async throws -> ProcessReadiness
  ) async throws {
    let processes = try ClusterProcesses(directory: directory)
    var last = ProcessReadiness.unreachable("not running")
    try await loop.pollUntil(within: Self.timeout) {
      errorWithLogTail("\(name) is \(last.text)", of: name)
    } _: { () -> Bool? in
      guard let process = try processes.process(name) else { return nil }
      last = try await check(process)
      return last == .ready ? true : nil
    }
  }

  func errorWithLogTail(_ text: String, of process: String) -> CommandError {
    let path = directory.logFile(of: process)
    guard let log = try? Files.read(path).text else {
      let staticPodLogs = plan.nodes.first.map { "\(directory.nodePath($0))/pods/static-*/logs" }
      return CommandError(
        text, advice: "see \(plan.hasStaticPods ? staticPodLogs ?? path : directory.logs)")
    }
    let tail = log.split(byte: "\n").suffix(5).map { "\n  | \($0)" }.joined()
    let copies = ReloadedFileCopies(plan.apiServerFlags, in: directory)
    return CommandError(text + (copies?.namingOriginals(in: tail) ?? tail), advice: "see \(path)")
  }
}
