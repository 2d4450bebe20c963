import Base
import NodeAgentCore
import NodeNetworkCore
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Planning the network of a single host` {
  let host = StartupHost(isRoot: true)

  /// The nodes of each network namespace.
  private var namespaces: [[String]]? {
    get throws { try host.plan.activeNetwork(in: host.directory)?.networkNamespaces.map(\.nodes) }
  }

  @Test func `the network is checked, then recorded, then created, and then used`() throws {
    try host.up { $0.options.nodes = 2 }
    host.expectOrder(
      "network.findOverlap", "network.checkSupport", "write cluster.json", "network.create",
      "process.startSupervisor")
    #expect(try namespaces == [["n1"], ["n2"]])
    #expect(Set(host.pids.keys).isSuperset(of: ["n1-proxy", "n1-dns", "n2-proxy", "n2-dns"]))
  }

  @Test func `whenever the first start is killed, a stop removes all that it has created`() throws {
    try host.up()
    for limit in 0..<host.cluster.effects.count {
      let host = StartupHost(isRoot: true)
      #expect(throws: TestCluster.Interruption.self) { try host.up(killedAfter: limit) }
      if host.machine.files.plan != nil { try host.down() }
      #expect(!host.network.exists && host.pids.isEmpty, "after \(limit) effects")
    }
  }

  @Test(arguments: ["requires root", "requires --runtime containers", "runc is missing"])
  func `a cluster that cannot have containers starts without a network, and says why`(
    reason: String
  ) throws {
    host.system.isRoot = reason != "requires root"
    if reason == "runc is missing" { host.network.containerProblem = reason }
    try host.up { $0.options.runtime = reason.contains("--runtime") ? .process : nil }
    #expect(host.output.contains("Services and DNS are disabled): \(reason)"))
    #expect(try namespaces == nil && !host.network.exists)
    #expect(host.pids["n1"] != nil && host.pids["n1-proxy"] == nil)
  }

  @Test func `a missing nsenter is an error that names its package`() {
    host.system.nsenter = nil
    #expect(host.refusal().contains("util-linux"))
  }

  @Test func `overlapping ranges are refused with the flags that change them`() {
    host.network.overlap = "the pod range overlaps eth0"
    let error = host.refusal()
    for text in ["overlaps eth0", "--cluster-cidr", "--node-cidr", "--service-cidr"] {
      #expect(error.contains(text))
    }
  }

  @Test(arguments: [true, false])
  func `a proxy mode that the kernel lacks is not saved`(isRunning: Bool) throws {
    if isRunning { try host.up() }
    host.failing = ["network.checkSupport"]
    #expect(host.refusal { $0.options.proxyMode = .ipvs }.contains("checkSupport has failed"))
  }

  @Test func `a network that cannot be created is removed, and nothing starts`() throws {
    host.failing = ["network.create"]
    let error = host.failure()
    #expect(error.contains("network.create has failed") && error.contains("'keelson up' again"))
    host.expectOrder("network.create", "network.remove")
    #expect(try namespaces == nil && host.pids.isEmpty)
    host.failing = []
    try host.up()
    #expect(try namespaces == [["n1"]])
  }

  @Test func `a network that cannot be removed either stays in the plan for the next stop`() throws
  {
    host.failing = ["network.create", "network.remove"]
    _ = host.failure()
    host.failing = []
    try host.down()
    host.expectOrder("network.remove")
  }

  @Test func `the network of a deleted cluster directory is removed before the overlap check`()
    throws
  {
    host.network.exists = true
    try host.up()
    host.expectOrder("network.remove", "network.findOverlap", "network.create")
  }

  // MARK: - A running cluster

  @Test(arguments: [true, false])
  func `a repeated start repairs the network, and removes nothing`(isBridgeDeleted: Bool) throws {
    try host.up()
    host.network.exists = !isBridgeDeleted
    try host.up()
    #expect(host.events.contains("network.create") && !host.events.contains("network.remove"))
    #expect(host.stopped.isEmpty)
  }

  @Test func `a failed repair leaves the network of a running cluster in place`() throws {
    try host.up()
    host.failing = ["network.create"]
    #expect(host.refusal().contains("network.create has failed"))
    #expect(host.network.exists)
  }

  @Test(arguments: ["--dual-stack", "--node-cidr", "--cluster-cidr"])
  func `a range changes only after the network has been removed`(flag: String) throws {
    func configure(_ start: inout HostStart) {
      switch flag {
      case "--dual-stack": start.options.isDualStack = true
      case "--node-cidr": start.options.nodeRanges = StartupHost.ranges("10.8.0.0/24")
      default: start.options.podRanges = StartupHost.ranges("10.8.0.0/16")
      }
    }
    try host.up()
    let earlier = try host.plan
    host.machine.processes["supervise"] = nil
    let error = host.refusal(configure)
    #expect(error.hasPrefix(flag) && error.contains("run 'keelson down' first"))
    try host.down()
    try host.up(configure)
    let plan = try host.plan
    #expect(plan.nodeRanges + plan.clusterRanges != earlier.nodeRanges + earlier.clusterRanges)
  }

  @Test func `nodes that run outside their namespaces must stop before the network returns`() throws
  {
    try host.up { $0.options.nodes = 2 }
    host.reboot()
    host.network.containerProblem = "runc is missing"
    try host.up()
    host.network.containerProblem = nil
    #expect(host.refusal().contains("run 'keelson down', then 'keelson up'"))
    try host.down()
    try host.up()
    #expect(try namespaces == [["n1"], ["n2"]])
  }

  // MARK: - A second cluster

  @Test(arguments: [nil, "10.8.0.0/16", "10.244.0.0/16"])
  func `a second cluster has no network, and another default pod range`(flag: String?) throws {
    host.network.isBridgeTaken = true
    try host.up { $0.options.podRanges = flag.flatMap { StartupHost.ranges($0) } }
    #expect(try host.plan.clusterRanges.commaList == flag ?? "10.245.0.0/16")
    #expect(host.output.contains("another cluster on this host is using the bridge keelson0"))
    #expect(!host.events.contains("network.create") && !host.events.contains("network.remove"))
  }

  @Test func `a second cluster keeps the pod range of its running containers`() throws {
    host.network.isBridgeTaken = true
    try host.up { $0.options.podRanges = StartupHost.ranges("10.244.0.0/16") }
    try host.up()
    #expect(try host.plan.clusterRanges.commaList == "10.244.0.0/16")
  }

  @Test func `existing nodes share the first node's namespace when the bridge becomes free`() throws
  {
    host.network.isBridgeTaken = true
    try host.up { $0.options.nodes = 2 }
    host.pods["web"] = host.newProcess()
    host.network.isBridgeTaken = false
    try host.up { $0.options.nodes = 3 }
    #expect(try namespaces == [["n1", "n2"], ["n3"]] && host.pods.count == 1)
    #expect(try host.plan.clusterRanges.commaList == "10.245.0.0/16")
    try host.down()
    try host.up()
    #expect(try namespaces == [["n1", "n2"], ["n3"]])
  }

  @Test func `a cluster that has had a network does not start without it`() throws {
    try host.up()
    try host.down()
    host.network.isBridgeTaken = true
    #expect(host.refusal().contains("run 'keelson down' for the other cluster"))
  }

  // MARK: - Load balancers

  @Test(arguments: [
    ("10.244.3.0/28", "the pod range"), ("10.96.0.0/12", "the service range"),
    ("192.0.2.0/28,10.96.255.255/32", "the service range"),
  ])
  func `a load balancer pool must not overlap the cluster's ranges`(pool: String, use: String) {
    let error = host.refusal { $0.options.controllerFlags = ["load-balancer-pool": pool] }
    #expect(error.contains("--load-balancer-pool overlaps \(use)"))
  }

  @Test func `a new pod range is checked against the saved pool`() throws {
    try host.up { $0.options.controllerFlags = ["load-balancer-pool": "10.245.0.0/28"] }
    try host.down()
    let error = host.refusal { $0.options.podRanges = StartupHost.ranges("10.245.0.0/16") }
    #expect(error.contains("overlaps the pod range 10.245.0.0/16"))
  }
}
