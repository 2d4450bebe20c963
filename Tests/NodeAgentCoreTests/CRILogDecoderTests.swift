import Base
import NodeAgentCore
import Testing

/// Checks the CRI log format (Kubernetes' container runtime interface) and the options of kubectl
/// logs.
@Suite struct `Decoding a container log` {
  private static let file = Bytes(
    """
    2026-11-22T10:00:00.000000000Z stdout F one
    2026-11-22T10:00:01.500000000Z stderr P two, be
    2026-11-22T10:00:01.500000000Z stderr F gun
    2026-11-22T10:00:02.000000000Z stdout F
    nonsense
    2026-11-22T10:00:03.000000000Z stdout F  four

    """)

  private func text(
    _ change: (inout ContainerLogOptions) -> Void = { _ in }, chunkSize: Int = .max
  ) -> String {
    var options = ContainerLogOptions()
    change(&options)
    var lines = CRILogDecoder(options)
    var output = ByteBuffer()
    var rest = Self.file
    while !rest.isEmpty {
      lines.append(rest.prefix(min(chunkSize, rest.count)), into: &output)
      rest = rest.dropFirst(min(chunkSize, rest.count))
    }
    return output.take().text
  }

  @Test func `the output contains both streams, with partial lines joined`() {
    #expect(text() == "one\ntwo, begun\n\n four\n")
  }

  @Test(arguments: 1...60) func `the output does not depend on how the input is split`(
    chunkSize: Int
  ) {
    #expect(text(chunkSize: chunkSize) == "one\ntwo, begun\n\n four\n")
    #expect(text({ $0.timestamps = true }, chunkSize: chunkSize) == text { $0.timestamps = true })
  }

  @Test func `timestamps prefix full lines, not their continuation parts`() {
    #expect(
      text { $0.timestamps = true } == """
        2026-11-22T10:00:00.000000000Z one
        2026-11-22T10:00:01.500000000Z two, begun
        2026-11-22T10:00:02.000000000Z 
        2026-11-22T10:00:03.000000000Z  four

        """)
  }

  @Test func `lines older than the since option are omitted`() {
    #expect(text { $0.since = WallTime(rfc3339: "2026-11-22T10:00:02Z") } == "\n four\n")
    #expect(text { $0.since = WallTime(rfc3339: "2026-11-22T10:00:04Z") } == "")
  }

  @Test func `limitBytes limits the output, including timestamps`() {
    #expect(text { $0.limitBytes = 6 } == "one\ntw")
    #expect(text { $0.limitBytes = 0 } == "")
    #expect(
      text {
        $0.limitBytes = 12
        $0.timestamps = true
      } == "2026-11-22T1")
  }

  @Test func `arbitrary bytes do not crash the decoder`() {
    var random = PRNG(seed: 7)
    for _ in 0..<2_000 {
      var options = ContainerLogOptions()
      options.timestamps = random.next() % 2 == 0
      options.limitBytes = random.next() % 2 == 0 ? nil : Int(random.next() % 50)
      options.since = random.next() % 2 == 0 ? nil : WallTime(milliseconds: 0)
      var lines = CRILogDecoder(options)
      var output = ByteBuffer()
      for _ in 0..<4 {
        let letters = Array("2026-11-22T10:00:00Z stdout FP \n\n  x".utf8)
        let bytes = (0..<Int(random.next() % 60)).map { _ in
          random.next() % 9 == 0
            ? UInt8(truncatingIfNeeded: random.next())
            : letters[Int(random.next() % UInt64(letters.count))]
        }
        lines.append(Bytes(bytes), into: &output)
      }
      if let limit = options.limitBytes { #expect(output.take().count <= limit) }
    }
  }
}

@Suite struct `Container log options` {
  private let now = WallTime(milliseconds: 1_000_000)

