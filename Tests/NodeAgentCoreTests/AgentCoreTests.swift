import Base
import EtcdAPI
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `The agent core on a hollow node` {
  @Test func `a pod is started and reported once, when it is running`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(1))
    #expect(harness.running("u1") == 1)
    #expect(try harness.phase("u1") == "Running")
    #expect(harness.reportCount("u1") == 1)
    let desired = try #require(harness.store.keys["/nodes/n1/desired/pods/u1"])
    #expect(try harness.report("u1")?["desiredRevision"]?.int64 == desired.modRevision)
    harness.advance(.seconds(600))
    #expect(harness.reportCount("u1") == 1)
  }

  @Test func `a pod that starts slowly is first reported as Pending`() throws {
    var harness = NodeHarness(seed: 5) { $0.runtime.startMillisecondsMax = 600_000 }
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(2))
    #expect(try harness.phase("u1") == "Pending")
    harness.advance(.seconds(600))
    #expect(try harness.phase("u1") == "Running")
    #expect(harness.reportCount("u1") == 2)
  }

  @Test func `the node's status report is written to the store`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.advance(.seconds(1))
    let entry = try #require(harness.store.keys["/nodes/n1/actual/node"])
    let report = try JSONValue(parsing: entry.value)
    #expect(report["status"]?["capacity"]?["pods"]?.string == "110")
    #expect(report["status"]?["allocatable"]?["ephemeral-storage"]?.string == "104857600Ki")
    #expect(report["isolation"]?["runtime"]?.string == "hollow")
  }

  /// A hollow node executes nothing, so an init container would never exit on its own.
  @Test func `init containers complete immediately, sidecars keep running, and the pod runs`()
    throws
  {
    var harness = NodeHarness()
    harness.start()
    let value = """
      {"metadata":{"name":"u1","uid":"u1"},"spec":{"initContainers":[{"name":"a","image":"x"},
      {"name":"side","image":"x","restartPolicy":"Always"},{"name":"b","image":"x"}],
      "containers":[{"name":"main","image":"x"}]}}
      """
    harness.store.put("/nodes/n1/desired/pods/u1", Bytes(value))
    harness.runUntilIdle()
    harness.advance(.seconds(2))
    #expect(try harness.phase("u1") == "Running")
    #expect(harness.node.runtime.running.map(\.container) == ["side", "main"])
    let initial = try harness.report("u1")?["status"]?["initContainerStatuses"]
    #expect(initial?[2]?["state"]?["terminated"]?["exitCode"]?.int64 == 0)
  }

  @Test func `a pod whose key is deleted is stopped, and its reported status is deleted`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(1))
    harness.deletePod("u1")
    harness.advance(.seconds(1))
    #expect(harness.running("u1") == 0 && harness.node.podUIDs.isEmpty)
    #expect(try harness.report("u1") == nil)
  }

  /// As in Kubernetes, a container that ignores SIGTERM is killed after the grace period, and a
  /// later, shorter grace period shortens the wait.
  @Test func `deletionGracePeriodSeconds is honoured, and shortened by a forced deletion`() {
    var harness = NodeHarness(seed: 3) { $0.runtime.stopMillisecondsMax = 1_000_000_000 }
    harness.start()
    harness.putPod("u1", grace: 3600)
    harness.advance(.seconds(1))
    let time: JSONValue = "2026-11-22T17:30:00Z"
    harness.putPod(
      "u1", grace: 3600,
      metadata: [("deletionTimestamp", time), ("deletionGracePeriodSeconds", 20)])
    harness.advance(.seconds(19))
    #expect(harness.running("u1") == 1)
    harness.putPod(
      "u1", grace: 3600,
      metadata: [("deletionTimestamp", time), ("deletionGracePeriodSeconds", 0)])
    harness.advance(.milliseconds(100))
    #expect(harness.running("u1") == 0)
  }

  @Test func `a pod that is being deleted is reported as terminated`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(1))
    harness.putPod("u1", metadata: [("deletionTimestamp", "2026-11-22T17:30:00Z")])
    harness.advance(.seconds(1))
    let report = try #require(try harness.report("u1"))
    let state = report["status"]?["containerStatuses"]?[0]?["state"]
    #expect(state?["terminated"]?["exitCode"]?.int64 == 143)
    #expect(report["status"]?["phase"]?.string == "Failed")
    #expect(
      report["desiredRevision"]?.int64
        == harness.store.keys["/nodes/n1/desired/pods/u1"]?.modRevision)
  }

  /// The kubelet reports ContainerStatusUnknown with exit code 137 for a container that it never
  /// started.
  @Test func `a pod deleted before it started is reported as terminated`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1", metadata: [("deletionTimestamp", "2026-11-22T17:30:00Z")])
    harness.advance(.seconds(1))
    let report = try #require(try harness.report("u1"))
    let state = report["status"]?["containerStatuses"]?[0]?["state"]
    #expect(state?["terminated"]?["reason"]?.string == "ContainerStatusUnknown")
    #expect(state?["terminated"]?["exitCode"]?.int64 == 137)
    #expect(report["status"]?["phase"]?.string == "Failed")
    #expect(harness.node.runtime.running.isEmpty)
  }

  @Test func `a pod deleted while its container is starting is reported as terminated`() throws {
    var harness = NodeHarness(seed: 5) { $0.runtime.startMillisecondsMax = 600_000 }
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(2))
    #expect(try harness.phase("u1") == "Pending")
    harness.putPod("u1", metadata: [("deletionTimestamp", "2026-11-22T17:30:00Z")])
    harness.advance(.seconds(1200))
    #expect(try harness.phase("u1") == "Failed")
    #expect(harness.running("u1") == 0)
  }

  @Test func `an invalid pod spec is reported, and the running containers are stopped`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(1))
    harness.store.put("/nodes/n1/desired/pods/u1", #"{"metadata":{"name":7}}"#)
    harness.runUntilIdle()
    harness.advance(.seconds(1))
    #expect(harness.running("u1") == 0)
    let status = try harness.report("u1")?["status"]
    #expect(status?["reason"]?.string == "CreateContainerConfigError")
    #expect(status?["phase"]?.string == "Pending")
    harness.store.put(
      "/nodes/n1/desired/pods/u1",
      #"{"metadata":{"name":7,"deletionTimestamp":"2026-11-22T17:30:00Z"}}"#)
    harness.runUntilIdle()
    harness.advance(.seconds(1))
    #expect(try harness.phase("u1") == "Failed")
  }
}

