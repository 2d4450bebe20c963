import Base
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `Decoding the pods that are assigned to a node` {
  /// A Pod as `kubectl get -o json` shows it, shortened.
  private let object = """
    {"apiVersion":"v1","kind":"Pod","metadata":{"name":"web","namespace":"shop","uid":"u1",
    "labels":{"app":"web"}},"spec":{"restartPolicy":"OnFailure","terminationGracePeriodSeconds":5,
    "nodeName":"n1","containers":[{"name":"main","image":"busybox","command":["sh","-c"],
    "args":["echo $(GREETING) $(NOBODY)"],"env":[{"name":"WHO","value":"you"},
    {"name":"GREETING","value":"hello $(WHO)"}],"workingDir":"/tmp",
    "resources":{"limits":{"cpu":"250m","memory":"64Mi"}}}]},"status":{"phase":"Pending"}}
    """

  private func decode(_ text: String) throws(PodError) -> Pod {
    try Pod(decoding: Bytes(text), uid: "u1")
  }

  @Test(arguments: [Int64(1) << 31, .max])
  func `a pod with grace periods that exceed 32 bits is accepted`(seconds: Int64) throws {
    let pod = try decode(
      """
      {"metadata":{"name":"a","deletionGracePeriodSeconds":\(seconds)},
      "spec":{"terminationGracePeriodSeconds":\(seconds),"containers":[{"name":"a","command":["x"],
      "livenessProbe":{"exec":{"command":["x"]},"terminationGracePeriodSeconds":\(seconds)},
      "lifecycle":{"preStop":{"sleep":{"seconds":\(seconds)}}}}]}}
      """)
    #expect(pod.gracePeriodSeconds == 2_147_483_647)
    #expect(pod.traits["a"]?.liveness?.graceSeconds == 2_147_483_647)
    #expect(pod.traits["a"]?.preStop == .sleep(seconds: 2_147_483_647))
  }

  @Test func `a hollow node accepts a container without a command and with valueFrom variables`()
    throws
  {
    let text = """
      {"metadata":{"name":"a"},"spec":{"containers":[{"name":"web","image":"nginx",
       "env":[{"name":"IP","valueFrom":{"fieldRef":{"fieldPath":"status.podIP"}}}]}]}}
      """
    var hollow = PodDecodingContext()
    hollow.isHollow = true
    let pod = try Pod(decoding: Bytes(text), uid: "u1", for: hollow)
    #expect(pod.containers[0].arguments == ["web"])
    #expect(throws: PodError.self) { try Pod(decoding: Bytes(text), uid: "u1") }
  }

  @Test func `all fields that the runtime supports are decoded`() throws {
    let main = ContainerSpec(
      name: "main", arguments: ["sh", "-c", "echo hello you $(NOBODY)"],
      environment: [
        EnvironmentVariable("WHO", "you"), EnvironmentVariable("GREETING", "hello you"),
      ],
      workingDirectory: "/tmp", limits: ResourceLimits(cpuMillicores: 250, memoryBytes: 64 << 20))
    var pod = Pod(
      name: "web", namespace: "shop", uid: "u1", containers: [main], restartPolicy: .onFailure,
      gracePeriodSeconds: 5)
    pod.traits["main"] = ContainerLifecycleSettings()
    pod.traits["main"]?.image = "busybox"
    pod.oomOverride = .guaranteed
    #expect(try decode(object) == pod)
  }

  @Test func `a pod that is being deleted uses its deletion grace period`() throws {
    let deleted = """
      {"metadata":{"name":"web","uid":"u1","deletionTimestamp":"2026-11-22T17:30:00Z",
      "deletionGracePeriodSeconds":2},"spec":{"containers":[{"name":"a","command":["true"]}]}}
      """
    let pod = try decode(deleted)
    #expect(pod.isDeleted && pod.gracePeriodSeconds == 2 && pod.namespace == "default")
    #expect(pod.restartPolicy == .always)
  }

  @Test(arguments: [
    ("{}", PodError.missing(field: "spec.containers")),
    (
      #"{"metadata":{"name":"a","uid":"u2"},"spec":{}}"#, .uidMismatch(key: "u1", object: "u2")
    ),
    (
      #"{"metadata":{"name":"a"},"spec":{"containers":[{"name":"A","command":["x"]}]}}"#,
      .invalid(field: "spec.containers[0].name", expected: "an RFC 1123 label")
    ),
    (
      #"{"metadata":{"name":"a"},"spec":{"containers":[{"name":"a"}]}}"#,
      .missing(field: "spec.containers[0].command")
    ),
    (
      #"{"spec":{"containers":[{"name":"a","command":["x"]},{"name":"a","command":["x"]}]}}"#,
      .invalid(field: "spec.containers[1].name", expected: "a unique container name")
    ),
    (
      #"{"spec":{"containers":[{"name":"a","command":["x"],"workingDir":"tmp"}]}}"#,
      .invalid(field: "spec.containers[0].workingDir", expected: "an absolute path")
    ),
    (
      #"{"spec":{"containers":[{"name":"a","command":["x"]}],"restartPolicy":"Sometimes"}}"#,
      .invalid(field: "spec.restartPolicy", expected: "Always, OnFailure or Never")
    ),
    (
      #"{"spec":{"containers":[{"name":"a","command":["x"]}]}}"#, .missing(field: "metadata.name")
    ),
  ])
  func `a decoding error names the problem and the field`(text: String, error: PodError) {
    #expect(throws: error) { try decode(text) }
  }

  @Test func `malformed JSON is rejected`() {
    #expect {
      try decode("{")
    } throws: { error in
      guard case .notJSON? = error as? PodError else { return false }
      return true
    }
  }

  /// A desired pod comes from the store, and no content may crash the agent.
  @Test func `randomly mutated pods are decoded or rejected without a crash`() {
    var random = PRNG(seed: 7)
    let bytes = Array(object.utf8)
    var accepted = 0
    for _ in 0..<2000 {
      var mutated = bytes
      for _ in 0...random.randomBelow(4) {
        let index = random.randomBelow(mutated.count)
        switch random.randomBelow(3) {
        case 0: mutated[index] = UInt8(random.randomBelow(256))
        case 1: mutated.remove(at: index)
        default: mutated.insert(mutated[random.randomBelow(mutated.count)], at: index)
        }
      }
      do {
        _ = try Pod(decoding: Bytes(mutated), uid: "u1")
        accepted += 1
      } catch {}
    }
    #expect(accepted > 0 && accepted < 2000)
  }

  @Test(arguments: [
    ("0b1c-4", true), ("a.b_C", true), ("", false), (".", false), ("..", false), ("a/b", false),
    (".hidden", false), ("ä", false),
  ])
  func `only UIDs that are safe as directory names are valid`(text: String, isValid: Bool) {
    #expect(Pod.isValidUID(text) == isValid)
  }
}

