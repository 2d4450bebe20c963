import Base
import ImageStoreCore
import Testing

@testable import NodeAgentCore

@Suite struct `Files and frames between agent and supervisor` {
  private let process = ProcessIdentity(pid: 7, startTicks: 70, boot: "b")

  /// A desired state in which no container field has its default value.
  private var desiredState: DesiredPodState {
    var image = UnpackedImage(id: "sha256:1")
    (image.digestName, image.layers, image.sizeBytes) = ("web@sha256:2", ["/a", "/b"], 3)
    (image.entrypoint, image.command, image.environment) = (["web"], ["-v"], ["A=b"])
    (image.workingDirectory, image.user, image.stopSignal, image.volumes) = ("/w", "u", "3", ["/v"])
    var mount = VolumeMount(volume: "data", target: "/data")
    (mount.subPath, mount.access, mount.propagation) = ("part", .readOnly, .hostToContainer)
    var oci = OCIContainer(imageName: "web", image: image)
    (oci.sandboxID, oci.mounts, oci.stopSignal, oci.target) = ("s", [mount], "SIGQUIT", "other")
    (oci.terminationMessagePath, oci.fallsBackToLogs) = ("/last", true)
    (oci.console.hasInput, oci.console.closesInputOnce, oci.console.isTerminal) = (true, true, true)
    (oci.security.isPrivileged, oci.resources.limits.memoryBytes) = (true, 1000)
    var sandbox = Sandbox(id: "s")
    (sandbox.network, sandbox.ipc, sandbox.uts, sandbox.processes) = ("/n", "/i", "/u", .shared)
    sandbox.users = Sandbox.UserNamespace(path: "/users", firstHostID: 1 << 31, count: 65536)
    sandbox.mounts = [BindMount(source: "/hosts", target: "/etc/hosts", access: .readOnly)]
    var spec = ContainerSpec(name: "main", arguments: ["web", "-v"])
    spec.oci = oci
    var desiredState = DesiredPodState(
      generation: 4, containers: [DesiredContainerState(spec: spec, attempt: 2)])
    (desiredState.sandbox, desiredState.addresses, desiredState.resources.qosClass) = (
      sandbox, ["10.0.0.2"], .burstable
    )
    return desiredState
  }

  private var observedState: ObservedPodState {
    let running = RunningProcess(attempt: 2, process: process, startedAt: WallTime(milliseconds: 5))
    var container = ObservedContainerState(name: "main", state: .running(running))
    (container.runtimeID, container.resizeFailure) = ("abc", "in use")
    container.resources = desiredState.containers[0].spec.oci?.resources
    return ObservedPodState(generation: 4, containers: [container])
  }

  private var exitRecord: ExitRecord {
    var status = ProcessExitStatus(code: 0, signal: 9, wasOutOfMemory: true)
    status.message = "two\nlines"
    return ExitRecord(process: process, status: status)
  }

  @Test func `state files preserve every field`() throws {
    #expect(try DesiredPodState(decoding: desiredState.encoded) == desiredState)
    #expect(try ObservedPodState(decoding: observedState.encoded) == observedState)
    #expect(try ExitRecord(decoding: exitRecord.encoded) == exitRecord)
  }

  /// Otherwise it would run a container's `arguments` on the host.
  @Test func `the desired state omits the arguments key that first-release supervisors would run`()
  {
    #expect(!desiredState.encoded.text.contains("\"arguments\""))
  }

  private let frames: [(frame: SupervisorFrame, bytes: [UInt8])] = [
    (
      .open(
        StreamRequest(container: "c", command: ["ls", ""], hasErrors: false, isTerminal: true)),
      [1, 0, 0, 0, 10, 0, 1, 0, 1, 1, 0x63, 2, 0x6C, 0x73, 0]
    ),
    (.input("a"), [2, 0, 0, 0, 1, 0x61]), (.inputEnd, [3, 0, 0, 0, 0]),
    (.resize(columns: 258, rows: 24), [4, 0, 0, 0, 4, 1, 2, 0, 24]),
    (.output("b"), [5, 0, 0, 0, 1, 0x62]), (.errors("c"), [6, 0, 0, 0, 1, 0x63]),
    (.exited(code: 137), [7, 0, 0, 0, 4, 0, 0, 0, 137]), (.failed("d"), [8, 0, 0, 0, 1, 0x64]),
  ]

  @Test func `the frame encoding is unchanged, and frames are decoded across any split`() throws {
    for (frame, bytes) in frames { #expect(frame.encoded.array == bytes) }
    let stream = Bytes(frames.flatMap(\.bytes))
    for cut in 0...stream.count {
      var reader = SupervisorFrameReader()
      let read =
        try reader.readFrames(stream.prefix(cut)) + reader.readFrames(stream.dropFirst(cut))
      #expect(read == frames.map(\.frame))
    }
  }

  @Test func `an invalid frame is rejected`() {
    let cases: [([UInt8], SupervisorFrameReader.Failure)] = [
      ([0, 0, 0, 0, 0], .unknownKind(0)), ([2, 1, 0, 0, 0], .tooLong(bytes: 1 << 24)),
      ([4, 0, 0, 0, 1, 9], .tooShort(kind: 4)),
    ]
    for (bytes, failure) in cases {
      var reader = SupervisorFrameReader()
      #expect(throws: failure) { try reader.readFrames(Bytes(bytes)) }
    }
  }

  @Test func `corrupt input is decoded or rejected without a crash`() {
    func read(frames bytes: Bytes) throws {
      var reader = SupervisorFrameReader()
      _ = try reader.readFrames(bytes)
    }
    let decoders: [(Bytes, (Bytes) throws -> Void)] = [
      (desiredState.encoded, { _ = try DesiredPodState(decoding: $0) }),
      (observedState.encoded, { _ = try ObservedPodState(decoding: $0) }),
      (exitRecord.encoded, { _ = try ExitRecord(decoding: $0) }),
      (Bytes(frames.flatMap(\.bytes)), read),
    ]
    var random = PRNG(seed: 1)
    for (complete, decode) in decoders {
      let rejections = (0..<300).count { _ in
        var bytes = complete.array
        let position = random.randomBelow(bytes.count)
        let byte = random.randomBelow(2) == 0 ? UInt8(ascii: "9") : UInt8(random.randomBelow(256))
        bytes[position...position] = ArraySlice(
          repeating: byte, count: 1 + 5 * random.randomBelow(4))
        return (try? decode(Bytes(bytes))) == nil
      }
      #expect((1..<300).contains(rejections))
    }
  }

  @Test func `a killed supervisor restarts immediately, unless it was killed shortly before`() {
    var backoff = SupervisorBackoff()
    var now = Instant(nanoseconds: 0)
    let waits = [1, 1, 1, 60, 1].map { secondsRun in
      backoff.recordStart(now: now)
      now = now + .seconds(secondsRun)
      backoff.recordExit(.killed, now: now)
      return ((backoff.notBefore ?? now) - now).milliseconds
    }
    #expect(waits == [0, 1000, 2000, 0, 1000])
  }
}
