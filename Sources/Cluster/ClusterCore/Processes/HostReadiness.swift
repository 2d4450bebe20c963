public import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Registry

/// Waits until a host's processes are ready. Each wait has a deadline, and its error shows the end
/// of the process's log.
public struct HostReadiness: Sendable {
  public let plan: ClusterPlan

  private static let storeTimeout = Duration.seconds(30)
  private static let timeout = Duration.seconds(20)

  public init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  public func awaitProcess(_ name: String) -> HostStep {
    if let member = plan.members.first(where: { $0.name == name }) { return awaitMember(member) }
    let observe = HostStep.process(.read([name])).then { host in
      host.processes[name].map { probe(name, $0, in: host.directory) } ?? []
    }
    let wait = observe.repeating(within: Self.timeout) {
      $0.readiness == .ready ? nil : $0.readiness.text
    } orElse: {
      failWithLog("\(name) is \($0)", of: name)
    }
    return [.update { $0.readiness = .unreachable("not running") }, wait]
  }

  /// Sets `readiness` for a running process.
  private func probe(_ name: String, _ process: HostProcess, in directory: ClusterDirectory)
    -> HostStep
  {
    if let server = plan.apiServers.first(where: { $0.name == name }) {
      return .peer(.probeAPIServer(plan, server))
    }
    if let component = plan.components.first(where: { $0.name == name }) {
      return HostStep.withStore(of: plan, .store(.read(LeaderElections.request))).check {
        let elections = LeaderElections($0.store.range.kvs, on: plan.membership?.host)
        let hasJoined = elections.isCandidate(component, process)
        $0.readiness = hasJoined ? .ready : .notReady("it has not joined leader election")
      }
    }
    if let daemon = plan.activeNetwork(in: directory)?.daemons.first(where: { $0.name == name }) {
      return .peer(.probeDaemon(plan, daemon))
    }
    let isNode = plan.nodes.contains(name)
    guard isNode || name == HostMembership.hostAgentName else {
      return .update { $0.readiness = .ready }
    }
    // A heartbeat may be left over from an earlier process, but a session file identifies one.
    let file = isNode ? directory.sessionFile(of: name) : directory.hostAgentSession
    return HostStep.file(.read(file)).check {
      let isCurrent = $0.contents?.hasPrefix(Bytes("\(process.pid) \(process.startTicks) ")) == true
      $0.readiness = isCurrent ? .ready : .notReady("it has not connected to the store")
    }
  }

  /// Waits for the Service ranges to be published. A Service that is created earlier would get an
  /// address of the default range, or stay single-stack.
  var awaitServiceRanges: HostStep {
    awaitObject(ServiceRanges.published, "the ServiceCIDR \"kubernetes\" to get the Service ranges")
    {
      $0[ServiceRanges.published]?.json["spec"]?["cidrs"]
        == .strings(plan.serviceRanges.map(\.description))
    }
  }

  /// Waits until the cluster has a default Pod Security level, so that it applies to the first pod.
  var awaitDefaultPodSecurity: HostStep {
    awaitObject(DefaultPodSecurity.key, "the default Pod Security level") {
      DefaultPodSecurity.isChosen(in: $0)
    }
  }

  private func awaitObject(
    _ key: ObjectKey, _ subject: String, until condition: @escaping @Sendable (ClusterView) -> Bool
  ) -> HostStep {
    let wait = HostStep.store(.readObjects([key])).repeating(within: Self.timeout) {
      condition($0.store.objects) ? nil : $0.directory.logs
    } orElse: {
      throw CommandError(
        "timed out waiting for \(subject)", advice: "see the controller manager logs in \($0)")
    }
    return .withStore(of: plan, wait)
  }

  /// Waits until the member knows a leader and is a voting member.
  private func awaitMember(_ member: ClusterPlan.Member) -> HostStep {
    let check = HostStep.store(.readStatus).check { host in
      if host.store.status.isLearner { throw CommandError("it has not caught up with the leader") }
      if host.store.status.leader == 0 {
        throw CommandError("a majority of the members is not running")
      }
    }
    let wait = check.retrying(within: Self.storeTimeout).recovering {
      failWithLog("store member \(member.name) is not serving: \($0)", of: member.name)
    }
    return .withStore(of: plan, at: [member.clientURL], timeout: .seconds(1), wait)
  }

  func failWithLog(_ message: String, of process: String) -> HostStep {
    .decide { host in
      HostStep.file(.read(host.directory.logFile(of: process))).check {
        throw error(message, of: process, log: $0.contents, in: $0.directory)
      }
    }
  }

  /// Returns an error that shows the end of a process's log.
  public func error(
    _ message: String, of process: String, log: Bytes?, in directory: ClusterDirectory
  ) -> CommandError {
    let path = directory.logFile(of: process)
    guard let log else {
      let staticPodLogs = plan.nodes.first.map { "\(directory.nodePath($0))/pods/static-*/logs" }
      return CommandError(
        message, advice: "see \(plan.hasStaticPods ? staticPodLogs ?? path : directory.logs)")
    }
    let tail = log.text.split(byte: "\n").suffix(5).map { "\n  | \($0)" }.joined()
    let copies = ReloadedFileCopies(plan.apiServerFlags, in: directory)
    return CommandError(
      message + (copies?.namingOriginals(in: tail) ?? tail), advice: "see \(path)")
  }
}
