import Base
import CommandKit
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `The options of keelson up` {
  func applying(_ arguments: [String], to base: ClusterPlan = .singleHost()) throws -> ClusterPlan {
    var plan = base
    let options = try ClusterOptions(arguments: arguments)
    try options.lists.validate(against: base)
    try options.apply(to: &plan)
    return try ClusterPlan(decoding: plan.encoded)
  }

  @Test func `a start without flags keeps every saved setting`() throws {
    for seed: UInt64 in 0..<50 {
      var plan = ClusterPlan.generated(seed: seed)
      // Dual-stack depends on the kernel.
      plan.network.ipv6 = nil
      #expect(try applying([], to: plan) == plan, "seed \(seed)")
    }
  }

  @Test func `the flags are saved in the cluster plan`() throws {
    let plan = try applying([
      "--cluster-cidr=10.8.0.0/16", "--node-cidr=10.9.0.0/24", "--pki=simple", "--static-pods",
      "--quota-backend-bytes=4194304", "--certificate-validity=24h", "--ca-validity=96h",
    ])
    #expect(
      "\(plan.nodeSettings.clusterRange) \(plan.network.nodeRange)" == "10.8.0.0/16 10.9.0.0/24")
    #expect(plan.hasSingleCA && plan.hasStaticPods && plan.storeQuotaBytes == 4 << 20)
    #expect(plan.certificateValidity.leafValidity == .seconds(24 * 3600))
    #expect(plan.certificateValidity.caValidity == .seconds(96 * 3600))
  }

  /// Entries of every list: the flag, the entry's name, and two values that it can have.
  static let entries: [(flag: String, name: String, values: [String])] = [
    ("agent-flag", "max-pods", ["=5", "=6"]), ("agent-flag", "host-processes", ["=on", "=off"]),
    ("agent-flag", "runtime-handler=a", ["=/a", "=/b"]),
    ("agent-flag", "runtime-handler=ab", ["=/a", "=/b"]),
    ("agent-flag", "tls-min-version", ["=VersionTLS12", "=VersionTLS13"]),
    ("apiserver-flag", "tls-min-version", ["=VersionTLS12", "=VersionTLS13"]),
    ("apiserver-flag", "audit-log-path", ["=", "=-"]),
    ("dns-stub-domain", "a.test", ["=192.0.2.1:53", "=192.0.2.2:53"]),
    ("dns-stub-domain", "a.test.b", ["=192.0.2.1:53", "=192.0.2.2:53"]),
    ("bgp-peer", "192.0.2.1", ["=65000", "=65001"]), ("bgp-peer", "192.0.2.10", ["=1", "=2"]),
    ("tls-san", "a.test", ["", ""]), ("tls-san", "b.test", ["", ""]),
  ]

  @Test(arguments: UInt64(0)..<10)
  func `setting and unsetting entries changes no entry that is not named`(seed: UInt64) throws {
    var (random, plan) = (PRNG(seed: seed), ClusterPlan.of(.sample(1), servers: []))
    var model: [Int: String] = [:]
    for _ in 0..<20 {
      var (sets, unsets): ([String], [String]) = ([], [])
      for (index, entry) in Self.entries.enumerated() where random.randomBelow(5) == 0 {
        if model[index] != nil, random.randomBelow(2) == 0 {
          model[index] = nil
          unsets.append("--unset=\(entry.flag).\(entry.name)")
        } else {
          let argument = "--\(entry.flag)=\(entry.name)\(entry.values[random.randomBelow(2)])"
          model[index] = argument
          sets.append(argument)
        }
      }
      plan = try applying(sets + unsets, to: plan)
      let saved = ListOptions.List.allCases.flatMap { list in
        plan.entries(of: list).map { "--\(list.rawValue)=\($0.drop { $0 == "-" })" }
      }
      #expect(saved.sorted() == model.values.sorted())
      // A different order would restart the components.
      #expect(try applying(sets.reversed(), to: plan) == plan)
    }
  }

  @Test func `an empty value clears only its own list`() throws {
    let first = try applying(["--agent-flag=max-pods=5", "--apiserver-flag=history-retention=1d"])
    let second = try applying(["--agent-flag=", "--agent-flag", "--restart-backoff=1s"], to: first)
    #expect(second.nodeSettings.agentFlags == ["--restart-backoff=1s"])
    #expect(second.apiServerFlags == ["--history-retention=1d"])
  }

  @Test func `a flag is validated together with the saved ones`() throws {
    let claim = "--apiserver-flag=oidc-groups-claim=groups"
    expectError(containing: "requires both") { try applying([claim]) }
    let oidc = try applying(
      ["oidc-issuer-url=https://id.test", "oidc-client-id=a"].map { "--apiserver-flag=" + $0 })
    #expect(try applying([claim], to: oidc).apiServerFlags.count == 3)
    expectError(containing: "requires both") {
      try applying(["--unset=apiserver-flag.oidc-client-id"], to: oidc)
    }
  }

  @Test(arguments: ["agent-flag.max-pod", "apiserver-flag.max-pods", "max-pods", "agent-flag."])
  func `unsetting what is not set is an error`(setting: String) throws {
    let plan = try applying(["--agent-flag=max-pods=5"])
    expectError(containing: "cannot unset") { try applying(["--unset", setting], to: plan) }
  }

  @Test(
    arguments: [
      ("--nodes=1", nil), ("--api-servers=1", nil), ("--apiserver-flag=log-level=debug", .node),
      ("--tls-san=a.test", .store), ("--quota-backend-bytes=4194304", .node),
      ("--agent-flag=max-pods=5", .store), ("--load-balancer-pool=nodes", .node),
    ] as [(String, HostRoles?)])
  func `a flag that would have no effect is rejected`(argument: String, roles: HostRoles?) throws {
    let cluster = try TemporaryCluster()
    let options = try ClusterOptions(arguments: [argument])
    let reason = roles == nil ? " cannot be decreased" : " has no effect"
    expectError(containing: argument.prefix { $0 != "=" } + reason) {
      let plan: ClusterPlan =
        roles.map { .of(.sample(2, $0), servers: [.sample(1)]) }
        ?? .singleHost(nodes: 2, apiServers: 2)
      try cluster.run(ClusterPlanner(options: options, earlier: plan).steps)
    }
  }

  @Test(arguments: [
    "--members=0", "--members=2", "--members=7", "--nodes=-1", "--nodes=101", "--api-servers=0",
    "--api-servers=6", "--pki=other", "--runtime=docker", "--quota-backend-bytes=4194303",
    "--cluster-cidr=10.0.0.0/24", "--cluster-cidr=10.0.0.0", "--node-cidr=10.0.0.0/26",
    "--tls-san=a b", "--ca-validity=35039h", "--certificate-validity=0s", "--agent-flag=max-pods",
    "--agent-flag=unknown=1", "--agent-flag=max-pods=many", "--apiserver-flag=log-level",
    "--apiserver-flag=log-level=loud", "--apiserver-flag=history-retention=soon",
    "--dns-stub-domain=a.test=10.96.0.10", "--dns-stub-domain=a.Cluster.local=192.0.2.1",
  ])
  func `an invalid value is rejected with the name of its flag`(argument: String) {
    expectError(containing: String(argument.prefix { $0 != "=" })) { try applying([argument]) }
  }

  @Test(arguments: [
    "--agent-flag=node=other", "--agent-flag=dir=/data", "--agent-flag=pod-cidr=10.0.0.0/24",
    "--apiserver-flag=secure-port=443", "--apiserver-flag=client-ca-file=/ca.crt",
  ])
  func `a flag that keelson up manages cannot be overridden`(argument: String) {
    expectError(containing: "managed by keelson up") { try applying([argument]) }
  }

  @Test func `--static-pods is rejected with --nodes=0`() {
    expectError(containing: "--nodes 0") { try applying(["--static-pods", "--nodes=0"]) }
  }

  @Test func `dual-stack cannot be turned off`() {
    var plan = ClusterPlan.singleHost()
    plan.network.ipv6 = IPv6Plan()
    expectError(containing: "cannot be disabled") { try applying(["--dual-stack=false"], to: plan) }
  }

  @Test(arguments: [
    ("--members=3", false), ("--pki=simple", false), ("--static-pods", false), ("--nodes=2", true),
    ("--cluster-cidr=10.8.0.0/16", true), ("--ca-validity=99999h", true),
  ])
  func `a flag that an existing cluster cannot change is rejected before anything is written`(
    argument: String, isMultiHost: Bool
  ) throws {
    let cluster = try TemporaryCluster()
    let options = try ClusterOptions(arguments: [argument])
    let reason = isMultiHost ? " is a cluster-wide option" : " cannot be changed"
    expectError(containing: argument.prefix { $0 != "=" } + reason) {
      let plan: ClusterPlan = isMultiHost ? .of(.sample(1), servers: []) : .singleHost()
      try cluster.run(ClusterPlanner(options: options, earlier: plan).steps)
    }
    #expect(!Files.exists(cluster.directory.clusterFile))
  }
}
