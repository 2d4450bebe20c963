import Base
import ClusterCore
import Testing

private func time(_ seconds: Int) -> Instant {
  Instant(nanoseconds: Int64(seconds) * 1_000_000_000)
}

@Suite struct `The periodic network checks` {
  @Test(arguments: [1, 2, 4, 5, 200])
  func `a node tests at most three peers at a time, and every peer eventually`(count: Int) {
    let others = (1..<count).map { "n\($0)" }
    var checks = NetworkChecks(node: "n1a")
    let rounds = (0..<count).map { _ in checks.peersToTest(among: others) }
    #expect(rounds.allSatisfy { Set($0).count == min(3, others.count) && $0.count <= 3 })
    #expect(Set(rounds.joined()) == Set(others))
  }

  @Test func `a failure is reported only if it persists, and the failing peer is tested again`() {
    var checks = NetworkChecks(node: "a")
    let others = ["b", "c", "d", "e", "f"]
    let peer = checks.peersToTest(among: others)[2]
    for second in [0, 3, 6, 19, 20] {
      checks.record([.podToPeer(peer): "lost", .dns: second == 6 ? nil : "lost"], at: time(second))
      let subjects = checks.problems(at: time(second), peerFix: "").map(\.subject)
      #expect(
        subjects == (second == 20 ? [peer] : []) && checks.peersToTest(among: others)[2] == peer)
    }
  }

  @Test(arguments: [false, true])
  func `an unreachable Ingress port is reported only if it has worked before`(hasWorked: Bool) {
    var checks = NetworkChecks(node: "a")
    for second in [0, 10, 20, 30] {
      let reason: String? = hasWorked && second == 0 ? nil : "lost"
      checks.record([.ingress(node: "b", port: 80): reason], at: time(second))
    }
    #expect(checks.problems(at: time(30), peerFix: "").isEmpty != hasWorked)
  }
}

@Suite struct `The test of the pod network` {
  @Test(arguments: [(failures: 2, passes: true), (3, false)])
  func `each probe gets three attempts after its timeout, and the pods are removed`(
    failures: Int, passes: Bool
  ) throws {
    let cluster = TestCluster(emptyHosts: 1)
    var attempts = [0, 0]
    cluster.script = { effect, host in
      if case .peer(.testPodNetwork) = effect { host.network.podTest = (2, "reached") }
      guard case .network(.probePodNetwork(let index)) = effect else { return false }
      attempts[index] += 1
      if attempts[index] <= failures { throw CommandError("lost") }
      return true
    }
    let plan = ClusterPlan(token: "", members: [], nodes: [])
    let host = try? cluster.run(
      .testPodNetwork(of: plan, includesOtherHosts: false, timeout: .zero))
    #expect((host != nil) == passes && attempts == [3, passes ? 3 : 0])
    #expect(cluster.names.last == "network.endPodTest")
  }
}

@Suite struct `Add-on failover` {
  @Test func `the first live host runs an add-on while its usual host is down, and briefly after`()
  {
    var decisions = ["b": AddOnFailoverDecider(), "c": AddOnFailoverDecider()]
    var running: Set<String> = []
    for second in stride(from: 0, through: 200, by: 10) {
      let live: Set<String> = (10..<100).contains(second) ? ["b", "c"] : ["a", "b", "c"]
      for own in ["b", "c"] {
        let step = decisions[own]?.nextStep(
          localHost: own, owner: "a", liveHosts: live, isRunning: running.contains(own),
          at: time(second))
        if step == .start { running.insert(own) }
        if step == .stop { running.remove(own) }
      }
      #expect(running == ((30..<160).contains(second) ? ["b"] : []), "\(second) s")
    }
  }
}