@Suite struct `The agent's session with the store` {
  /// Found by the control plane simulation (seed 927): the key was deleted in the meantime, so
  /// comparing only that key accepted the late report, which was then never removed.
  @Test func `a delayed status write that arrives after its pod was deleted is rejected`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.advance(.seconds(1))
    harness.putPod("u1")
    harness.runUntilIdle()
    harness.isPartitioned = true
    harness.advance(.seconds(1))
    #expect(harness.running("u1") == 1)
    #expect(try harness.report("u1") == nil)
    harness.isPartitioned = false
    harness.failPendingCalls()
    harness.advance(.seconds(2))
    #expect(try harness.phase("u1") == "Running")
    harness.deletePod("u1")
    harness.advance(.seconds(60))
    #expect(try harness.report("u1") == nil)
    harness.deliverDelayedCalls()
    #expect(try harness.report("u1") == nil)
  }

  @Test func `a restarted agent resumes the heartbeat with the existing lease`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(1))
    let before = try #require(harness.store.keys["/nodes/n1/heartbeat"])
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(1))
    let after = try #require(harness.store.keys["/nodes/n1/heartbeat"])
    #expect(after.createRevision == before.createRevision && after.lease == before.lease)
    #expect(harness.running("u1") == 1 && harness.reportCount("u1") == 1)
    #expect(harness.node.hasSession)
  }

  @Test func `after its lease expires, the agent recreates the heartbeat key before it writes`()
    throws
  {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1", policy: "Never")
    harness.advance(.seconds(1))
    let before = try #require(harness.store.keys["/nodes/n1/heartbeat"])
    harness.store.expire(before.lease)
    harness.putPod("u2")
    harness.advance(.seconds(5))
    let after = try #require(harness.store.keys["/nodes/n1/heartbeat"])
    #expect(after.createRevision > before.createRevision && after.lease != before.lease)
    let report = try #require(harness.store.keys["/nodes/n1/actual/pods/u2"])
    #expect(report.modRevision > after.createRevision)
    #expect(harness.running("u1") == 1)
  }

  @Test func `the agent neither reads nor writes while another agent holds the heartbeat`() throws {
    var harness = NodeHarness()
    guard case .leaseGrant(let other) = harness.store.handle(.leaseGrant(ttlSeconds: 10)) else {
      Issue.record("no lease")
      return
    }
    harness.store.put("/nodes/n1/heartbeat", "", lease: other.id)
    harness.putPod("u1")
    harness.start()
    harness.advance(.seconds(9))
    #expect(harness.running("u1") == 0 && !harness.node.hasSession)
    #expect(harness.store.keys["/nodes/n1/actual/node"] == nil)
    harness.store.expire(other.id)
    harness.advance(.seconds(3))
    #expect(harness.running("u1") == 1 && harness.node.hasSession)
  }

  @Test func `the agent attaches its lease to a heartbeat key that has none`() {
    var harness = NodeHarness()
    harness.store.put("/nodes/n1/heartbeat", "")
    harness.start()
    harness.advance(.seconds(1))
    #expect(harness.store.keys["/nodes/n1/heartbeat"]?.lease != 0)
    #expect(harness.node.hasSession)
  }

  /// An unconfirmed status write ends the session, so the agent then checks its lease instead of
  /// renewing it.
  @Test(arguments: [false, true], 1...12)
  func `the agent uses its lease within a second after an outage of any length`(
    writesStatus: Bool, timeouts: Int
  ) {
    var harness = NodeHarness(seed: UInt64(timeouts))
    harness.start()
    harness.advance(.seconds(1))
    if writesStatus { harness.putPod("u1") }
    harness.isPartitioned = true
    for _ in 0..<timeouts {
      harness.advance(.seconds(5))
      harness.failPendingCalls()
    }
    #expect(!harness.node.hasSession)
    harness.isPartitioned = false
    harness.advance(.seconds(1))
    #expect(harness.node.hasSession)
  }

  @Test func `pods keep running without the store, also after an agent restart`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(1))
    harness.isPartitioned = true
    harness.advance(.seconds(4))
    harness.failPendingCalls()
    #expect(!harness.node.hasSession)
    harness.killSupervisor(of: "u1")
    harness.advance(.seconds(2))
    #expect(harness.running("u1") == 1 && harness.node.runtime.isSupervised("u1"))
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(2))
    #expect(harness.running("u1") == 1)
    harness.failPendingCalls()
    harness.isPartitioned = false
    harness.advance(.seconds(10))
    #expect(harness.node.hasSession)
    #expect(
      try harness.report("u1")?["status"]?["containerStatuses"]?[0]?["restartCount"]?.int64 == 0)
  }

  @Test func `the agent relists when its watch revision is compacted`() {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("stays")
    harness.putPod("goes")
    harness.advance(.seconds(1))
    harness.isPartitioned = true
    harness.putPod("comes")
    harness.deletePod("goes")
    for number in 0..<10 { harness.store.put(Bytes("/other/\(number)"), "") }
    harness.store.compact()
    harness.isPartitioned = false
    harness.runUntilIdle()
    harness.advance(.seconds(2))
    #expect(harness.node.podUIDs == ["comes", "stays"])
    #expect(harness.running("stays") == 1 && harness.running("comes") == 1)
    #expect(harness.reportCount("stays") == 1)
  }

  @Test func `a rebooted node runs its pods again`() throws {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1")
    harness.putPod("done", policy: "Never")
    harness.advance(.seconds(1))
    harness.reboot()
    #expect(harness.node.runtime.running.isEmpty)
    harness.start()
    harness.advance(.seconds(2))
    #expect(harness.running("u1") == 1 && harness.running("done") == 0)
    #expect(try harness.phase("done") == "Failed")
  }

  @Test func `a stopped agent ends its session and leaves the pods running`() {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1")
    harness.advance(.seconds(1))
    harness.stop()
    #expect(!harness.node.isAgentRunning && !harness.node.hasSession)
    #expect(harness.running("u1") == 1)
  }
}

