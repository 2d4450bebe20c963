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

/// Waits until the processes of a host do their work. Each wait has a deadline, and its error shows
/// the end of the process's log.
struct ClusterReadiness {
  let plan: ClusterPlan
  let folder: ClusterDirectory
  let loop: EventLoop

  private static let storeLimit = Duration.seconds(30)
  private static let limit = Duration.seconds(20)

  private var access: StoreAccess { StoreAccess(plan: plan, folder: folder, loop: loop) }

  /// Waits for the process of that name, whatever kind it is.
  func awaitProcess(_ name: String) async throws {
    if let member = plan.members.first(where: { $0.name == name }) {
      try await awaitMember(member)
    } else if let server = plan.apiServers.first(where: { $0.name == name }) {
      let probe = try ReadinessProbe(plan: plan, folder: folder, loop: loop)
      try await awaitReadiness(of: name) { _ in await probe.state(of: server) }
    } else if let component = plan.components.first(where: { $0.name == name }) {
      try await awaitElections(of: component)
    } else if let network = plan.activeNetwork(in: folder),
      let daemon = network.daemons.first(where: { $0.name == name })
    {
      let (probe, processes) = (ReadinessProbe(loop: loop), try ClusterProcesses(folder: folder))
      try await awaitReadiness(of: name) { _ in
        try await probe.state(of: daemon, in: network, processes)
      }
    } else if AddOnProcesses(plan: plan, folder: folder).names.contains(name) {
      try await awaitReadiness(of: name) { _ in .ready }
    } else {
      // A heartbeat may still stand from before; the mark of an agent or a keeper names the
      // process.
      let mark = plan.nodes.contains(name) ? folder.session(of: name) : folder.keeperSession
      try await awaitReadiness(of: name) { process in
        let session = ProcessIdentity.read(mark)
        return session?.pid == process.pid && session?.startTicks == process.startTicks
          ? .ready : .notReady("it has not connected to the store")
      }
    }
  }

  /// Waits for the IPv6 range of Services. A Service that prefers dual stack and came before it
  /// would keep one family.
  func awaitIPv6Services() async throws {
    let objects = ObjectAccess(client: try access.client())
    try await loop.awaiting(within: Self.limit) {
      CommandError(
        "timed out waiting for the ServiceCIDR \"kubernetes\" to get an IPv6 range",
        advice: "see the controller manager logs in \(folder.logs)")
    } _: {
      ServiceRanges().asPublished(in: try await objects.view(of: [ServiceRanges.published])).ipv6
        .map { _ in true }
    }
    await objects.client.close()
  }

  /// The member knows a leader, and has its vote.
  private func awaitMember(_ member: ClusterPlan.Member) async throws {
    let client = try access.client([member.clientURL], timeout: .seconds(1))
    var last = ""
    try await loop.awaiting(within: Self.storeLimit) {
      failure("store member \(member.name) is not serving: \(last)", of: member.name)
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
      try await Elections.read(client, on: plan.membership?.host).stands(component, process)
        ? .ready : .notReady("it has not joined leader election")
    }
    await client.close()
  }

  private func awaitReadiness(
    of name: String, _ ask: (ProcessStatus) async throws -> Readiness
  ) async throws {
    let processes = try ClusterProcesses(folder: folder)
    var last = Readiness.unreachable("not running")
    try await loop.awaiting(within: Self.limit) {
      failure("\(name) is \(last.text)", of: name)
    } _: { () -> Bool? in
      guard let process = try processes.process(name) else { return nil }
      last = try await ask(process)
      return last == .ready ? true : nil
    }
  }

  func failure(_ text: String, of process: String) -> CommandError {
    let path = folder.log(of: process)
    let tail: String
    do throws(Errno) {
      tail = try Files.read(path).text.split(byte: "\n").suffix(5).map { "\n  | \($0)" }
        .joined()
    } catch {
      let place = plan.nodes.first.map { "\(folder.node($0))/pods/static-*/logs" }
      return CommandError(text, advice: "see \(plan.hasStaticPods ? place ?? path : folder.logs)")
    }
    return CommandError(text + tail, advice: "see \(path)")
  }
}
