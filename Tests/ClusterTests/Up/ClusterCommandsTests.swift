import Base
import CommandKit
import Daemons
import JSON
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `Component command lines` {
  let cluster: TemporaryCluster
  var directory: ClusterDirectory { cluster.directory }

  init() throws { cluster = try TemporaryCluster() }

  func table(_ plan: ClusterPlan) throws -> ProcessTable {
    try ClusterCommandLines(
      plan, environment: HostEnvironment(of: plan, in: directory), program: "/bin/keelson"
    ).table
  }

  /// Parses a command line with the flags that its component declares.
  func flags(of row: ProcessTable.Row) throws -> FlagValues {
    let commands: [Command] = [
      .storeServe, .apiServer, .controllerManager, .scheduler, .agent, .proxy, .dns, .hostAgent,
    ]
    // The program removes the flag that only root's command lines end with.
    let words = row.command.dropFirst().drop { $0 == "store" }.prefix {
      $0 != ComponentUser.flag
    }
    let command = try #require(commands.first { $0.name == words.first })
    return try command.parse(Array(words.dropFirst()))
  }

  func flags(of name: String, in plan: ClusterPlan) throws -> FlagValues {
    try flags(of: try #require(try table(plan)[name]))
  }

  @Test func `every component accepts its command line`() throws {
    for seed: UInt64 in 0..<60 {
      let rows = try table(.generated(seed: seed)).rows
      #expect(Set(rows.map(\.name)).count == rows.count, "seed \(seed)")
      for row in rows { #expect(try flags(of: row).operands == [], "seed \(seed)") }
    }
  }

  @Test func `every certificate and key that a component uses is issued`() throws {
    for seed: UInt64 in 0..<60 {
      let plan = ClusterPlan.generated(seed: seed)
      let names =
        try LeafCertificateSpec.all(of: plan, in: directory).map(\.name)
        + plan.domains.map(\.caName)
      let issued =
        names.flatMap { [directory.certificateFile($0), directory.privateKeyFile($0)] }
        + [
          directory.privateKeyFile("service-accounts"), directory.publicKeyFile("service-accounts"),
        ]
      let used = try table(plan).rows.flatMap(\.arguments).filter { $0.hasPrefix(directory.pki) }
      #expect(!used.isEmpty && Set(used).subtracting(issued) == [], "seed \(seed)")
    }
  }

  @Test func `the members of a single host listen on loopback and list each other`() throws {
    let member = try flags(of: "s2", in: .singleHost(members: 3))
    #expect(member.text("listen-client-urls") == "https://127.0.0.1:22379")
    #expect(member.text("listen-node-urls") == "https://127.0.0.1:22381")
    #expect(
      member.text("initial-cluster")
        == "s1=https://127.0.0.1:12380,s2=https://127.0.0.1:22380,s3=https://127.0.0.1:32380")
    #expect(member.text("data-dir") == directory.path + "/store/s2")
  }

  @Test func `a member never starts a new store once another host has a member`() throws {
    func state(others: [Host]) throws -> String {
      try flags(of: "h1-store", in: .of(.sample(1), servers: [.sample(1)] + others))
        .text("initial-cluster-state")
    }
    #expect(try state(others: []) == "new")
    #expect(try state(others: [.sample(2, .controlPlane)]) == "new")
    #expect(try state(others: [.sample(2, .store)]) == "existing")
  }

  @Test func `each port of a member requires a certificate of its own trust domain`() throws {
    let member = try flags(of: "s1", in: .singleHost())
    #expect(member.boolean("client-cert-auth") && member.boolean("peer-client-cert-auth"))
    #expect(member.text("trusted-ca-file") == directory.certificateFile("client-ca"))
    #expect(member.text("peer-trusted-ca-file") == directory.certificateFile("peer-ca"))
    #expect(member.text("node-trusted-ca-file") == directory.certificateFile("node-ca"))
  }

  @Test(arguments: [false, true])
  func `with a single CA, store peers are checked by CN and CSR signing is disabled`(
    hasSingleCA: Bool
  ) throws {
    var plan = ClusterPlan.singleHost()
    if hasSingleCA { plan.useSingleCA() }
    #expect(try flags(of: "s1", in: plan).isGiven("peer-cert-allowed-cn") == hasSingleCA)
    let manager = try flags(of: "controller-manager-1", in: plan)
    #expect(manager.isGiven("cluster-signing-key-file") == !hasSingleCA)
    let port = hasSingleCA ? 12379 : 12381
    #expect(
      try flags(of: "n1", in: plan).repeatedValues("endpoints") == ["https://127.0.0.1:\(port)"])
  }

  @Test func `members get the saved quota, and the encryption key once it exists`() throws {
    var plan = ClusterPlan.singleHost()
    #expect(try !flags(of: "s1", in: plan).isGiven("encryption-key-file"))
    try write("none\n", to: directory.privateKeyFile("store-encryption"))
    plan.storeQuotaBytes = 8 << 30
    let member = try flags(of: "s1", in: plan)
    #expect(member.text("encryption-key-file") == directory.pki + "/store-encryption.key")
    #expect(member.integer("quota-backend-bytes") == 8 << 30)
  }

  @Test func `the user's agent flags override the generated ones`() throws {
    var plan = ClusterPlan.singleHost(nodes: 2)
    plan.nodeSettings.agentFlags = ["--port=4000"]
    #expect(try flags(of: "n2", in: plan).integer("port") == 4000)
  }

  @Test func `adding a server changes only the server addresses in a node's command lines`() throws
  {
    func arguments(_ servers: [Host]) throws -> [String] {
      try table(.of(.sample(5, .node), servers: servers)).rows.flatMap(\.arguments)
    }
    let before = try arguments([.sample(1), .sample(2)])
    let after = try arguments([.sample(1), .sample(2), .sample(3)])
    try #require(before.count == after.count)
    let changed = before.indices.filter { before[$0] != after[$0] }.map { before[$0 - 1] }
    #expect(Set(changed) == ["--endpoints", "--api-servers"])
  }

  @Test func `the process table is read back as it was written`() throws {
    for seed: UInt64 in 0..<20 {
      var table = try table(.generated(seed: seed))
      table.rows.append(.init(name: "monitor", arguments: ["/k", "", "a \"b\"\n"], isAddOn: true))
      #expect(try ProcessTable(decoding: table.encoded) == table)
    }
  }

  @Test(arguments: [("", ["/k"]), ("../a", ["/k"]), ("a", []), ("a", ["k"])])
  func `a process needs a file name as its name, and an absolute program path`(
    name: String, arguments: [String]
  ) {
    let table = ProcessTable(rows: [.init(name: name, arguments: arguments)], program: nil)
    #expect(throws: ClusterFileError.invalid(field: "processes")) {
      try ProcessTable(decoding: table.encoded)
    }
  }

  @Test func `only the control plane runs as static pods, with dollar signs escaped`() throws {
    var plan = ClusterPlan.singleHost()
    (plan.hasStaticPods, plan.apiServerFlags) = (true, ["--oidc-client-id=$(A)"])
    try Files.replace(directory.clusterFile, with: plan.encoded)
    try cluster.run(HostProcesses.writeFiles(program: "/bin/keelson"))
    let manifests = directory.nodePath("n1") + "/manifests"
    #expect(
      try Files.list(manifests).sorted()
        == ["apiserver-1.yaml", "controller-manager-1.yaml", "scheduler-1.yaml"])
    #expect(try Files.read(manifests + "/apiserver-1.yaml").text.contains("-id=$$(A)"))
  }
}