/// Under any failure of the agent, its supervisors, its node or the store, the final state is
/// correct and no container ever runs twice.
@Suite struct `A hollow node with injected faults` {
  @Test(arguments: 0..<60)
  func `the node converges to the desired state`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    var harness = NodeHarness(seed: seed) {
      $0.runtime.startMillisecondsMax = 300
      $0.runtime.stopMillisecondsMax = 3000
      $0.runtime.exits = Probability(1, in: 4)
      $0.agent.backoff = RestartBackoff(base: .milliseconds(100), longest: .seconds(1))
    }
    harness.start()
    var desiredUIDs: Set<String> = []
    for step in 0..<120 {
      let uid = "u\(random.randomBelow(6))"
      switch random.randomBelow(12) {
      case 0, 1, 2:
        harness.putPod(uid, grace: Int64(random.randomBelow(5)))
        desiredUIDs.insert(uid)
      case 3:
        harness.deletePod(uid)
        desiredUIDs.remove(uid)
      case 4:
        harness.killAgent()
        harness.start()
      case 5: harness.killSupervisor(of: uid)
      case 6:
        harness.reboot()
        harness.start()
      case 7:
        harness.isPartitioned = random.randomBool(Probability(1, in: 2))
        if !harness.isPartitioned { harness.failPendingCalls() }
      case 8: harness.store.expire(harness.store.keys["/nodes/n1/heartbeat"]?.lease ?? 0)
      case 9: harness.store.compact()
      case 10: harness.failPendingCalls()
      default: harness.advance(.milliseconds(random.randomBelow(2000)))
      }
      let names = harness.node.runtime.running.map(\.uid)
      try #require(Set(names).count == names.count, "twice at once, step \(step)")
    }
    harness.isPartitioned = false
    harness.failPendingCalls()
    harness.advance(.seconds(60))
    harness.failPendingCalls()
    harness.advance(.seconds(60))
    #expect(Set(harness.node.podUIDs) == desiredUIDs)
    // Containers that exit on their own may be waiting for a restart.
    for uid in desiredUIDs { #expect(harness.reportCount(uid) > 0) }
    let reported = harness.store.keys.keys.filter { $0.hasPrefix("/nodes/n1/actual/pods/") }
    #expect(Set(reported) == Set(desiredUIDs.map { Bytes("/nodes/n1/actual/pods/\($0)") }))
    for uid in desiredUIDs {
      let status = try harness.report(uid)?["status"]?["containerStatuses"]?[0]
      #expect((status?["state"]?["running"] != nil) == (harness.running(uid) == 1))
    }
  }
}

