import Base
import CommandKit
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `Host settings` {
  let cluster: TemporaryCluster
  var fileContents: [String: Bytes] {
    get throws {
      try cluster.run(HostSettings(.singleHost()).withLocalValues { _, _, _ in [] }).settingFiles
        .mapValues(\.contents)
    }
  }

  init() throws { cluster = try TemporaryCluster() }

  @Test func `settings are read back as they were set, and empty values restore the defaults`()
    throws
  {
    let values = [
      "agent-flag.cluster-dns": "--cluster-dns=192.0.2.1\n--cluster-dns=192.0.2.2",
      "apiserver-flag.log-level": "--log-level=debug", "quota-backend-bytes": "8388608",
      "proxy-mode": "ipvs", "overlay": "wireguard", "dns-stub-domain": "a=192.0.2.1,b=192.0.2.2",
      "trusted-cidr": "192.0.2.0/24,2001:db8::/32",
    ]
    for (key, value) in values {
      var plan = ClusterPlan.singleHost()
      plan.setSettingValues([key: value])
      #expect(try ClusterPlan(decoding: plan.encoded).settingValues == [key: value])
      plan.setSettingValues([key: ""])
      #expect(plan == .singleHost(), "\(key)")
    }
  }

  @Test func `a setting replaces only the flag of the same name, and only for its own component`() {
    var plan = ClusterPlan.singleHost()
    plan.nodeSettings.agentFlags = ["--log=a", "--log-level=info", "--log=b"]
    plan.apiServerFlags = ["--log=a"]
    plan.setSettingValues(["agent-flag.log": "--log=c"])
    #expect(plan.nodeSettings.agentFlags == ["--log-level=info", "--log=c"])
    #expect(plan.apiServerFlags == ["--log=a"])
  }

  @Test func `a joining host overrides agent flags, and inherits no labels or taints`() {
    var node = NodeSettings()
    node.agentFlags = [
      "--max-pods=5", "--log-level=debug", "--node-labels=a=b",
      "--register-with-taints=a:NoSchedule",
    ]
    node.inheritAgentFlags(overriddenBy: ["--max-pods=9"])
    #expect(node.agentFlags == ["--log-level=debug", "--max-pods=9"])
  }

  @Test func `only the known settings files are written or deleted`() throws {
    try write("plan", to: cluster.directory.clusterFile)
    try write("old", to: cluster.directory.schedulerFile)
    try cluster.run(
      HostSettings.writeFiles(
        ["registries.yaml", "scheduler.yaml", "cluster.json", "../other"],
        ["registries.yaml": "new", "../other": "new"], in: cluster.directory))
    #expect(try fileContents == ["registries.yaml": "new"])
    #expect(Files.exists(cluster.directory.clusterFile) && !Files.exists(cluster.file("other")))
  }

  @Test func `a joining host adopts the settings, and the files that its roles need`() throws {
    var shared = ClusterSettings()
    shared.id = "1"
    shared.set("agent-flag.max-pods", to: "--max-pods=9", local: nil)
    for name in ["registries.yaml", "scheduler.yaml"] {
      shared.set(name, to: name.sha256Digits, local: nil)
      shared.files[name] = Base64.encode(Bytes(name))
    }
    let settings = HostSettings(.of(.sample(2, .node), servers: []))
    let plan = try cluster.run(settings.saveWithInitialSettings(shared.limited(to: .node))).files
      .plan
    #expect(plan?.nodeSettings.agentFlags == ["--max-pods=9"])
    #expect(try fileContents == ["registries.yaml": "registries.yaml"])
  }
}
