import Base
import JSON
import Testing

@testable import ClusterCore

private func record(_ name: String, _ number: UInt32, _ roles: HostRoles = .all) -> Host {
  var host = Host(name: name, address: IPv4Address(bits: 0x0A00_0000 + number), roles: roles)
  host.uid = name + String(repeating: "0", count: Host.uidLength - name.count)
  (host.podRangeIndex, host.isServing) = (Int(number), roles.isServer)
  return host
}

private func time(day: Int64) -> WallTime { WallTime(milliseconds: day * 86_400_000) }

private func lifetime(_ start: Int64, _ end: Int64) -> CertificateLifetime {
  CertificateLifetime(start: time(day: start), end: time(day: end))
}

@Suite struct `Setup and start plans` {
  @Test func `a joining member gets certificates while the store is down, but a node does not`()
    throws
  {
    var (joining, node, history) = (
      record("b", 2, .store), record("n", 3, .node), HostMembershipHistory()
    )
    (joining.isServing, node.isServing) = (false, false)
    history.recordHosts(HostList([joining, node]), removed: [])
    func server(_ host: Host) throws -> Host? {
      try HostCertificateIdentity(name: host.name, uids: [host.uid])
        .serverRecord(in: HostList(), history: history)
    }
    #expect(try server(joining) == joining)
    #expect(try server(node) == nil)
  }

  @Test func `a repeated restore still remembers the servers that the first attempt replaced`() {
    var replaced = PreRestoreServers()
    replaced.add([record("a", 1), record("b", 2), record("n", 3, .node)])
    replaced = PreRestoreServers(replaced.json)
    replaced.add([])
    replaced.update(servers: HostList([record("new", 2)]))
    #expect(replaced.addresses == [record("a", 1).address])
  }
}

@Suite struct `CA rotation plans` {
  private func plan(day: Int64, reported: Int64?) -> CARotationPlan {
    var (plan, report) = (
      CARotationPlan(now: time(day: day), validity: CertificateValidity()),
      HostAgentReport(version: "")
    )
    report.caGeneration = reported
    let node = record("n", 2, .node)
    plan.hosts = .init([node], reports: [node.uid: report], generation: 2)
    return plan
  }

  private let introduced = CARotationState(
    signer: lifetime(0, 3650), successor: lifetime(2450, 6100))

  @Test(arguments: [1, nil] as [Int64?])
  func `a requested switch to the new CA waits for a host that lacks it`(reported: Int64?) throws {
    var plan = plan(day: 2451, reported: reported)
    #expect(throws: LifecycleError.rotationPending(hosts: ["n"])) {
      try plan.steps(from: introduced, isRequested: true)
    }
    plan.isForced = true
    #expect(try plan.steps(from: introduced, isRequested: true) == [.promote])
  }

  @Test func `a switch to the new CA does not wait for hosts that have it`() throws {
    let steps = try plan(day: 2451, reported: 2).steps(from: introduced, isRequested: true)
    #expect(steps == [.promote])
  }

  @Test
  func `an automatic switch waits at most half the old CA's remaining life for lagging hosts`() {
    #expect(plan(day: 2451, reported: 2).nextStepTime(from: introduced) == time(day: 2815))
    #expect(plan(day: 2451, reported: 1).nextStepTime(from: introduced) == time(day: 3050))
  }

  @Test func `a cluster that was off for years performs only one rotation step`() throws {
    let old = CARotationState(signer: lifetime(0, 3650))
    #expect(try plan(day: 3500, reported: 2).steps(from: old, isRequested: false) == [.introduce])
  }

  @Test func `a CA is replaced only if it has expired or is not yet valid`() {
    let steps = [9, 10, 3660].map {
      plan(day: $0, reported: 2).replacementSteps(from: CARotationState(signer: lifetime(10, 3660)))
    }
    #expect(steps == [[.introduce, .promote], [], [.introduce, .promote]])
  }
}