/// Node-level decisions that depend on all of the node's pods.
@Suite struct `A node and its pods` {
  private func put(
    _ harness: inout NodeHarness, _ uid: String, _ container: String, extraFields: String = ""
  ) {
    let value = """
      {"metadata":{"name":"\(uid)","namespace":"default","uid":"\(uid)"},\(extraFields)"spec":{
      "containers":[{"name":"main","command":["serve"],\(container)}]}}
      """
    harness.store.put(Bytes("/nodes/n1/desired/pods/\(uid)"), Bytes(value))
    harness.runUntilIdle()
  }

  private let port = #""ports":[{"containerPort":80,"hostPort":80}]"#

  @Test func `the second of two pods that request the same host port fails permanently`() throws {
    var harness = NodeHarness()
    harness.start()
    put(&harness, "u1", port)
    put(&harness, "u2", port)
    harness.advance(.seconds(1))
    #expect(harness.running("u1") == 1 && harness.running("u2") == 0)
    let status = try #require(try harness.report("u2")?["status"])
    #expect(status["phase"]?.string == "Failed" && status["reason"]?.string == "NodePorts")
    #expect(
      status["message"]?.string == "Pod was rejected: Predicate NodePorts failed: "
        + "node(s) didn't have free ports for the requested pod ports")
    // The port is free now, but a failed pod stays failed.
    harness.deletePod("u1")
    harness.advance(.seconds(60))
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(60))
    #expect(harness.running("u2") == 0)
    #expect(try harness.phase("u2") == "Failed")
    put(&harness, "u3", port)
    harness.advance(.seconds(1))
    #expect(harness.running("u3") == 1)
  }

  @Test func `a pod that exceeds the node's capacity fails, and an admitted pod keeps running`()
    throws
  {
    var harness = NodeHarness { $0.processors = 2 }
    harness.start()
    put(&harness, "u1", #""resources":{"requests":{"cpu":"2"}}"#)
    put(&harness, "u2", #""resources":{"requests":{"cpu":"500"}}"#)
    harness.advance(.seconds(1))
    #expect(try harness.report("u2")?["status"]?["reason"]?.string == "OutOfcpu")
    #expect(
      try harness.report("u2")?["status"]?["message"]?.string == "Pod was rejected: "
        + "Node didn't have enough resource: cpu, requested: 500000, used: 2000, capacity: 2000")
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(1))
    #expect(harness.running("u1") == 1)
    #expect(try harness.phase("u1") == "Running")
  }

  @Test func `a pod fails if its nodeSelector does not match the node's labels`() throws {
    var harness = NodeHarness()
    harness.start()
    let value = """
      {"metadata":{"name":"u1","uid":"u1"},"node":{"labels":{"disk":"hdd"}},"spec":{
      "nodeSelector":{"disk":"ssd"},"containers":[{"name":"main","command":["serve"]}]}}
      """
    harness.store.put("/nodes/n1/desired/pods/u1", Bytes(value))
    harness.runUntilIdle()
    harness.advance(.seconds(1))
    #expect(try harness.report("u1")?["status"]?["reason"]?.string == "NodeAffinity")
  }

  @Test(arguments: 0..<20)
  func `a pod whose containers exit immediately is never reported as ready`(seed: UInt64) throws {
    var harness = NodeHarness(seed: seed) {
      $0.runtime.exits = .always
      $0.runtime.failures = .always
      $0.runtime.runMillisecondsMax = 100
      $0.agent.backoff = RestartBackoff(base: .milliseconds(200), longest: .seconds(1))
    }
    harness.start()
    harness.putPod("u1")
    for _ in 0..<600 {
      harness.advance(.milliseconds(10))
      let status = try harness.report("u1")?["status"]
      #expect(status?["containerStatuses"]?[0]?["ready"]?.bool != true)
      for condition in status?["conditions"]?.array ?? []
      where condition["type"]?.string == "Ready" {
        #expect(condition["status"]?.string == "False")
      }
    }
    #expect(try harness.report("u1") != nil)
  }

  @Test func `a supervisor failure stays in the pod status until a supervisor runs`() {
    var pod = AgentPod(uid: "u1")
    let value = #"{"metadata":{"name":"u1"},"spec":{"containers":[{"name":"a","command":["x"]}]}}"#
    let moment = ClockReading(instant: Instant(nanoseconds: 1), wall: WallTime(milliseconds: 1))
    let desired = StoredPodSpec(revision: 3, value: Bytes(value))
    pod.handleSpecSaved(StoredPod(uid: "u1", spec: desired), for: PodDecodingContext(), at: moment)
    func state() -> PodStatus.State {
      pod.makeStatusReport(backoff: RestartBackoff(), host: []).status.containers[0].state
    }
    pod.handleSupervisorExit(.failed("no space"), now: moment.instant)
    #expect(state() == .waiting(reason: "CreateContainerError", message: "no space"))
    pod.recordObservedState(
      ObservedPodState(generation: 1), isSupervisorLockHeld: true, backoff: RestartBackoff(),
      at: moment)
    #expect(state() == .waiting(reason: "ContainerCreating", message: ""))
  }

  @Test func `a pod that cannot be run also reports the reason in its container statuses`() throws {
    var harness = NodeHarness { $0.agent.isHollow = false }
    harness.start()
    put(&harness, "u1", #""image":"nginx:1","tty":true"#)
    harness.advance(.seconds(1))
    let container = try harness.report("u1")?["status"]?["containerStatuses"]?[0]
    #expect(container?["image"]?.string == "nginx:1")
    let waiting = container?["state"]?["waiting"]
    #expect(waiting?["reason"]?.string == "CreateContainerConfigError")
    #expect(waiting?["message"]?.string?.hasSuffix(" spec.containers[0].tty") == true)
  }

  /// The messages for missing objects are the kubelet's (kubelet_pods.go makeEnvironmentVariables).
  @Test func `variables are read from ConfigMaps and Secrets once these exist`() throws {
    var harness = NodeHarness { $0.agent.isHollow = false }
    harness.start()
    let reference = #"{"name":"db","key":"password"}"#
    put(
      &harness, "u1",
      #""envFrom":[{"prefix":"S_","configMapRef":{"name":"settings"}}],"#
        + #""env":[{"name":"PASSWORD","valueFrom":{"secretKeyRef":\#(reference)}},"#
        + #"{"name":"URL","value":"db://$(S_colour):$(PASSWORD)"}]"#)
    func message() throws -> String? { try harness.report("u1")?["status"]?["message"]?.string }
    harness.advance(.seconds(1))
    #expect(try message() == #"configmap "settings" not found"#)
    harness.store.put(
      "/registry/configmaps/default/settings", #"{"data":{"colour":"blue","a=b":"no name"}}"#)
    harness.store.put("/registry/secrets/default/db", #"{"data":{"user":"eA=="}}"#)
    harness.advance(.seconds(6))
    #expect(try message() == "couldn't find key password in Secret default/db")
    harness.store.put("/registry/secrets/default/db", #"{"data":{"password":"aHVudGVy"}}"#)
    harness.advance(.seconds(6))
    #expect(try harness.phase("u1") == "Running")
    let environment = harness.node.desiredState("u1")?["main"]?.spec.environment
    #expect(
      environment
        == [
          EnvironmentVariable("S_colour", "blue"), EnvironmentVariable("PASSWORD", "hunter"),
          EnvironmentVariable("URL", "db://blue:hunter"),
        ])
    // The pod keeps its variables when the objects are deleted or the agent restarts.
    harness.store.delete("/registry/secrets/default/db")
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(6))
    #expect(harness.running("u1") == 1)
    #expect(try harness.phase("u1") == "Running")
  }
}
