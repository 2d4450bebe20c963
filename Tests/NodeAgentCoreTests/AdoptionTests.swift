import Base
import JSON
import Testing

@testable import NodeAgentCore

/// A starting agent adopts the pods that are already running. It must not stop or degrade them.
@Suite struct `Adoption of running pods` {
  /// Fields that version 0.1.0 ignored, including values that the current version cannot parse.
  private static let ignoredPodFields = [
    #""hostAliases":[{"ip":"10.0.0.1"}],"initContainers":[{"name":"first","command":["true"]}]"#,
    #""initContainers":[{"name":"first","image":"busybox"}]"#,
    #""initContainers":[{"name":"First","command":["true"]}]"#,
    #""initContainers":[{"name":"side","restartPolicy":"Always","command":["serve"]}]"#,
    """
    "initContainers":[{"name":"first","command":["true"],"env":[{"name":"A","valueFrom":{
    "secretKeyRef":{"name":"gone","key":"a"}}}]}]
    """,
    #""activeDeadlineSeconds":-1"#,
  ]

  private static let ignoredContainerFields = [
    """
    "envFrom":[{"configMapRef":{"name":"settings"}}],"securityContext":{"runAsUser":7},
    "volumeMounts":[{"name":"data","mountPath":"/data"}]
    """,
    #""readinessProbe":{"httpGet":{"port":"nobody"}}"#, #""livenessProbe":{"exec":{}}"#,
    #""startupProbe":{"ofLaterVersions":{}}"#, #""lifecycle":{"preStop":{"tcpSocket":{}}}"#,
  ]

  /// Returns the files that version 0.1.0 wrote for a pod with fields that it ignored.
  private func legacyPod(_ spec: String, _ container: String) throws -> StoredPod {
    let value = """
      {"metadata":{"name":"u1","namespace":"default","uid":"u1"},"spec":{"nodeName":"n1",\(spec),
      "containers":[{"name":"main","command":["serve"],"image":"web:1",\(container)}]}}
      """
    let desiredState = """
      {"format":"keelson.pod-orders/1","generation":1,"released":false,"containers":[{"name":"main",
      "attempt":1,"streak":0,"arguments":["serve"],"environment":[]}]}
      """
    let record = """
      {"format":"keelson.pod-record/1","generation":1,"firstStart":5,"containers":[{"name":"main",
      "running":{"attempt":1,"pid":7,"startTicks":99,"boot":"b","startedAt":5}}]}
      """
    return StoredPod(
      uid: "u1", spec: StoredPodSpec(revision: 3, value: Bytes(value)),
      desiredState: try DesiredPodState(decoding: Bytes(desiredState)),
      observedState: try ObservedPodState(decoding: Bytes(record)), isSupervised: true)
  }

