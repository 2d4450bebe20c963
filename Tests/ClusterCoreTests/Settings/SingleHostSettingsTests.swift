import Base
import EtcdAPI
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `The settings command on a single host` {
  private let cluster = TestCluster(emptyHosts: 1)
  private static let maxPods = ["agent-flag.max-pods": "--max-pods=200"]
  private static let quota = ["quota-backend-bytes": "8388608"]

  init() throws {
    var plan = ClusterPlan(token: "cluster", members: [], nodes: ["n1", "n2"])
    plan.members = (0..<3).map {
      let (client, peer) = ClusterPlan.defaultPorts($0)
      return .init(
        name: ClusterPlan.memberName($0), clientPort: client, peerPort: peer, nodePort: peer + 1)
    }
    plan.apiServers = [ClusterAPIServer(number: 1, port: 6443)]
    try cluster.run([
      .save(plan), HostProcesses.writeFiles(), HostProcesses(plan).startSupervisor(),
    ])
    makeProcessesReady()
  }

  /// Reports every running process as ready. `check` may fail an effect first.
  private func makeProcessesReady(
    _ check: @escaping (HostEffect, HostState) throws -> Void = { _, _ in }
  ) {
    cluster.script = { effect, state in
      try check(effect, state)
      switch effect {
      case .store: state.store.status.leader = 1
      case .peer: state.readiness = .ready
      case .file(.read(let path)):
        guard
          let node = state.processes.first(where: {
            state.directory.sessionFile(of: $0.key) == path
          })
        else { return false }
        state.contents = Bytes("\(node.value.pid) \(node.value.startTicks) boot")
      default: return false
      }
      return true
    }
  }

  private func command(_ changes: [String: String]) throws -> HostStep {
    var update = try SettingsUpdate(cluster.plan())
    update.changes = changes
    return update.apply
  }

  private var nodesWithFlag: [String] {
    cluster.world.hosts[0].processes.filter { $1.identity.arguments.contains("--max-pods=200") }
      .keys.sorted()
  }

  /// Expects that a step fails before it has changed anything, and returns its error.
  private func refusal(of step: HostStep) -> String {
    let changes = cluster.world.changes
    defer { #expect(cluster.world.changes == changes) }
    return cluster.failure(of: step)
  }

  @Test func `the command restarts the node agents itself, and stores nothing in the store`() throws
  {
    let before = cluster.world
    try cluster.run(command(Self.maxPods))
    #expect(PreparedHosts.restarted(on: 0, in: cluster, since: before) == ["n1", "n2"])
    #expect(nodesWithFlag == ["n1", "n2"] && !cluster.names.contains("store.commit"))
    #expect(cluster.output.contains("agent-flag.max-pods"))

    try cluster.run(command(["agent-flag.max-pods": ""]))
    #expect(nodesWithFlag.isEmpty && cluster.output.contains("All settings have their defaults"))
  }

  @Test func `all members are checked first, and each serves before the next one restarts`() throws
  {
    try cluster.run(command(Self.quota))
    let (check, restart, ready) = ("store.readRecords", "process.signal", "store.readStatus")
    #expect(
      cluster.names.filter([check, restart, ready].contains) == [
        check, check, check, restart, ready, restart, ready, restart, ready,
      ])
  }

  @Test func `a member that is down blocks a new quota`() throws {
    makeProcessesReady { effect, state in
      guard case .store = effect, state.store.connection?.endpoints == ["https://127.0.0.1:32379"]
      else { return }
      throw CommandError("connection refused")
    }
    #expect(try refusal(of: command(Self.quota)).contains("127.0.0.1:32379"))
  }

  @Test func `a stopped cluster is not changed`() throws {
    cluster.world.hosts[0].processes = [:]
    #expect(try refusal(of: command(Self.maxPods)).contains("start it with 'keelson up'"))
  }

  @Test func `the command does not run beside another one, or during a restore`() throws {
    cluster.world.hosts[0].locks[.command] = -1
    #expect(try refusal(of: command(Self.maxPods)).contains("another keelson command"))
    cluster.world.hosts[0].locks = [:]
    cluster[file: TestCluster.directory.restoreJournalFile] = "{}"
    #expect(try refusal(of: command(Self.maxPods)).contains("'keelson restore FILE' again"))
  }

  @Test func `a plan that has changed since the command read it is not overwritten`() throws {
    let outdated = try command(Self.maxPods)
    try cluster.run(command(Self.quota))
    #expect(refusal(of: outdated).contains("run this command again"))
  }

  @Test func `if the second node fails, both return to the previous flags`() throws {
    let plan = try cluster.plan()
    makeProcessesReady { effect, state in
      guard case .file(.read("/k/nodes/n2/session")) = effect,
        state.processes["n2"]?.arguments.contains("--max-pods=200") == true
      else { return }
      throw CommandError("n2 has crashed")
    }
    #expect(try cluster.failure(of: command(Self.maxPods)).contains("n2 has crashed"))
    #expect(try cluster.plan() == plan && nodesWithFlag.isEmpty)
  }

  @Test func `the first error is reported if the previous settings fail too`() throws {
    var count = 0
    makeProcessesReady { effect, _ in
      guard case .file(.read("/k/nodes/n1/session")) = effect else { return }
      count += 1
      throw CommandError("failure \(count)")
    }
    #expect(try cluster.failure(of: command(Self.maxPods)).contains("failure 1"))
    #expect(cluster.output.contains("failed to return to the previous settings"))
    #expect(try cluster.plan().nodeSettings.agentFlags.isEmpty)
  }

  @Test func `a command that is killed after any change can be repeated`() throws {
    let start = cluster.world
    try cluster.run(command(Self.maxPods))
    for limit in PreparedHosts.killPoints(in: cluster) {
      cluster.world = start
      #expect(throws: TestCluster.Interruption.self) {
        try cluster.run(command(Self.maxPods), killedAfter: limit)
      }
      try cluster.run(command(Self.maxPods))
      #expect(nodesWithFlag == ["n1", "n2"], "killed after \(limit) effects")
    }
  }

  @Test func `an unset that is killed before the restarts can be repeated`() throws {
    try cluster.run(command(Self.maxPods))
    let (start, unset) = (cluster.world, ["agent-flag.max-pods": ""])
    try cluster.run(command(unset))
    for limit in PreparedHosts.killPoints(in: cluster) {
      cluster.world = start
      _ = try? cluster.run(command(unset), killedAfter: limit)
      if !nodesWithFlag.isEmpty { try cluster.run(command(unset)) }
      #expect(nodesWithFlag.isEmpty, "killed after \(limit) effects")
    }
    #expect(try refusal(of: command(unset)).contains("is not set"))
  }

  @Test func `the overlay of a single host with CNI plugins cannot be changed`() throws {
    try cluster.run(command(["agent-flag.cni-conf-dir": "--cni-conf-dir=/etc/cni/net.d"]))
    #expect(try refusal(of: command(["overlay": "vxlan"])).contains("CNI plugins"))
  }

  @Test func `a standalone store leaves its sidecars running, and says so`() throws {
    var plan = try cluster.plan()
    plan.reduceToStoreOnly()
    try cluster.run([.save(plan), HostProcesses.writeFiles()])
    try cluster.run(command(Self.quota))
    #expect(!cluster.output.contains("sidecars"))
    try cluster.run(command(Self.maxPods))
    #expect(cluster.output.contains("sidecars") && !cluster.names.contains("process.signal"))
  }
}
