import Base
import EtcdAPI
import JSON
import Objects
import Registry
import Testing

@testable import ClusterCore

@Suite struct `Waiting for processes` {
  let host: JobTestHost
  let readiness: HostReadiness
  let directory = JobTestHost.directory

  init() throws {
    host = try JobTestHost(members: 3)
    readiness = HostReadiness(host.plan)
  }

  @Test(arguments: ["apiserver-1", "scheduler-1", "n1", "keeper", "addon-monitoring"])
  func `a process that does not run is not ready, whatever an earlier wait has seen`(name: String)
    throws
  {
    (host.processes[name], host.state.readiness) = (nil, .ready)
    let error = try host.failure(of: readiness.awaitProcess(name))
    #expect(error.message == "\(name) is not serving: not running")
    #expect(host.elapsed == .seconds(20))
  }

  @Test func `a wait ends as soon as a server passes its probe`() throws {
    let end = host.state.clock.instant + .seconds(3)
    host.script = { effect, state in
      guard case .peer(.probeAPIServer) = effect, state.clock.instant < end else { return false }
      state.readiness = .notReady("loading")
      return true
    }
    try host.run(readiness.awaitProcess("apiserver-1"))
    #expect(host.elapsed == .seconds(3))
  }

  @Test func `the proxy and the DNS server are probed, and the failed checks are shown`() throws {
    let daemons = try #require(host.plan.activeNetwork(in: directory)).daemons
    try #require(daemons.count == 2)
    host.script = { effect, state in
      guard case .peer(.probeDaemon(_, let daemon)) = effect else { return false }
      state.readiness = .notReady("\(daemon.name) has no rules\nno store")
      return true
    }
    for name in daemons.map(\.name) {
      let error = try host.failure(of: readiness.awaitProcess(name))
      #expect(error.message == "\(name) is not ready: \(name) has no rules; no store")
    }
  }

  @Test(arguments: [
    ("7 42 boot\n", true), ("7 41 boot\n", false), ("7 421 boot\n", false), ("17 42 boot\n", false),
    ("", false),
  ])
  func `an agent is ready only if the session file names its own process`(
    session: String, isReady: Bool
  ) throws {
    for (name, file) in [("n1", "/k/nodes/n1/session"), ("keeper", "/k/run/keeper.session")] {
      (host.processes[name], host.files[file]) = (
        HostProcess(pid: 7, startTicks: 42), Bytes(session)
      )
      if isReady {
        try host.run(readiness.awaitProcess(name))
      } else {
        let error = try host.failure(of: readiness.awaitProcess(name))
        #expect(error.message.contains("has not connected to the store"))
      }
    }
  }

  @Test func `the candidacy of an earlier process does not make a component ready`() throws {
    let old = try #require(host.processes["scheduler-1"])
    try host.start("scheduler-1")
    host.script = { effect, state in
      guard case .store(.read) = effect else { return false }
      state.store.range.kvs = [.candidate("scheduler-\(old.pid)", for: "scheduler")]
      return true
    }
    let error = try host.failure(of: readiness.awaitProcess("scheduler-1"))
    #expect(error.message.contains("has not joined leader election"))
  }

  // MARK: - Members

  @Test func `a member is asked directly, because another one could answer for it`() throws {
    var endpoints: [[String]?] = []
    host.script = { effect, state in
      guard case .store(.readStatus) = effect else { return false }
      endpoints.append(state.store.connection?.endpoints)
      guard endpoints.count > 2 else { throw StoreError.timedOut(cause: nil) }
      return false
    }
    try host.run(readiness.awaitProcess("s2"))
    #expect(endpoints == Array(repeating: ["https://127.0.0.1:22379"], count: 3))
    #expect(host.state.store.connection == nil)
  }

  @Test(
    arguments: [(true, 1, "has not caught up"), (false, 0, "majority")] as [(Bool, UInt64, String)])
  func `a learner or a member without a leader is not serving`(
    isLearner: Bool, leader: UInt64, reason: String
  ) throws {
    host.script = { effect, state in
      (state.store.status.isLearner, state.store.status.leader) = (isLearner, leader)
      return effect.name == "store.readStatus"
    }
    let error = try host.failure(of: readiness.awaitProcess("s1"))
    #expect(error.message.hasPrefix("store member s1 is not serving"))
    #expect(error.message.contains(reason) && host.elapsed == .seconds(30))
  }

  // MARK: - Objects

  @Test func `the Service ranges are not ready while the default range is published`() throws {
    func publish(_ range: String) {
      host.objects[ObjectKey(.serviceCIDR, name: "kubernetes")] = [
        "apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR",
        "metadata": ["name": "kubernetes"], "spec": ["cidrs": [.string(range)]],
      ]
    }
    host.script = { effect, state in
      // Long sleeps keep the number of decoded objects low.
      if case .sleep = effect { state.clock.instant = state.clock.instant + .seconds(5) }
      return false
    }
    publish("192.168.0.0/24")
    #expect(try host.failure(of: readiness.awaitServiceRanges).advice.contains("/k/logs"))
    publish("\(host.plan.serviceRanges[0])")
    try host.run(readiness.awaitServiceRanges)
  }

  // MARK: - Errors

  @Test(arguments: [1, 5, 9])
  func `an error shows the last five lines of the log, and its path`(count: Int) {
    let log = (1...count).map { "line \($0)\n" }.joined()
    let error = readiness.error("failed", of: "n1", log: Bytes(log), in: directory)
    let lines = (max(1, count - 4)...count).map { "\n  | line \($0)" }
    #expect(error.message == "failed" + lines.joined())
    #expect(error.advice == "see /k/logs/n1.log")
  }

  @Test(arguments: [(false, "see /k/logs"), (true, "see /k/nodes/n1/pods/static-*/logs")])
  func `an error without a log does not name a missing file`(hasStaticPods: Bool, advice: String) {
    var plan = host.plan
    plan.hasStaticPods = hasStaticPods
    let error = HostReadiness(plan).error("failed", of: "apiserver-1", log: nil, in: directory)
    #expect(error.message == "failed" && error.advice == advice)
  }

  @Test func `an error names the user's file instead of the copy that the server reads`() {
    var plan = host.plan
    plan.apiServerFlags = ["--authentication-config=/etc/auth.yaml"]
    let log = Bytes("cannot parse /k/run/reloaded/authentication-config\n")
    let error = HostReadiness(plan).error("failed", of: "apiserver-1", log: log, in: directory)
    #expect(error.message.hasSuffix("cannot parse /etc/auth.yaml"))
  }
}
