import Base
import NodeAgentCore
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Starts after failures` {
  @Test func `nodes that have never run get their own namespaces after a failed first start`()
    throws
  {
    let host = StartupHost(isRoot: true)
    host.failing = ["network.create"]
    _ = host.failure { $0.options.nodes = 3 }
    host.failing = []
    try host.up { $0.options.nodes = 3 }
    #expect(try host.plan.network.hostNodeCount == 1)
  }

  @Test(arguments: ["keys.sync", "write run/processes.json", "stop n1"])
  func `a changed setting takes effect when an interrupted start is repeated`(event: String) throws
  {
    let host = StartupHost()
    try host.up()
    func configure(_ start: inout HostStart) {
      start.options.lists[.agentFlags].added = ["--max-pods=5"]
    }
    host.failing = [event]
    _ = host.failure(configure)
    host.failing = []
    try host.up(configure)
    #expect(host.machine.processes["n1"]?.identity.arguments.contains("--max-pods=5") == true)
  }

  @Test func `at boot, the store starts despite a faulty scheduler file`() throws {
    let host = StartupHost()
    try host.up()
    host.reboot()
    host.failing = ["validate scheduler"]
    try host.up { $0.origin = .service }
  }

  @Test func `new proxy variables take effect when an interrupted start is repeated`() throws {
    let host = StartupHost()
    try host.up()
    let old = host.pids["n1"]
    host.system.proxyVariables = ["HTTPS_PROXY=http://proxy.test"]
    host.failing = ["write run/n1.dismissed"]
    _ = host.failure()
    host.failing = []
    try host.up()
    #expect(host.pids["n1"] != old)
  }

  @Test func `a refused force-new-cluster saves none of the other flags`() throws {
    let host = try StartupHost(joining: [])
    try host.up()
    _ = host.refusal {
      $0.change.forcesNewCluster = true
      $0.options.lists[.agentFlags].added = ["--max-pods=5"]
    }
  }
}
