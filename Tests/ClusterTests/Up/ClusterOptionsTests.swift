import Base
import ClusterCore
import CommandKit
import Linux
import Testing

@testable import Cluster

@Suite struct `The options of keelson up` {
  func applying(_ arguments: [String], to base: ClusterPlan = .singleHost()) throws -> ClusterPlan {
    var plan = base
    try ClusterOptions(arguments: arguments).apply(to: &plan)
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

  @Test func `a new list of component flags replaces the saved one, and an empty one clears it`()
    throws
  {
    let first = try applying(["--agent-flag=max-pods=5", "--apiserver-flag=history-retention=1d"])
    let second = try applying(["--agent-flag", "--restart-backoff=1s"], to: first)
    #expect(second.nodeSettings.agentFlags == ["--restart-backoff=1s"])
    #expect(second.apiServerFlags == ["--history-retention=1d"])
    let cleared = try applying(["--agent-flag=", "--apiserver-flag="], to: second)
    #expect(cleared.nodeSettings.agentFlags.isEmpty && cleared.apiServerFlags.isEmpty)
  }

  @Test(arguments: [
    "--members=0", "--members=2", "--members=7", "--nodes=-1", "--nodes=101", "--api-servers=0",
    "--api-servers=6", "--pki=other", "--runtime=docker", "--quota-backend-bytes=4194303",
    "--cluster-cidr=10.0.0.0/24", "--cluster-cidr=10.0.0.0", "--node-cidr=10.0.0.0/26",
    "--tls-san=a b", "--ca-validity=35039h", "--certificate-validity=0s", "--agent-flag=max-pods",
    "--agent-flag=unknown=1", "--agent-flag=max-pods=many", "--apiserver-flag=log-level",
    "--apiserver-flag=log-level=loud", "--apiserver-flag=history-retention=soon",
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
    let planning = ClusterPlanner(
      directory: cluster.directory, options: try ClusterOptions(arguments: [argument]),
      steps: StepPrinter())
    let reason = isMultiHost ? " is a cluster-wide option" : " cannot be changed"
    expectError(containing: argument.prefix { $0 != "=" } + reason) {
      try planning.preparePlan(from: isMultiHost ? .of(.sample(1), servers: []) : .singleHost())
    }
    #expect(!Files.exists(cluster.directory.clusterFile))
  }
}