/// Later versions must be able to read these file formats.
@Suite struct `A pod's state files` {
  private let desiredState = DesiredPodState(
    generation: 4,
    containers: [
      DesiredContainerState(
        spec: ContainerSpec(
          name: "main", arguments: ["sh", "-c", "x"],
          environment: [EnvironmentVariable("A", "1")], workingDirectory: "/tmp",
          limits: ResourceLimits(cpuMillicores: 250, memoryBytes: 1024)),
        attempt: 2, consecutiveRestarts: 1, stop: .init(graceMilliseconds: 5000, generation: 4))
    ], isReleased: true)

  private let desiredStateText = """
    {"format":"keelson.pod-orders/1","generation":4,"released":true,"containers":[{"name":"main",\
    "attempt":2,"streak":1,"stop":{"graceMilliseconds":5000,"generation":4},\
    "arguments":["sh","-c","x"],"environment":[{"name":"A","value":"1"}],"workingFolder":"/tmp",\
    "cpuMillicores":250,"memoryBytes":1024}]}

    """

  private var observedState: ObservedPodState {
    let exit = ContainerExit(
      attempt: 1, code: 137, signal: 9, reason: .outOfMemory, message: "m",
      startedAt: WallTime(milliseconds: 5), finishedAt: WallTime(milliseconds: 6),
      ranMilliseconds: 1)
    let running = RunningProcess(
      attempt: 2, process: ProcessIdentity(pid: 7, startTicks: 99, boot: "b"),
      startedAt: WallTime(milliseconds: 8))
    return ObservedPodState(
      generation: 4, firstStart: WallTime(milliseconds: 5),
      containers: [
        ObservedContainerState(name: "main", state: .running(running), previous: exit),
        ObservedContainerState(name: "side", state: .exited(exit)),
      ])
  }

