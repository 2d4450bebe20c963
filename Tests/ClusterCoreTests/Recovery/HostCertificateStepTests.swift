import Base
import EtcdAPI
import Testing

@testable import ClusterCore
@testable import Simulator

private let day = Duration.seconds(86_400)

@Suite struct `Renewing a host's certificates` {
  private let cluster: TestCluster

  init() throws { cluster = try PreparedHosts.pair.start() }

  private func certificate(_ host: Int) -> SimulatedCertificate? {
    cluster.world.hosts[host].disk.certificate
  }

  private func certificates(_ host: Int) throws -> HostCertificates {
    HostCertificates(try cluster.plan(host))
  }

  @Test(arguments: [0, 1], [(240, false), (245, true), (800, true)])
  func `a certificate is renewed after two thirds of a year, even if it has expired`(
    host: Int, age: (days: Int, isDue: Bool)
  ) throws {
    let old = certificate(host)
    cluster.world.advanceTime(by: day * age.days)
    // The control plane host needs a valid certificate to answer the node.
    if host == 1 { try cluster.run(certificates(0).renew()) }
    let state = try cluster.run(certificates(host).renew(), on: host)
    #expect((certificate(host) != old) == age.isDue)
    #expect(cluster.names.contains("peer.call") == (age.isDue && host == 1))
    #expect(state.certificates.outcome.nextDue == certificate(host)?.lifetime.renewalTime)
  }

  @Test(arguments: [0, 1])
  func `the user can renew certificates that are not due, and the CAs stay`(host: Int) throws {
    let authorities = cluster.store.records.authorities
    cluster.world.advanceTime(by: day)
    try cluster.run(certificates(host).renew(all: true), on: host)
    #expect(certificate(host)?.lifetime.start == cluster.world.clock.wall)
    #expect(cluster.world.hosts[host].disk.authorities == authorities)
  }

  @Test func `a renewal on a control plane host may neither rotate nor create a CA`() throws {
    try cluster.run(certificates(0).prepare())
    let options = cluster.effects.compactMap {
      if case .keys(.sync(_, let options)) = $0 { options } else { nil }
    }
    #expect(options.map(\.scope) == [.leaves] && options.map(\.createsMissingCAs) == [false])
  }

  @Test func `a node whose clock is far ahead gets an error that names the clocks`() throws {
    cluster.world.hosts[1].clockOffsetMilliseconds = (day * 300).milliseconds
    #expect(try cluster.failure(of: certificates(1).renew(), on: 1).contains("clocks"))
    #expect(cluster.names.count { $0 == "peer.call" } == 1)
  }

  @Test func `a certificate that only lacks a name is requested, and kept if that fails`() throws {
    cluster.powerOff(0)
    cluster.script = { effect, state in
      if case .keys(.checkRenewal) = effect { state.certificates.hasAllNames = false }
      return false
    }
    let state = try cluster.run(certificates(1).renew(), on: 1)
    #expect(cluster.names.contains("peer.call"))
    #expect(state.certificates.outcome.nextDue == certificate(1)?.lifetime.renewalTime)
  }

  @Test func `a node starts without a renewal while the control plane is off`() throws {
    cluster.powerOff(0)
    cluster.world.advanceTime(by: day * 300)
    #expect(try cluster.failure(of: certificates(1).renew(), on: 1).contains("10.0.0.1"))
    try cluster.run(certificates(1).prepare(), on: 1)
    #expect(cluster.output.contains("not renewed yet"))
  }

  @Test func `a control plane host does not start if it cannot sign`() throws {
    cluster.world.hosts[0].clockOffsetMilliseconds = -day.milliseconds
    #expect(try cluster.failure(of: certificates(0).prepare()).contains("not valid yet"))
  }