  @Test(
    arguments: ignoredPodFields.map { ($0, #""tty":true"#) }
      + ignoredContainerFields.map { (#""volumes":[{"name":"data","emptyDir":{}}]"#, $0) })
  func `a pod started by an earlier version keeps running unchanged`(
    spec: String, container: String
  ) throws {
    var core = AgentCore(AgentCore.Configuration(node: "n1"))
    var effects: [AgentCore.Effect] = []
    let moment = ClockReading(
      instant: Instant(nanoseconds: 1), wall: WallTime(milliseconds: 1_000_000))
    let pod = try legacyPod(spec, container)
    core.step([.start(AgentCore.RecoveredState(pods: [pod]))], at: moment, into: &effects)
    let commands = effects.compactMap { effect -> PodRuntimeCommand? in
      if case .runtime(let command) = effect { command } else { nil }
    }
    guard case .call(let call)? = commands.first, commands.count == 1 else {
      Issue.record("it only looks whether the process runs: \(commands)")
      return
    }
    #expect(call.purpose == .inspect)
  }

  // MARK: - Restart of the same version

  /// Returns a started harness whose in-memory runtime gets the same requests as a real runtime.
  private func harness() -> NodeHarness {
    var harness = NodeHarness {
      $0.agent.isHollow = false
      $0.runtime.startMillisecondsMax = 0
    }
    harness.start()
    return harness
  }

  private func put(_ harness: inout NodeHarness, _ container: String, spec: String = "") {
    let value = """
      {"metadata":{"name":"u1","namespace":"default","uid":"u1"},"spec":{\(spec)
      "containers":[{"name":"main","command":["serve"],\(container)}]}}
      """
    harness.store.put("/nodes/n1/desired/pods/u1", Bytes(value))
    harness.runUntilIdle()
  }

  private func isReady(_ harness: NodeHarness) throws -> Bool? {
    try harness.report("u1")?["status"]?["containerStatuses"]?[0]?["ready"]?.bool
  }

  /// The pod needs two successful probes, ten seconds apart, to become ready.
  @Test(arguments: ["", #""startupProbe":{"exec":{"command":["x"]},"periodSeconds":100},"#])
  func `a ready pod stays ready when the agent restarts`(extraFields: String) throws {
    var harness = harness()
    let probe = #"{"exec":{"command":["x"]},"successThreshold":2,"periodSeconds":10}"#
    put(&harness, extraFields + #""readinessProbe":\#(probe)"#)
    harness.advance(.seconds(5))
    #expect(try isReady(harness) == false)
    harness.advance(.seconds(10))
    #expect(try isReady(harness) == true)
    let reports = harness.reportCount("u1")
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(60))
    #expect(try isReady(harness) == true)
    #expect(harness.reportCount("u1") == reports, "nothing else was reported meanwhile")
  }

  @Test func `a pod with envFrom variables is resized, and its variables are preserved`() throws {
    var harness = harness()
    harness.store.put("/registry/configmaps/default/settings", #"{"data":{"COLOUR":"blue"}}"#)
    let extraFields = #""args":["$(COLOUR)"],"envFrom":[{"configMapRef":{"name":"settings"}}]"#
    put(&harness, extraFields)
    harness.advance(.seconds(5))
    harness.store.put("/registry/configmaps/default/settings", #"{"data":{"COLOUR":"red"}}"#)
    for isRestarted in [false, true] {
      if isRestarted {
        harness.killAgent()
        harness.start()
      }
      let limit: Int64 = isRestarted ? 96 : 64
      put(&harness, extraFields + #","resources":{"limits":{"memory":"\#(limit)Mi"}}"#)
      harness.advance(.seconds(5))
      let order = try #require(harness.node.desiredState("u1")?["main"])
      #expect(order.spec.limits.memoryBytes == limit << 20)
      #expect(order.spec.arguments == ["serve", "blue"])
      #expect(order.spec.environment == [EnvironmentVariable("COLOUR", "blue")])
      #expect(order.attempt == (isRestarted ? 3 : 2) && harness.running("u1") == 1)
    }
  }

  /// The kubelet leaves running containers alone and retries the next container.
  @Test func `an init container keeps running while the next container's Secret is missing`() throws
  {
    var harness = harness()
    harness.store.put("/registry/secrets/default/db", #"{"data":{"password":"aHVudGVy"}}"#)
    let secret = #""envFrom":[{"secretRef":{"name":"db"}}]"#
    let sidecar = #"{"name":"side","command":["serve"],"restartPolicy":"Always"}"#
    let slow = """
      {"name":"slow","command":["x"],"restartPolicy":"Always","startupProbe":{"exec":{
      "command":["x"]},"initialDelaySeconds":60}}
      """
    put(&harness, secret, spec: #""initContainers":[\#(sidecar),\#(slow)],"#)
    harness.advance(.seconds(5))
    #expect(harness.node.runtime.running.map(\.container) == ["side", "slow"])
    harness.store.delete("/registry/secrets/default/db")
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(30))
    #expect(harness.node.runtime.running.map(\.attempt) == [1, 1])
    let shown = try harness.report("u1")?["status"]?["containerStatuses"]
    #expect(shown?[0]?["state"]?["waiting"]?["message"]?.string == #"secret "db" not found"#)
    harness.store.put("/registry/secrets/default/db", #"{"data":{"password":"aHVudGVy"}}"#)
    harness.advance(.seconds(60))
    #expect(harness.node.runtime.running.map(\.container) == ["side", "slow", "main"])
    #expect(harness.node.runtime.running.map(\.attempt) == [1, 1, 1])
  }
}