  private let observedStateText = """
    {"format":"keelson.pod-record/1","generation":4,"firstStart":5,"containers":[{"name":"main",\
    "running":{"attempt":2,"pid":7,"startTicks":99,"boot":"b","startedAt":8},\
    "previous":{"attempt":1,"code":137,"signal":9,"reason":"OOMKilled","message":"m",\
    "startedAt":5,"finishedAt":6,"ranMilliseconds":1}},{"name":"side","exited":{"attempt":1,\
    "code":137,"signal":9,"reason":"OOMKilled","message":"m","startedAt":5,"finishedAt":6,\
    "ranMilliseconds":1}}]}

    """

  private let specText = """
    {"format":"keelson.desired-pod/1","revision":17,"gone":true,"value":"AP97fQ=="}

    """

  @Test func `the state file formats are unchanged`() throws {
    #expect(desiredState.encoded.text == desiredStateText)
    #expect(try DesiredPodState(decoding: Bytes(desiredStateText)) == desiredState)
    #expect(observedState.encoded.text == observedStateText)
    #expect(try ObservedPodState(decoding: Bytes(observedStateText)) == observedState)
    let desired = StoredPodSpec(revision: 17, isKeyDeleted: true, value: Bytes([0, 255, 123, 125]))
    #expect(desired.encoded.text == specText)
    #expect(try StoredPodSpec(decoding: Bytes(specText)) == desired)
  }

  @Test func `a file in another format is rejected with an error that names the expected format`() {
    #expect(throws: PodFileError.otherFormat(expected: "keelson.pod-orders/1")) {
      try DesiredPodState(decoding: Bytes(observedStateText))
    }
  }

  @Test func `corrupt state files are rejected`() {
    var random = PRNG(seed: 3)
    var rejected = 0
    for text in [desiredStateText, observedStateText, specText] {
      let bytes = Array(text.utf8)
      for _ in 0..<700 {
        var mutated = bytes
        mutated[random.randomBelow(mutated.count)] = UInt8(random.randomBelow(256))
        if random.randomBool(Probability(1, in: 3)) {
          mutated.removeLast(random.randomBelow(mutated.count))
        }
        for decode in [Self.decodesDesiredState, Self.decodesObservedState, Self.decodesSpec]
        where !decode(Bytes(mutated)) {
          rejected += 1
        }
      }
    }
    #expect(rejected > 4000)
  }

  /// Counters must leave room to be incremented.
  @Test func `out-of-range numbers are rejected`() throws {
    let extreme = DesiredPodState(
      generation: .max,
      containers: [
        DesiredContainerState(spec: ContainerSpec(name: "a", arguments: ["x"]), attempt: 1)
      ])
    #expect(!Self.decodesDesiredState(extreme.encoded))
    var grace = extreme
    grace.generation = 1
    #expect(Self.decodesDesiredState(grace.encoded))
    grace.containers[0].stop = .init(graceMilliseconds: .max, generation: 1)
    #expect(!Self.decodesDesiredState(grace.encoded))
    grace.containers[0].stop = .init(
      graceMilliseconds: Int64(Int32.max) * 1000, generation: 1)
    #expect(Self.decodesDesiredState(grace.encoded))
  }

  private static func decodesDesiredState(_ bytes: Bytes) -> Bool {
    (try? DesiredPodState(decoding: bytes)) != nil
  }

  private static func decodesObservedState(_ bytes: Bytes) -> Bool {
    (try? ObservedPodState(decoding: bytes)) != nil
  }

  private static func decodesSpec(_ bytes: Bytes) -> Bool {
    (try? StoredPodSpec(decoding: bytes)) != nil
  }
}