  @Test func `a removed node gets no certificate`() throws {
    let (record, old) = (try #require(cluster.world.hosts[1].record), certificate(1))
    try cluster.run(.withStore(of: cluster.plan(), .remove(record)))
    cluster.world.advanceTime(by: day)
    #expect(try cluster.failure(of: certificates(1).renew(all: true), on: 1).contains("removed"))
    #expect(certificate(1) == old)
  }

  @Test(arguments: [true, false])
  func `a single host reports a missing CA unless the cluster is new`(isNew: Bool) throws {
    cluster.script = { effect, state in
      guard case .keys(.sync(_, let options)) = effect else { return false }
      state.certificates.outcome.domainsWithNewCA = options.createsMissingCAs ? [.api] : []
      return true
    }
    let single = HostCertificates(ClusterPlan(token: "cluster", members: [], nodes: ["n1"]))
    try cluster.run(single.prepare(isNew: isNew))
    #expect(cluster.output.contains("api-ca: was missing") == !isNew)
    #expect(try cluster.run(single.renew()).certificates.outcome.domainsWithNewCA.isEmpty)
  }
}

@Suite struct `The schedule of certificate checks` {
  private var state = SimulatedMachine(name: "h0", address: .loopback).files.environment.state

  /// Runs the job at a time, and returns whether it has checked the certificates.
  private mutating func checks(at seconds: Int64, nextDue: Int64 = 1 << 40) throws -> Bool {
    state.clock.wall = WallTime(milliseconds: seconds * 1000)
    let sync = HostStep.keys(.readCAs).check {
      $0.certificates.outcome.nextDue = WallTime(milliseconds: nextDue * 1000)
    }
    var (task, count) = (HostTask(HostCertificates.whenDue(sync), state: state), 0)
    while try task.nextEffect() != nil { count += 1 }
    state = task.state
    return count > 0
  }

  @Test(arguments: [(5001, false), (8599, false), (8600, true), (4999, true)])
  mutating func `the files are checked after an hour, or when the clock was set back`(
    seconds: Int64, isExpected: Bool
  ) throws {
    #expect(try checks(at: 5000))
    #expect(try checks(at: seconds) == isExpected)
  }

  @Test mutating func `the job looks at the clock every ten seconds, and wakes at the due time`()
    throws
  {
    _ = try checks(at: 5000, nextDue: 5013)
    #expect(state.delay == .seconds(10))
    #expect(try !checks(at: 5010) && state.delay == .seconds(3))
    #expect(try checks(at: 5013))
  }

  @Test mutating func `a trigger causes a check at once, but a past due time no busy loop`() throws
  {
    _ = try checks(at: 5000)
    state.memory.isTriggered = true
    #expect(try checks(at: 5001, nextDue: 0))
    #expect(state.delay == .seconds(1))
  }
}

extension HostEnvironment {
  fileprivate var state: HostState { HostState(self, at: SimulatedCluster().clock) }
}

@Suite struct `Rotating the CAs of a multi-host cluster` {
  private let cluster: TestCluster

  init() throws { cluster = try PreparedHosts.pair.start() }

  private var stored: SimulatedCABundle? {
    cluster.world.bundle(of: cluster.store.records.authorities)
  }

  private func rotate(on host: Int = 0) throws -> HostStep {
    HostCertificates(try cluster.plan(host)).rotate([.common])
  }

  @Test func `three commands replace the CA, and the node can connect after each`() throws {
    let old = try #require(stored?.signer)
    for expected in [CARotationState.Step.introduce, .promote, .retire(0)] {
      let outcome = try cluster.run(rotate()).certificates.outcome
      #expect(outcome.steps.map(\.step) == [expected])
      #expect(cluster.world.canConnectToMember(1, 0))
    }
    cluster.runAgents(for: .seconds(4))
    #expect(stored?.all.contains(old) == false)
    #expect(cluster.world.hosts.allSatisfy { $0.disk.certificate?.signer == stored?.signer })
  }

  @Test func `the second step waits 20 seconds for a host that is off, and names it`() throws {
    cluster.powerOff(1)
    try cluster.run(rotate())
    let (before, start) = (cluster.store.records.authorities, cluster.world.clock.instant)
    let failure = try cluster.failure(of: rotate())
    #expect(failure.contains("cluster: h1\n") && failure.contains("--force"))
    #expect((.seconds(20) ..< .seconds(30)).contains(cluster.world.clock.instant - start))
    #expect(cluster.store.records.authorities == before)
  }