  @Test func `options are parsed in the format that API servers send`() throws {
    let options = try ContainerLogOptions(
      query: "follow=true&previous=0&tailLines=5&limitBytes=7&timestamps=1&sinceSeconds=60&x=y",
      now: now)
    #expect(options.follow && options.timestamps && !options.previous)
    #expect(options.tailLines == 5 && options.limitBytes == 7)
    #expect(options.since == WallTime(milliseconds: 940_000))
    let time = try ContainerLogOptions(query: "sinceTime=2026-11-22T10:00:00.250000Z", now: now)
    #expect(time.since == WallTime(rfc3339: "2026-11-22T10:00:00.25Z"))
    #expect(try ContainerLogOptions(query: "", now: now) == ContainerLogOptions())
  }

  @Test(arguments: [
    "tailLines=-1", "tailLines=", "limitBytes=x", "sinceTime=yesterday", "follow=maybe",
    "sinceSeconds=99999999999999999999",
  ])
  func `an invalid parameter is rejected by name`(query: String) {
    let name = String(query.prefix { $0 != "=" })
    do {
      let options = try ContainerLogOptions(query: query, now: now)
      Issue.record("taken for \(options)")
    } catch {
      #expect(error.parameter == name)
    }
  }

  @Test func `a huge sinceSeconds value does not overflow`() throws {
    let options = try ContainerLogOptions(query: "sinceSeconds=\(Int.max)", now: now)
    #expect(try #require(options.since) < WallTime(milliseconds: 0))
  }
}

@Suite struct `Selecting the container attempt for a log request` {
  private func logInfo(_ containers: [ObservedContainerState]?) -> PodLogInfo {
    PodLogInfo(
      uid: "u", containers: ["a", "b"],
      observedState: containers.map { ObservedPodState(containers: $0) })
  }

  private static func exit(_ attempt: Int) -> ContainerExit {
    ContainerExit(
      attempt: attempt, code: 1, reason: .error, startedAt: WallTime(milliseconds: 0),
      finishedAt: WallTime(milliseconds: 1), ranMilliseconds: 1)
  }

  private static let running = ObservedContainerState(
    name: "a",
    state: .running(
      RunningProcess(
        attempt: 3, process: ProcessIdentity(pid: 1, startTicks: 1, boot: "b"),
        startedAt: WallTime(milliseconds: 0))), previous: exit(2))

  @Test func `a running container has the logs of its current and previous attempts`() throws {
    let logInfo = logInfo([Self.running])
    #expect(try logInfo.resolveAttempt("a", previous: false, of: "p") == 3)
    #expect(try logInfo.resolveAttempt("a", previous: true, of: "p") == 2)
    #expect(logInfo.isRunning("a", attempt: 3) && !logInfo.isRunning("a", attempt: 2))
  }

  @Test func `a terminated container has the log of its last attempt`() throws {
    let logInfo = logInfo([ObservedContainerState(name: "a", state: .exited(Self.exit(1)))])
    #expect(try logInfo.resolveAttempt("a", previous: false, of: "p") == 1)
    #expect(!logInfo.isRunning("a", attempt: 1))
  }

  /// While a container waits to restart, that exit is its last state.
  @Test func `the previous log of a restarting container is that of its last attempt`() throws {
    let record = ObservedPodState(containers: [
      ObservedContainerState(name: "a", state: .exited(Self.exit(1)))
    ])
    let logInfo = PodLogInfo(
      uid: "u", containers: ["a"], observedState: record, restarting: ["a"])
    #expect(try logInfo.resolveAttempt("a", previous: true, of: "p") == 1)
  }

  /// The messages of the kubelet's validateContainerLogStatus.
  @Test func `a missing log is reported with the kubelet's message`() {
    let logInfo = logInfo([Self.running])
    #expect(
      throws: PodLogInfo.LookupError.badRequest(
        "container \"b\" in pod \"p\" is waiting to start: ContainerCreating")
    ) { try logInfo.resolveAttempt("b", previous: false, of: "p") }
    #expect(
      throws: PodLogInfo.LookupError.badRequest(
        "previous terminated container \"b\" in pod \"p\" not found")
    ) { try logInfo.resolveAttempt("b", previous: true, of: "p") }
    #expect(
      throws: PodLogInfo.LookupError.notFound("container \"c\" not found in pod \"p\"")
    ) { try logInfo.resolveAttempt("c", previous: false, of: "p") }
  }
}
