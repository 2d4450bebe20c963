import Base
import JSON
import KubeClientCore
import Testing

@testable import DockerCore

@Suite struct ServicePlanTests {
  var swarm = FakeSwarm()

  @Test(arguments: [
    ("node.role==manager", "kubernetes.io/hostname In n1"),
    ("node.role==worker", "kubernetes.io/hostname NotIn n1"),
    ("node.id!=abc2", "kubernetes.io/hostname NotIn n2"),
    ("node.platform.arch==x86_64", "kubernetes.io/arch In amd64"),
    ("node.labels.disk.type==SSD", "disk.type In SSD"),
  ])
  mutating func `a constraint becomes a node affinity`(constraint: String, expected: String) throws
  {
    let pod = try swarm.run("--constraint \(constraint)").workload[at: "spec.template.spec"]
    let required = pod[at: "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution"]
    let term = required[at: "nodeSelectorTerms"].elements[0][at: "matchExpressions"].elements[1]
    let words = [term[at: "key"], term[at: "operator"]] + term[at: "values"].elements
    #expect(words.map(\.plainText).joined(separator: " ") == expected)
  }

  @Test(arguments: [
    ("", "0", "1"), ("--update-order start-first --update-parallelism 2", "2", "0"),
    ("--update-parallelism 0", "0", "100%"),
  ])
  mutating func `update order and parallelism set the limits of the rolling update`(
    flags: String, surge: String, unavailable: String
  ) throws {
    let bounds = try swarm.run(flags).workload[at: "spec.strategy.rollingUpdate"]
    #expect(bounds.entries == ["maxSurge": surge, "maxUnavailable": unavailable])
  }

  @Test(arguments: [
    ("--constraint node.role=manager", "ATTRIBUTE==VALUE"), ("-p 6443:80", "a system service"),
    ("-p 127.0.0.1:80:80", "on all nodes"), ("--mode replicated-job", "always restart"),
    ("--mode global --mount src=data,dst=/data", "a named volume in a global service"),
    ("--secret key", "no such secret"),
    ("--mount dst=/data,sorce=data", "did you mean `source`"), ("--replicas -1", "an integer"),
    ("--mount src=data,dst=/data --constraint node.labels.disk==ssd", "no active node"),
  ])
  mutating func `unsupported service flags are rejected`(flags: String, expectedMessage: String) {
    let error = #expect(throws: (any Error).self) { try swarm.run(flags) }
    #expect(error.map { "\($0)".contains(expectedMessage) } == true)
  }

  @Test(arguments: [
    ("", false), ("--replicas 5", false), ("--label-add a=b", false),
    ("--publish-add 81:81", false),
    ("--force", true), ("--env-rm HOME", true), ("--image nginx:2", true),
  ])
  mutating func `tasks are replaced only if their template changes`(flags: String, replaces: Bool)
    throws
  {
    try swarm.run("-e HOME -p 80:80")
    let plan = try swarm.run(flags)
    #expect(plan.isUpdate == replaces)
  }

  @Test mutating func `Services that are obsolete or gain a virtual IP are deleted first`() throws {
    try swarm.run("-p 8080:80")
    let plan = try swarm.run("--publish-rm 80 --expose-add 80")
    #expect(plan.obsolete.map(\.name) == ["web", "web-mesh"])
  }

  @Test mutating func `the routing mesh is updated when the nodes change`() throws {
    try swarm.run("-p published=53,target=53,protocol=udp")
    #expect(RoutingMesh(swarm.state).repairWrites.isEmpty)
    swarm.state.nodes = FakeSwarm.nodes(1)
    #expect(
      RoutingMesh(swarm.state).repairWrites.map(\.body) == [
        ["spec": ["externalIPs": ["192.0.2.1"]]]
      ])
  }

  @Test mutating func `a service annotation with a newer format version is rejected`() throws {
    let text = try swarm.run("").workload.text().replacing(#"version\":1"#, with: #"version\":2"#)
    #expect(throws: SwarmError.unreadableRecord(workload: "swarm/web")) {
      try SwarmService(JSONValue(parsing: Bytes(text)))
    }
  }

  @Test func `random flags are rejected, or produce a spec that survives a round trip`() throws {
    let parts = [
      "", "1", "80", "s", "=", ",", ":", ".", "/", "-", "target=", "node.id==", "é", "9999999999",
    ]
    var random = PRNG(seed: 23)
    var acceptedCount = 0
    for option in ServiceOption.all.flatMap({ repeatElement($0, count: 20) }) {
      let value = (0...random.randomBelow(3)).map { _ in parts[random.randomBelow(parts.count)] }
        .joined()
      var swarm = FakeSwarm()
      guard let first = try? swarm.run("--\(option.flag)=\(value)") else { continue }
      let second = try swarm.run("")
      #expect(second.spec == first.spec && !second.isUpdate, "--\(option.flag)=\(value)")
      acceptedCount += 1
    }
    #expect(acceptedCount > 200)
  }

  @Test func `all arguments after the image are its command`() {
    var flags = FlagSet(command: "create")
    SwarmServiceSpec.declareFlags(in: &flags, forUpdate: false)
    let split = flags.split(
      dockerArguments: ["-te", "A", "--init", "busybox", "ls", "-tl"], hasCommand: true)
    #expect(split.own == ["-t", "-e", "A", "--init", "busybox"])
    #expect(split.command == ["ls", "-tl"])
  }
}