  @Test func `a worker node neither rotates nor replaces CAs`() throws {
    let changes = cluster.world.changes
    for step in [try rotate(on: 1), HostCertificates(try cluster.plan(1)).replaceInvalidCAs] {
      #expect(cluster.failure(of: step, on: 1).contains("one of these hosts: h0"))
    }
    #expect(cluster.world.changes == changes)
  }

  @Test func `a host that loses a race keeps none of the CAs that it has staged`() throws {
    let before = cluster.world.hosts[0].disk.authorities
    cluster.script = { [unowned cluster] effect, _ in
      if case .store(.commit) = effect {
        cluster.store.set(ClusterRecords.authoritiesKey, to: before?.json)
      }
      return false
    }
    #expect(try cluster.failure(of: rotate()).contains("at the same time"))
    #expect(cluster.world.hosts[0].disk.authorities == before)
    #expect(cluster.store.records.authorities == before)
  }

  @Test func `a store without CAs is an error that says how to upload them`() throws {
    cluster.store.set(ClusterRecords.authoritiesKey, to: nil)
    #expect(try cluster.failure(of: rotate()).contains("run 'keelson up' on the host"))
  }

  @Test func `a host is never ahead of the store, wherever the command is killed`() throws {
    let start = cluster.world
    try cluster.run(rotate())
    for limit in PreparedHosts.killPoints(in: cluster) {
      cluster.world = start
      _ = try? cluster.run(rotate(), killedAfter: limit)
      let local = cluster.world.hosts[0].disk.authorities
      #expect([start.hosts[0].disk.authorities, cluster.store.records.authorities].contains(local))
    }
  }

  @Test func `a host whose clock is far ahead cannot start a rotation`() throws {
    let cluster = try PreparedHosts.four.start()
    let before = cluster.store.records.authorities
    cluster.world.hosts[0].clockOffsetMilliseconds = (day * 2500).milliseconds
    let certificates = HostCertificates(try cluster.plan())
    _ = cluster.failure(of: [certificates.renew(), certificates.rotateIfDue(with: nil)])
    #expect(cluster.store.records.authorities == before)
  }

  @Test func `the agents introduce a new CA after two thirds of ten years`() throws {
    let old = try #require(stored?.signer)
    let certificates = HostCertificates(try cluster.plan())
    cluster.world.advanceTime(by: day * 2430)
    let state = try cluster.run([certificates.renew(), certificates.rotateIfDue(with: nil)])
    #expect(stored?.all == [old] && state.certificates.outcome.nextDue == old.lifetime.renewalTime)
    cluster.world.advanceTime(by: day * 4)
    cluster.runAgents(for: .seconds(16))
    #expect(stored?.all.count == 2 && stored?.signer == old)
    #expect(cluster.world.hosts[1].disk.authorities == cluster.store.records.authorities)
  }

  // MARK: - CAs that are not valid

  @Test func `valid CAs are not replaced`() throws {
    let changes = cluster.world.changes
    try cluster.run(HostCertificates(cluster.plan()).replaceInvalidCAs)
    #expect(cluster.world.changes == changes)
  }

  @Test func `expired CAs are replaced without the store, and the host agent uploads them`() throws
  {
    cluster.powerOff(1)
    let old = try #require(stored?.signer)
    cluster.world.advanceTime(by: day * 4000)
    try cluster.run(HostCertificates(cluster.plan()).replaceInvalidCAs)
    #expect(!cluster.names.contains { $0.hasPrefix("store.") })
    cluster.runAgents(for: .seconds(4))
    #expect(stored?.signer.lifetime.isValid(at: cluster.world.clock.wall) == true)
    // The node needs the old CA to request a new certificate.
    #expect(stored?.all.contains(old) == true)
  }

  @Test func `a replacement without the host's copy of the CAs names the file`() throws {
    cluster.world.hosts[0].disk.authorities = nil
    let failure = try cluster.failure(of: HostCertificates(cluster.plan()).replaceInvalidCAs)
    #expect(failure.contains("/k/pki/authorities.json") && failure.contains("another host"))
  }
}
