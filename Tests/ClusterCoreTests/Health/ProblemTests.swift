import Base
import JSON
import Testing

@testable import ClusterCore

@Suite struct `The problems that components report` {
  private var snapshot = healthy()

  init() {
    for index in 0..<4 { snapshot.edit(index) { $0.hasTestPods = true } }
  }

  private mutating func report(
    _ kind: OperationalProblem.Kind, about subject: String, on index: Int
  ) {
    let problem = OperationalProblem(kind, subject: subject, "failed", fix: "fix it")
    snapshot.edit(index) { $0.problems.append(.init(problem, of: "p")) }
  }

  @Test(arguments: OperationalProblem.Kind.allCases)
  mutating func `every kind of problem survives a JSON round trip and needs action`(
    kind: OperationalProblem.Kind
  ) throws {
    report(kind, about: "c1", on: 3)
    let sent = try #require(snapshot.hosts[3].report)
    #expect(HostHealth(sent.json) == sent && ClusterHealth(snapshot).needsAction)
  }

  @Test(arguments: 0..<4, [false, true])
  mutating func `an isolated host is reported once`(broken: Int, isOneWay: Bool) {
    let names = snapshot.hosts.map(\.name)
    for other in 0..<4 where other != broken {
      report(.peerNetwork, about: names[other], on: broken)
      if !isOneWay { report(.peerNetwork, about: names[broken], on: other) }
    }
    #expect(ClusterHealth(snapshot).findings.map(\.host) == [names[broken]])
  }

  @Test mutating func `a host with a broken pod network is reported once, not again for its peers`()
  {
    report(.podNetwork, about: "", on: 3)
    report(.peerNetwork, about: "n1", on: 0)
    #expect(snapshot.ids == ["PodNetworkDown"])
  }

  @Test
  mutating func `a host that is off, starting or without test pods has no network fault`() {
    for name in ["c2", "c3", "n1"] { report(.peerNetwork, about: name, on: 0) }
    snapshot.edit(1) { $0.hasTestPods = false }
    snapshot.edit(2) { $0.uptimeSeconds = 3 }
    snapshot.powerOff(3)
    #expect(snapshot.ids == ["HostUnreachable"])
  }

  @Test mutating func `a problem that all nodes report about one object is one finding`() {
    for index in 0..<4 { report(.servedCertificateInvalid, about: "ingress/a/b", on: index) }
    let health = ClusterHealth(snapshot)
    #expect(health.findings(about: "ingress", namespace: "a", name: "b", node: "").count == 1)
    #expect(health.findings(about: "ingress", namespace: "c", name: "b", node: "").isEmpty)
  }

  @Test mutating func `a slow member on an overloaded host is not reported`() {
    (snapshot.members[1].failure, snapshot.members[1].servesReads) = (
      MemberHealth.slowResponse, false
    )
    #expect(snapshot.ids == ["StoreUnreachable"])
    snapshot.edit(1) { $0.isOverloaded = true }
    #expect(snapshot.ids == [])
  }

  @Test
  mutating func `a reboot is refused if the store would lose quorum, but not for a full volume`()
    throws
  {
    let host = Host(name: "c1", address: try #require(IPv4Address("192.0.2.1")), roles: .all)
    report(.volumeFull, about: "persistentvolumeclaim/a/b", on: 0)
    let check = RebootSafetyCheck(status: ClusterHealth(snapshot).json)
    #expect(check.degradation == nil && check.outageReason(without: host) == nil)
    let small = RebootSafetyCheck(status: ClusterHealth(healthy(controlHosts: 2)).json)
    #expect(small.outageReason(without: host) == "the store has no quorum")
    snapshot.powerOff(3)
    #expect(RebootSafetyCheck(status: ClusterHealth(snapshot).json).degradation != nil)
    #expect(RebootSafetyCheck(status: .null).degradation != nil)
  }
}
