import Base
import ImageStoreCore
import NodeAgentCore
import Testing

/// Tests the supervisor's state machine without any I/O.
@Suite struct `Supervising one pod` {
  private let shell = ContainerSpec(name: "main", arguments: ["/bin/sleep", "60"])
  private let wall = WallTime(milliseconds: 1000)

  private func at(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000) }

  private func identity(_ pid: Int32) -> ProcessIdentity {
    ProcessIdentity(pid: pid, startTicks: UInt64(pid) * 10, boot: "b")
  }

  private func step(
    _ supervision: inout PodSupervisorCore, _ event: PodSupervisorCore.Event, at seconds: Int64 = 0
  ) -> [PodSupervisorCore.Effect] {
    var effects: [PodSupervisorCore.Effect] = []
    supervision.step([event], at: ClockReading(instant: at(seconds), wall: wall), into: &effects)
    return effects
  }

  private func desiredState(
    _ generation: Int64, attempt: Int = 1, stop grace: Int64? = nil, isReleased: Bool = false
  ) -> DesiredPodState {
    let stop = grace.map {
      DesiredContainerState.StopRequest(graceMilliseconds: $0, generation: generation)
    }
    return DesiredPodState(
      generation: generation,
      containers: [DesiredContainerState(spec: shell, attempt: attempt, stop: stop)],
      isReleased: isReleased)
  }

  private func started() -> PodSupervisorCore {
    var supervision = PodSupervisorCore()
    _ = step(&supervision, .desiredStateChanged(desiredState(1)))
    _ = step(&supervision, .spawned(name: "main", attempt: 1, identity(7)))
    return supervision
  }

  private func lastExit(_ supervision: PodSupervisorCore) throws -> ContainerExit {
    let exit: ContainerExit? =
      switch supervision.observedState["main"]?.state {
      case .exited(let exit): exit
      case .running, nil: nil
      }
    return try #require(exit)
  }

  @Test func `a process stays paused until its identity is saved`() {
    var supervision = PodSupervisorCore()
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(1))) == [.spawn(shell, attempt: 1)])
    #expect(
      step(&supervision, .spawned(name: "main", attempt: 1, identity(7)))
        == [.save, .unpause(name: "main")])
    #expect(supervision.observedState.generation == 1)
    let running = RunningProcess(attempt: 1, process: identity(7), startedAt: wall)
    #expect(supervision.observedState["main"]?.state == .running(running))
  }

  @Test func `two containers are each spawned once`() {
    let second = ContainerSpec(name: "second", arguments: ["/bin/true"])
    let both = DesiredPodState(
      generation: 1,
      containers: [
        DesiredContainerState(spec: shell, attempt: 1),
        DesiredContainerState(spec: second, attempt: 1),
      ])
    var supervision = PodSupervisorCore()
    #expect(
      step(&supervision, .desiredStateChanged(both))
        == [.spawn(shell, attempt: 1), .spawn(second, attempt: 1)])
    #expect(
      step(&supervision, .spawned(name: "main", attempt: 1, identity(7)))
        == [.save, .unpause(name: "main")])
  }

  @Test func `containers that are spawned together are all saved before any is unpaused`() {
    let second = ContainerSpec(name: "second", arguments: ["/bin/true"])
    var supervision = PodSupervisorCore()
    _ = step(
      &supervision,
      .desiredStateChanged(
        DesiredPodState(
          generation: 1,
          containers: [
            DesiredContainerState(spec: shell, attempt: 1),
            DesiredContainerState(spec: second, attempt: 1),
          ])))
    var effects: [PodSupervisorCore.Effect] = []
    supervision.step(
      [
        .spawned(name: "main", attempt: 1, identity(7)),
        .spawned(name: "second", attempt: 1, identity(8)),
      ], at: ClockReading(instant: at(0), wall: wall), into: &effects)
    #expect(effects == [.save, .unpause(name: "main"), .unpause(name: "second")])
  }

  @Test func `receiving the same desired state again has no effect`() {
    var supervision = started()
    #expect(step(&supervision, .desiredStateChanged(desiredState(1))).isEmpty)
    #expect(step(&supervision, .desiredStateChanged(desiredState(2))) == [.save])
  }

  @Test func `a container attempt that has already run is never started again`() {
    var supervision = started()
    _ = step(&supervision, .exited(name: "main", .init(code: 3)))
    #expect(step(&supervision, .desiredStateChanged(desiredState(2))) == [.save])
    var again = PodSupervisorCore(observedState: supervision.observedState)
    #expect(step(&again, .desiredStateChanged(desiredState(2))).isEmpty)
    #expect(
      step(&again, .desiredStateChanged(desiredState(3, attempt: 2))) == [
        .spawn(shell, attempt: 2), .save,
      ])
  }

  @Test func `an exited container is cleaned up, and its last two exits are saved`() throws {
    var supervision = started()
    #expect(
      step(&supervision, .exited(name: "main", .init(code: 3)), at: 4)
        == [.cleanUp(name: "main", identity(7)), .save])
    let first = ContainerExit(
      attempt: 1, code: 3, reason: .error, startedAt: wall, finishedAt: wall, ranMilliseconds: 4000)
    #expect(try lastExit(supervision) == first)
    _ = step(&supervision, .desiredStateChanged(desiredState(2, attempt: 2)))
    _ = step(&supervision, .spawned(name: "main", attempt: 2, identity(8)), at: 5)
    #expect(supervision.observedState["main"]?.previous == first)
    _ = step(&supervision, .exited(name: "main", .init(code: 0, signal: 9)), at: 6)
    #expect(supervision.observedState["main"]?.previous == first)
    let second = try lastExit(supervision)
    #expect(second.code == 137 && second.signal == 9 && second.attempt == 2)
  }

  @Test func `an OOM kill is reported as OOMKilled`() throws {
    var supervision = started()
    _ = step(&supervision, .exited(name: "main", .init(code: 0, signal: 9, wasOutOfMemory: true)))
    let exit = try lastExit(supervision)
    #expect(exit.reason == .outOfMemory && exit.code == 137)
  }

  @Test func `a stop sends the stop signal, waits for the grace period, and then kills`() {
    var supervision = started()
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(2, stop: 5000)), at: 10) == [
        .save, .signal(name: "main", .terminate), .wake(at: at(15)),
      ])
    #expect(step(&supervision, .tick, at: 12) == [.wake(at: at(15))])
    #expect(step(&supervision, .tick, at: 15) == [.signal(name: "main", .kill)])
    #expect(step(&supervision, .tick, at: 16).isEmpty)
  }

  @Test func `a zero grace period kills immediately, and a shortened one kills earlier`() {
    var supervision = started()
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(2, stop: 0)), at: 10)
        == [.save, .signal(name: "main", .kill)])
    supervision = started()
    _ = step(&supervision, .desiredStateChanged(desiredState(2, stop: 30_000)), at: 10)
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(3, stop: 2000)), at: 11) == [
        .save, .wake(at: at(13)),
      ])
  }

  @Test func `a container that is stopped before it starts is never started`() {
    var supervision = PodSupervisorCore()
    #expect(step(&supervision, .desiredStateChanged(desiredState(1, stop: 1000))) == [.save])
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(2, stop: 1000, isReleased: true))) == [
        .save, .exit,
      ])
  }

  @Test func `a supervisor that is asked to exit waits for its last process`() {
    var supervision = started()
    #expect(step(&supervision, .desiredStateChanged(desiredState(2, isReleased: true))) == [.save])
    #expect(
      step(&supervision, .exited(name: "main", .init(code: 0)))
        == [.cleanUp(name: "main", identity(7)), .save, .exit])
  }

  @Test func `a command that cannot be executed is recorded as a start error`() throws {
    var supervision = PodSupervisorCore()
    _ = step(&supervision, .desiredStateChanged(desiredState(1)))
    #expect(
      step(&supervision, .startFailed(name: "main", attempt: 1, message: "no such file"))
        == [.cleanUp(name: "main", nil), .save])
    let exit = try lastExit(supervision)
    #expect(exit.reason == .startError && exit.code == 128 && exit.message == "no such file")
  }

  @Test func `an unobserved exit is cleaned up and recorded as unknown`() throws {
    var supervision = PodSupervisorCore(observedState: started().observedState)
    #expect(
      step(&supervision, .start(boot: "b")) == [.cleanUp(name: "main", identity(7)), .save])
    let exit = try lastExit(supervision)
    #expect(exit.code == 137 && exit.reason == .unknown && exit.attempt == 1)
    #expect(step(&supervision, .desiredStateChanged(desiredState(1))).isEmpty)
  }

  @Test func `a running container is adopted and unpaused, and can be stopped`() throws {
    var supervision = PodSupervisorCore(observedState: started().observedState)
    var effects: [PodSupervisorCore.Effect] = []
    let minuteLater = ClockReading(instant: at(0), wall: WallTime(milliseconds: 61_000))
    supervision.step(
      [.start(boot: "b", found: ["main": .alive]), .desiredStateChanged(desiredState(1))],
      at: minuteLater,
      into: &effects)
    #expect(effects == [.unpause(name: "main")])
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(2, stop: 0))) == [
        .save, .signal(name: "main", .kill),
      ])
    _ = step(&supervision, .exited(name: "main", nil), at: 2)
    let exit = try lastExit(supervision)
    #expect(exit.code == 137 && exit.reason == .unknown && exit.ranMilliseconds == 62_000)
  }

  @Test func `an exit that another process recorded keeps its code and its message`() throws {
    var supervision = PodSupervisorCore(observedState: started().observedState)
    var status = ProcessExitStatus(code: 3)
    status.message = "no database"
    _ = step(&supervision, .start(boot: "b", found: ["main": .exited(status)]))
    let exit = try lastExit(supervision)
    #expect(exit.code == 3 && exit.reason == .error && exit.message == "no database")
  }

  @Test func `a container that was created but never recorded is cleaned up and recreated`() {
    var supervision = PodSupervisorCore(observedState: ObservedPodState(generation: 1))
    #expect(
      step(&supervision, .start(boot: "b", found: ["main": .needsCleanup]))
        == [.cleanUp(name: "main", nil)])
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(1))) == [.spawn(shell, attempt: 1)])
  }

  @Test func `a stop cancels a spawn in progress, and its late events are ignored`() {
    var supervision = PodSupervisorCore()
    _ = step(&supervision, .desiredStateChanged(desiredState(1)))
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(2, stop: 1000))) == [
        .cleanUp(name: "main", nil), .save,
      ])
    #expect(step(&supervision, .spawned(name: "main", attempt: 1, identity(7))).isEmpty)
    #expect(step(&supervision, .exited(name: "main", .init(code: 0, signal: 9))).isEmpty)
    #expect(supervision.observedState == ObservedPodState(generation: 2))
  }

  @Test func `a supervisor without containers saves nothing and waits for the exit request`() {
    var supervision = PodSupervisorCore()
    #expect(step(&supervision, .start(boot: "b")).isEmpty)
    #expect(
      step(&supervision, .desiredStateChanged(DesiredPodState(generation: 1, containers: [])))
        .isEmpty)
    let released = DesiredPodState(generation: 2, containers: [], isReleased: true)
    #expect(step(&supervision, .desiredStateChanged(released)) == [.exit])
  }

  private func sized(_ generation: Int64, memoryBytes: Int64) -> DesiredPodState {
    var desiredState = desiredState(generation)
    var oci = OCIContainer(imageName: "busybox", image: UnpackedImage(id: "sha256:1"))
    oci.resources.limits.memoryBytes = memoryBytes
    desiredState.containers[0].spec.oci = oci
    desiredState.resources.total = oci.resources
    return desiredState
  }

  @Test func `a resize is retried until it is applied, and is recorded only then`() {
    let (large, small) = (sized(1, memoryBytes: 2000), sized(2, memoryBytes: 1000))
    let resize = PodSupervisorCore.Effect.resize(
      small.resources, containers: ["main": small.resources.total])
    var supervision = PodSupervisorCore()
    _ = step(&supervision, .desiredStateChanged(large))
    #expect(
      step(&supervision, .spawned(name: "main", attempt: 1, identity(7)))
        == [.save, .unpause(name: "main")])
    #expect(step(&supervision, .desiredStateChanged(small)) == [resize, .save])
    #expect(step(&supervision, .resized(failure: "in use")) == [.wake(at: at(5)), .save])
    #expect(supervision.observedState["main"]?.resources == large.resources.total)
    #expect(supervision.observedState["main"]?.resizeFailure == "in use")
    var undone = supervision
    #expect(
      step(&undone, .desiredStateChanged(sized(3, memoryBytes: 2000))).first
        == .resize(large.resources, containers: ["main": large.resources.total]))
    #expect(step(&supervision, .tick, at: 5) == [resize])
    #expect(step(&supervision, .resized(failure: nil), at: 5) == [.save])
    #expect(supervision.observedState["main"]?.resources == small.resources.total)
    #expect(supervision.observedState["main"]?.resizeFailure == nil)
  }

  @Test func `each container attempt runs once and leaks nothing, whenever a supervisor crashes`() {
    var settings = HollowRuntime.Settings()
    (settings.supervisorLosses, settings.unobservedExits) = (
      Probability(1, in: 4), Probability(1, in: 2)
    )
    var reasons: Set<ContainerExit.Reason> = []
    for seed: UInt64 in 0..<200 {
      var runtime = HollowRuntime(settings: settings, seed: seed)
      runtime.setRunToCompletion(of: ["main"], in: "u")
      var desiredState = sized(1, memoryBytes: 1000)
      var changes: [HollowRuntime.RuntimeChange] = []
      for tick: Int64 in 0..<1000 {
        let moment = ClockReading(instant: Instant(nanoseconds: tick * 7_000_000), wall: wall)
        runtime.advanceClock(to: moment, into: &changes)
        if case .exited(let exit)? = runtime.observedState(of: "u")?["main"]?.state {
          reasons.insert(exit.reason)
          if exit.attempt == 3 { break }
          desiredState.generation = Int64(exit.attempt + 1)
          desiredState.containers[0].attempt = exit.attempt + 1
        }
        runtime.startSupervisor("u", desiredState: desiredState, at: moment, into: &changes)
        runtime.updateDesiredState("u", desiredState, at: moment, into: &changes)
      }
      #expect(runtime.startedAttempts(of: "main", in: "u") == [1, 2, 3], "seed \(seed)")
      #expect(runtime.containersNeedingCleanup(in: "u").isEmpty, "seed \(seed)")
    }
    #expect(reasons == [.completed, .unknown])
  }

  @Test func `a container from before a reboot is recorded as stopped by a node shutdown`() throws {
    var supervision = PodSupervisorCore(observedState: started().observedState)
    _ = step(&supervision, .start(boot: "another"))
    #expect(try lastExit(supervision).reason == .nodeShutdown)
  }

  @Test func `a node shutdown stops all containers and prevents new starts`() throws {
    var supervision = started()
    #expect(
      step(&supervision, .shutdown(graceMilliseconds: 10_000), at: 10)
        == [.signal(name: "main", .terminate), .wake(at: at(20))])
    #expect(
      step(&supervision, .exited(name: "main", .init(code: 0)), at: 11)
        == [.cleanUp(name: "main", identity(7)), .save, .exit])
    let exit = try lastExit(supervision)
    #expect(exit.code == 0 && exit.reason == .nodeShutdown)
    #expect(
      step(&supervision, .desiredStateChanged(desiredState(2, attempt: 2)), at: 12) == [
        .save, .exit,
      ])
  }
}
