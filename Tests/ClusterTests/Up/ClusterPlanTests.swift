import Base
import CommandKit
import JSON
import Linux
import NodeAgentCore
import NodeNetworkCore
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `The cluster plan` {
  let cluster: TemporaryCluster

  init() throws { cluster = try TemporaryCluster() }

  @Test func `every plan is read back as it was written`() throws {
    for seed: UInt64 in 0..<200 {
      let plan = ClusterPlan.generated(seed: seed)
      #expect(try ClusterPlan(decoding: plan.encoded) == plan, "seed \(seed)")
    }
  }

  @Test func `a joining host receives every cluster-wide setting`() throws {
    for seed: UInt64 in 0..<100 {
      var expected = ClusterPlan.generated(seed: seed)
      let received = try ClusterPlan(settings: expected.settings)
      (expected.members, expected.nodes, expected.components) = ([], [], [])
      (expected.apiServers, expected.membership) = ([], nil)
      #expect(received == expected, "seed \(seed)")
    }
  }

  @Test func `format 2 is written only for plans that older releases would misread`()
    throws
  {
    func format(_ change: (inout ClusterPlan) -> Void) throws -> String? {
      var plan = ClusterPlan.singleHost()
      change(&plan)
      return try JSONValue(parsing: plan.encoded)["format"]?.string
    }
    #expect(try format { $0.storeQuotaBytes = 1 << 30 } == "keelson.cluster/1")
    #expect(try format { $0.hasSingleCA = true } == "keelson.cluster/2")
    #expect(try format { $0.hasStaticPods = true } == "keelson.cluster/2")
    #expect(try format { $0.network.ipv6 = IPv6Plan() } == "keelson.cluster/2")
    #expect(try format { $0 = .of(.sample(1), servers: []) } == "keelson.cluster/2")
  }

  @Test func `a minimal plan defaults to the process runtime and no pod network`() throws {
    let plan = try ClusterPlan(
      decoding: """
        {"format": "keelson.cluster/1", "token": "t", "nodes": ["n1"],
         "members": [{"name": "s1", "clientPort": 12379, "peerPort": 12380}]}
        """)
    #expect(plan.nodeSettings.runtime == .process && !plan.network.isOn)
    #expect(plan.members[0].nodeURL(at: .loopback) == "https://127.0.0.1:12379")
    #expect(plan.certificateValidity.leafValidity == .seconds(8760 * 3600))
  }

  @Test(arguments: [
    ("format", #""keelson.cluster/3""#), ("token", "1"), ("members", "[]"),
    ("members", #"[{"name": "s1", "clientPort": 65536, "peerPort": 1}]"#), ("nodes", "[1]"),
    ("apiServers", #"[{"number": 0, "port": 6443}]"#), ("network", "{}"), ("membership", "{}"),
    ("components", #"[{"role": "other", "number": 1, "metricsPort": 1}]"#),
    ("nodeSettings", #"{"runtime": "process", "clusterCIDR": "10.0.0.0/24", "agentFlags": []}"#),
    ("certificateTerms", #"{"leafSeconds": 0, "authoritySeconds": 0}"#),
  ])
  func `an invalid field is named and does not fall back to a default`(
    field: String, value: String
  ) throws {
    var json = try #require(try JSONValue(parsing: ClusterPlan.singleHost().encoded).object)
    json[field] = try JSONValue(parsing: Bytes(value))
    #expect(throws: ClusterFileError.invalid(field: field)) {
      try ClusterPlan(decoding: Bytes(JSONValue.object(json).text()))
    }
  }

  @Test func `a damaged plan is an error, and only a missing one means no cluster`() throws {
    #expect(try ClusterPlan.read(cluster.directory) == nil)
    let encoded = ClusterPlan.singleHost().encoded
    for count in [0, 1, encoded.count / 2, encoded.count - 2] {
      try Files.replace(cluster.directory.clusterFile, with: encoded.prefix(count))
      expectError(containing: "from a backup") { try ClusterPlan.read(cluster.directory) }
    }
  }

  @Test
  func `switching to store-only mode keeps the node and API server settings for the next start`()
    throws
  {
    let full = ClusterPlan.singleHost(members: 3, nodes: 2, apiServers: 2)
    var reduced = full
    reduced.reduceToStoreOnly()
    reduced.reduceToStoreOnly()
    var plan = try ClusterPlan(decoding: reduced.encoded)
    #expect(Set(plan.listeners.map(\.process)) == ["s1", "s2", "s3"] && plan.nodes.isEmpty)
    #expect(plan.isStoreOnly && !plan.isStandaloneStore)
    plan.activateAllProcesses()
    #expect(plan.nodes == ["n1", "n2"] && plan.apiServers == full.apiServers)
  }

  @Test func `the number of nodes never decreases`() {
    var plan = ClusterPlan.singleHost(nodes: 3)
    plan.grow(toNodes: 1)
    #expect(plan.nodes == ["n1", "n2", "n3"])
  }

  @Test func `on the bridge address, the third store member uses ports outside the NodePort range`()
    throws
  {
    let members = ClusterPlan.singleHost(members: 3).members
    let bridge = try #require(IPv4Address("10.243.0.1"))
    #expect(members.map(\.clientPort) == [12379, 22379, 32379])
    #expect(members[2].clientURL(at: .loopback) == "https://127.0.0.1:32379")
    #expect(members[2].clientURL(at: bridge) == "https://10.243.0.1:29379")
    #expect(members.map { $0.portForNodes(at: bridge) } == [12381, 22381, 29381])
  }

  @Test func `each node has its own pod range in each IP family`() {
    var plan = ClusterPlan.singleHost(nodes: 100)
    plan.network.ipv6 = IPv6Plan()
    #expect(plan.podRanges(ofNode: 1).map { "\($0)" } == ["10.244.1.0/24", "fd00:10:244:1::/64"])
    #expect(Set((0..<100).flatMap(plan.podRanges)).count == 200)
    let ranges = ClusterPlan.of(.sample(7, .node), servers: []).podRanges(ofNode: 0)
    #expect(ranges.map { "\($0)" } == ["10.244.7.0/24"])
  }

  @Test func `a host whose pod range is outside the cluster's range is rejected`() {
    var host = Host.sample(1)
    host.podRangeIndex = 256
    #expect(throws: ClusterFileError.self) {
      try ClusterPlan(decoding: ClusterPlan.of(host, servers: []).encoded)
    }
  }

  @Test func `the saved server list replaces that of the plan, unless it is damaged`() throws {
    let directory = cluster.directory
    let plan = ClusterPlan.of(.sample(3, .node), servers: [.sample(1)])
    func servers() throws -> [String]? {
      try ClusterPlan.readExisting(in: directory).membership?.servers.hosts.map(\.name)
    }
    try Files.replace(directory.clusterFile, with: plan.encoded)
    try cluster.run(.save(servers: HostList([.sample(2)])))
    #expect(try servers() == ["h2"])
    try write("[{", to: directory.serversFile)
    #expect(try servers() == ["h1"])
  }
}
