import Base
import NodeAgentCore
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Stopping the processes of a host` {
  let host = StartupHost(isRoot: true)

  private func start() throws {
    try host.up { ($0.options.nodes, $0.options.members) = (2, 1) }
    host.pods["web"] = host.newProcess()
    host.spawn("addon-registry")
    for name in host.pids.keys where name != "supervise" && name != "addon-registry" {
      host[file: host.directory.pidFile(of: name)] = "1"
    }
  }

  private var leftovers: [String] {
    Array(host.pids.keys) + host.pods.keys + host.predecessors.keys
      + host.machine.disk.files.keys.filter { $0.hasSuffix("pid") }
      + (host.network.exists ? ["network"] : [])
  }

  @Test func `whatever restarts others stops first, then the pods, and the store last`() throws {
    try start()
    try host.down()
    host.expectOrder(
      "stop supervise", "stop addon-registry", "stop apiserver-1", "stop controller-manager-2",
      "stop n2", "stop web", "stop n2-dns", "stop s1", "process.releaseNodes", "network.remove",
      "network.removeFirewallRules")
    #expect(leftovers.isEmpty)
  }

  @Test func `a stop that is killed at any point is completed by the next one`() throws {
    try start()
    let (world, pods, plan) = (host.cluster.world, host.pods, try host.plan)
    try host.down()
    for limit in 0..<host.cluster.effects.count {
      (host.cluster.world, host.pods, host.network.exists) = (world, pods, true)
      #expect(throws: TestCluster.Interruption.self) { try host.down(killedAfter: limit) }
      try host.down()
      #expect(try leftovers.isEmpty && host.plan == plan, "after \(limit) effects")
    }
  }

  @Test func `a process that is handing its sockets over stops with its successor`() throws {
    try start()
    for name in ["apiserver-1", "n1-dns"] {
      host.predecessors[name] = host.newProcess()
      host[file: host.directory.predecessorPIDFile(of: name)] = "1"
    }
    try host.down()
    host.expectOrder("stop old apiserver-1", "stop n1", "stop old n1-dns", "stop s1")
    #expect(leftovers.isEmpty)
  }

  @Test func `a pod that appears after its agent has stopped is not left behind`() throws {
    try start()
    host.script = { [unowned host] effect, _ in
      if case .message(.step("pods", _)) = effect { host.pods["late"] = host.newProcess() }
      return false
    }
    try host.down()
    host.expectOrder("stop web", "stop late", "process.releaseNodes")
  }

  @Test func `static pods stop after the agent that would restart them`() throws {
    try host.up { $0.options.hasStaticPods = true }
    host.pods["static-apiserver"] = host.newProcess()
    try host.down()
    host.expectOrder("stop n1", "stop static-apiserver", "stop s1")
    #expect(host.stopped.isDisjoint(with: ["apiserver-1", "scheduler-1"]))
  }

  @Test func `a pod supervisor outlives the 10 s that it gives its processes`() throws {
    try start()
    let pod = try #require(host.pods["web"])
    var grace = Duration.zero
    host.script = { effect, state in
      guard case .process(.terminate(let targets, let time)) = effect else { return false }
      state.killedCount = targets == [pod] ? 1 : 0
      if targets == [pod] { grace = time }
      return false
    }
    try host.down()
    #expect(grace > .seconds(10))
    #expect(host.output.contains("pods: 1 stopped, 1 with SIGKILL"))
    #expect(host.output.contains("agents: 2 stopped\n"))
  }

  @Test func `a cluster without a network leaves the bridge of another one alone`() throws {
    host.network.isBridgeTaken = true
    try start()
    try host.down()
    #expect(host.events.filter { $0.hasPrefix("network.") } == ["network.removeFirewallRules"])
  }

  @Test func `a firewall error leaves nothing else behind, and says how to finish`() throws {
    try start()
    host.failing = ["network.removeFirewallRules"]
    let error = #expect(throws: CommandError.self) { try host.down() }
    #expect(error?.advice.contains("run 'keelson down' again") == true)
    #expect(leftovers.isEmpty)
  }

  @Test func `the PID file of a member that cannot be stopped is kept`() throws {
    try start()
    host.failing = ["stop s1"]
    #expect(throws: CommandError.self) { try host.down() }
    #expect(host[file: host.directory.pidFile(of: "s1")] != nil)
  }

  @Test func `a leaving host gives up the virtual IP first, and keeps its member`() throws {
    let host = try StartupHost(joining: [])
    try host.run(HostStop(try host.plan).allButStore)
    host.expectOrder(
      "stop supervise", "stop keeper", "network.releaseAPIAddress", "stop apiserver-1", "stop h0")
    #expect(Array(host.pids.keys) == ["h0-store"])
  }

  @Test func `a host without the node role also stops the node that the user has started`() throws {
    let host = try StartupHost(1, joining: [.controlPlane])
    let plan = try host.plan
    host.sidecars = plan.withSidecarNode(addresses: plan)
    host.spawn("h1")
    host.pods["web"] = host.newProcess()
    try host.down()
    host.expectOrder("stop supervise", "stop h1", "stop web", "stop apiserver-1")
    #expect(host.pids.isEmpty && host.pods.isEmpty)
  }
}

@Suite struct `Stopping the pods of a host gracefully` {
  let host = StartupHost()
  private static let request = NodeShutdownRequest(
    id: "1", boot: "boot", graceSeconds: 60, criticalGraceSeconds: 30)

  private struct Outcome {
    var request: (nodes: [String], seconds: Int, drains: Bool)?
    var seconds: Int64 = 0
  }

  init() throws {
    try host.up { $0.options.nodes = 2 }
    host.pods["web"] = host.newProcess()
  }

  /// `progress` returns the agents' progress, from the seconds since the request.
  private func stopPods(
    of host: StartupHost, gracePeriod: Duration = .seconds(60), cancelledAfter: Int64 = .max,
    progress: @escaping (Int64) -> NodeShutdownRequest.Progress? = { _ in .reported }
  ) throws -> Outcome {
    var outcome = Outcome()
    let start = host.cluster.world.clock.instant
    host.script = { effect, state in
      outcome.seconds = (state.clock.instant - start).components.seconds
      switch effect {
      case .process(.requestPodShutdown(let nodes, let seconds, let drains)):
        outcome.request = (nodes, seconds, drains)
      case .process(.readPodShutdown):
        state.podShutdown =
          outcome.seconds < cancelledAfter ? (Self.request, progress(outcome.seconds)) : nil
      default: break
      }
      return false
    }
    try host.run(
      HostStop(try host.plan).pods(gracePeriod: gracePeriod, responseTimeout: .seconds(8)))
    return outcome
  }

  @Test func `the stop waits for the pods while every component runs`() throws {
    let outcome = try stopPods(of: host) { $0 < 4 ? nil : $0 < 50 ? .stopping : .reported }
    #expect(outcome.request?.nodes == ["n1", "n2"] && outcome.request?.seconds == 60)
    #expect((50...52).contains(outcome.seconds) && host.stopped.isEmpty)
    #expect(host.output == "containers: stopped gracefully")
  }

  @Test func `nothing is requested without a grace period or without pods`() throws {
    #expect(try stopPods(of: host, gracePeriod: .zero).request == nil)
    host.pods = [:]
    #expect(try stopPods(of: host).request == nil)
  }

  @Test func `only the running agents are asked`() throws {
    host.machine.processes["n1"] = nil
    #expect(try stopPods(of: host).request?.nodes == ["n2"])
    host.machine.processes["n2"] = nil
    #expect(try stopPods(of: host).request == nil)
  }

  @Test func `a very long grace period is limited to one that the agent accepts`() throws {
    let outcome = try stopPods(of: host, gracePeriod: .seconds(1 << 30))
    var request = NodeShutdownRequest(
      id: "1", boot: "boot", graceSeconds: try #require(outcome.request).seconds,
      criticalGraceSeconds: 30)
    request.preservesPods = true
    #expect(try NodeShutdownRequest(decoding: request.encoded) == request)
  }

  @Test func `an agent that does not respond delays the stop only by the response timeout`() throws
  {
    let outcome = try stopPods(of: host) { _ in nil }
    #expect((8...10).contains(outcome.seconds))
    #expect(host.output.hasPrefix("Warning") && host.output.contains("not responding"))
  }

  @Test func `pods that never stop get both grace periods, and then a warning`() throws {
    let outcome = try stopPods(of: host) { _ in .stopping }
    #expect((90...Self.request.timeMax.components.seconds + 2).contains(outcome.seconds))
    #expect(host.output.contains("timed out") && !host.output.contains("stopped gracefully"))
  }

  @Test func `a store without a quorum does not hold up pods that have stopped`() throws {
    let outcome = try stopPods(of: host) { _ in .stopped }
    #expect(outcome.seconds <= 8 && host.output == "containers: stopped gracefully")
  }

  @Test func `a cancelled request ends the wait`() throws {
    let outcome = try stopPods(of: host, cancelledAfter: 10) { _ in .stopping }
    #expect((10...12).contains(outcome.seconds))
  }

  @Test func `a request that cannot be written does not prevent the stop`() throws {
    host.failing = ["process.requestPodShutdown"]
    #expect(try stopPods(of: host).seconds == 0)
    #expect(host.output.contains("without their hooks and grace periods"))
  }

  @Test(arguments: [HostRoles.node, .controlPlane])
  func `even a node without pods is asked, and drains only if another host has a node`(
    other: HostRoles
  ) throws {
    let outcome = try stopPods(of: try StartupHost(joining: [other]))
    #expect(outcome.request?.drains == (other == .node))
  }
}
