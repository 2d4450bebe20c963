import Base
import Testing

@testable import NodeAgentCore

/// Init containers, sidecars, deadlines and hooks. A fake supervisor executes each plan
/// immediately.
@Suite struct `The pod lifecycle` {
  /// Drives the planner, and records the order in which containers are started and stopped.
  private struct Simulation {
    let planner = PodPlanner()
    var view: PodPlanner.PlanInput
    var now = Instant(nanoseconds: 1_000_000_000_000)
    private(set) var actions: [String] = []
    private(set) var wake: Instant?
    private var stopped: Set<String> = []

    init(_ pod: Pod) {
      view = PodPlanner.PlanInput(intent: .run(pod))
      view.sidecars = pod.sidecars
      runUntilIdle()
    }

    mutating func runUntilIdle() {
      for _ in 0..<20 {
        wake = nil
        var isChanged = false
        for effect in planner.plan(view, now: now) {
          switch effect {
          case .saveDesiredState(let desiredState):
            view.desiredState = desiredState
            apply(desiredState)
            isChanged = true
          case .startSupervisor: view.isSupervised = true
          case .preStop(let name): actions.append("pre-stop \(name)")
          case .wake(let due): wake = due
          case .prepare, .tearDown: Issue.record("processes of the host need no supplies")
          case .removePod: actions.append("forget")
          }
          if isChanged { break }
        }
        if !isChanged { return }
      }
      Issue.record("the plans have no end")
    }

    private mutating func apply(_ desiredState: DesiredPodState) {
      var observedState = view.observedState ?? ObservedPodState()
      observedState.generation = desiredState.generation
      observedState.firstStart = WallTime(milliseconds: 1)
      for container in desiredState.containers {
        let observed = observedState[container.spec.name]
        if observed?.attempt ?? 0 < container.attempt, container.stop == nil {
          actions.append("start \(container.spec.name)")
          let process = ProcessIdentity(pid: 7, startTicks: 9, boot: "b")
          set(
            container.spec.name,
            .running(
              RunningProcess(
                attempt: container.attempt, process: process, startedAt: WallTime(milliseconds: 1))),
            &observedState)
        } else if case .running? = observed?.state, let stop = container.stop {
          let text = "stop \(container.spec.name) \(stop.graceMilliseconds / 1000)"
          if stopped.insert(text).inserted { actions.append(text) }
        }
      }
      view.observedState = observedState
    }

    private func set(
      _ name: String, _ state: ObservedContainerState.State, _ observedState: inout ObservedPodState
    ) {
      observedState.containers.removeAll { $0.name == name }
      observedState.containers.append(ObservedContainerState(name: name, state: state))
    }

    mutating func exitContainer(_ name: String, code: Int32 = 0) {
      var observedState = view.observedState ?? ObservedPodState()
      let exit = ContainerExit(
        attempt: observedState[name]?.attempt ?? 1, code: code,
        reason: code == 0 ? .completed : .error,
        startedAt: WallTime(milliseconds: 1), finishedAt: WallTime(milliseconds: 2),
        ranMilliseconds: 1000)
      set(name, .exited(exit), &observedState)
      view.observedState = observedState
      view.health.started.remove(name)
      view.exitObservedTimes[name] = now
      runUntilIdle()
    }

    /// Returns the actions since the last call.
    mutating func drainActions() -> [String] {
      defer { actions = [] }
      return actions
    }

    var status: PodStatus { PodStatus(view, backoff: RestartBackoff()) }
  }

  private func pod(
    _ policy: Pod.RestartPolicy = .always, initial: [String] = [], sidecars: [String] = []
  ) -> Pod {
    func spec(_ name: String) -> ContainerSpec { ContainerSpec(name: name, arguments: [name]) }
    var pod = Pod(
      name: "web", namespace: "default", uid: "u1", containers: [spec("main"), spec("other")],
      restartPolicy: policy)
    pod.initContainers = initial.map(spec)
    for name in initial + ["main", "other"] {
      var traits = ContainerLifecycleSettings()
      traits.isSidecar = sidecars.contains(name)
      pod.traits[name] = traits
    }
    return pod
  }

  /// Kubernetes' "Init Containers": each must complete successfully before the next one starts.
  @Test func `init containers run one at a time before the other containers`() {
    var simulation = Simulation(pod(initial: ["a", "b"]))
    #expect(simulation.drainActions() == ["start a"])
    let status = simulation.status
    #expect(status.phase == .pending)
    #expect(status.containers[0].state == .waiting(reason: "PodInitializing", message: ""))
    let initialized = status.conditions.first { $0.type == "Initialized" }
    #expect(initialized?.isTrue == false && initialized?.reason == "ContainersNotInitialized")
    #expect(initialized?.message == "containers with incomplete status: [a b]")
    simulation.exitContainer("a")
    #expect(simulation.drainActions() == ["start b"])
    simulation.exitContainer("b")
    #expect(simulation.drainActions() == ["start main", "start other"])
    #expect(simulation.status.phase == .running)
    #expect(simulation.status.initContainers.map(\.isReady) == [true, true])
    simulation.exitContainer("main", code: 1)
    #expect(simulation.drainActions() == ["start main"])
  }

  @Test func `a failed init container is retried unless the restart policy is Never`() {
    var simulation = Simulation(pod(initial: ["a"]))
    simulation.exitContainer("a", code: 1)
    #expect(simulation.drainActions() == ["start a", "start a"])
    #expect(simulation.status.phase == .pending)
    var never = Simulation(pod(.never, initial: ["a", "b"]))
    never.exitContainer("a", code: 1)
    #expect(never.drainActions() == ["start a"])
    #expect(never.status.phase == .failed && never.view.desiredState?.isReleased == true)
  }

  /// Kubernetes' "Sidecar Containers": they start in order, and stop last, in reverse order.
  @Test func `sidecars run alongside the other containers and stop last, in reverse order`() {
    var simulation = Simulation(pod(.never, initial: ["s1", "a", "s2"], sidecars: ["s1", "s2"]))
    #expect(simulation.drainActions() == ["start s1"])
    simulation.view.health.started = ["s1"]
    simulation.runUntilIdle()
    #expect(simulation.drainActions() == ["start a"])
    simulation.exitContainer("a")
    #expect(simulation.drainActions() == ["start s2"])
    simulation.view.health.started = ["s1", "s2"]
    simulation.runUntilIdle()
    #expect(simulation.drainActions() == ["start main", "start other"])
    simulation.exitContainer("s1", code: 1)
    #expect(simulation.drainActions() == ["start s1"])
    simulation.exitContainer("main")
    #expect(simulation.drainActions() == [])
    simulation.exitContainer("other")
    #expect(simulation.drainActions() == ["stop s2 30"])
    #expect(simulation.status.phase == .running)
    simulation.exitContainer("s2", code: 143)
    #expect(simulation.drainActions() == ["stop s1 30"])
    simulation.exitContainer("s1", code: 143)
    #expect(
      simulation.status.phase == .succeeded && simulation.view.desiredState?.isReleased == true)
  }

  @Test(arguments: [["main", "other"], ["a"]])
  func `the sidecar of a finished pod is terminated too`(last: [String]) {
    var simulation = Simulation(
      pod(.never, initial: last == ["a"] ? ["s", "a"] : ["s"], sidecars: ["s"]))
    simulation.view.health.started = ["s"]
    simulation.runUntilIdle()
    for name in last { simulation.exitContainer(name, code: 1) }
    simulation.exitContainer("s", code: 143)
    guard case .terminated(let exit) = simulation.status.initContainers[0].state else {
      Issue.record("\(simulation.status.initContainers[0])")
      return
    }
    #expect(exit.code == 143 && simulation.status.phase == .failed)
  }

  @Test func `a sidecar in restart backoff is terminated when its pod finishes`() {
    var simulation = Simulation(pod(.never, initial: ["s"], sidecars: ["s"]))
    simulation.view.health.started = ["s"]
    simulation.runUntilIdle()
    simulation.exitContainer("s", code: 1)
    simulation.exitContainer("s", code: 1)
    guard case .waiting("CrashLoopBackOff", _) = simulation.status.initContainers[0].state else {
      Issue.record("\(simulation.status.initContainers[0])")
      return
    }
    simulation.exitContainer("main")
    simulation.exitContainer("other")
    guard case .terminated = simulation.status.initContainers[0].state else {
      Issue.record("\(simulation.status.initContainers[0])")
      return
    }
    #expect(simulation.status.phase == .succeeded)
  }

  @Test func `a deleted pod's sidecars get the remainder of the grace period`() {
    var pod = pod(initial: ["s"], sidecars: ["s"])
    var simulation = Simulation(pod)
    simulation.view.health.started = ["s"]
    simulation.runUntilIdle()
    _ = simulation.drainActions()
    pod.isDeleted = true
    simulation.view.intent = .stop(pod)
    simulation.view.gracePeriodStart = simulation.now
    simulation.runUntilIdle()
    #expect(simulation.drainActions() == ["stop main 30", "stop other 30"])
    simulation.now = simulation.now + .seconds(12)
    simulation.exitContainer("main")
    simulation.exitContainer("other")
    #expect(simulation.drainActions() == ["stop s 18"])
  }

  /// The kubelet's active_deadline.go.
  @Test func `a pod that exceeds its active deadline is stopped and fails`() {
    var pod = pod()
    pod.activeDeadlineSeconds = 5
    var simulation = Simulation(pod)
    let deadline = simulation.now + .seconds(5)
    simulation.view.activeDeadline = deadline
    simulation.runUntilIdle()
    #expect(
      simulation.wake == deadline && simulation.drainActions() == ["start main", "start other"])
    simulation.now = deadline
    simulation.runUntilIdle()
    #expect(simulation.drainActions() == ["stop main 30", "stop other 30"])
    #expect(simulation.status.phase == .running)
    simulation.exitContainer("main")
    simulation.exitContainer("other")
    #expect(simulation.drainActions() == [])
    let status = simulation.status
    #expect(status.phase == .failed && status.reason == "DeadlineExceeded")
    #expect(status.message == "Pod was active on the node longer than the specified deadline")
  }

  @Test func `a pod that completed before its deadline stays Succeeded`() {
    var simulation = Simulation(pod(.never))
    simulation.view.activeDeadline = simulation.now + .seconds(5)
    simulation.exitContainer("main")
    simulation.exitContainer("other")
    simulation.now = simulation.now + .seconds(60)
    simulation.runUntilIdle()
    #expect(simulation.status.phase == .succeeded)
  }

  @Test func `a preStop hook counts toward the container's grace period`() {
    let pod = pod()
    var simulation = Simulation(pod)
    simulation.view.health.preStops = ["main": .pending]
    _ = simulation.drainActions()
    let start = simulation.now
    simulation.view.intent = .stop(pod)
    simulation.runUntilIdle()
    #expect(simulation.drainActions() == ["pre-stop main", "stop other 30", "pre-stop main"])
    simulation.view.health.preStops = ["main": .running(since: start)]
    simulation.runUntilIdle()
    #expect(simulation.drainActions() == [] && simulation.wake == start + .seconds(30))
    simulation.now = start + .seconds(10)
    simulation.view.health.preStops = ["main": .done(since: start)]
    simulation.runUntilIdle()
    #expect(simulation.drainActions() == ["stop main 20"])
  }

  @Test func `a sidecar's preStop hook does not wait for the other containers to exit`() {
    let pod = pod(initial: ["s"], sidecars: ["s"])
    var simulation = Simulation(pod)
    simulation.view.health.started = ["s"]
    simulation.runUntilIdle()
    _ = simulation.drainActions()
    simulation.view.health.preStops = ["s": .pending]
    simulation.view.intent = .stop(pod)
    simulation.runUntilIdle()
    #expect(Set(simulation.drainActions()) == ["pre-stop s", "stop main 30", "stop other 30"])
  }

  @Test func `a preStop hook does not run before the grace period begins`() {
    var simulation = Simulation(pod())
    simulation.runUntilIdle()
    _ = simulation.drainActions()
    simulation.view.health.preStops = ["main": .pending]
    simulation.view.intent = .stop(pod())
    simulation.view.gracePeriodStart = simulation.now + .seconds(5)
    simulation.runUntilIdle()
    #expect(simulation.drainActions() == [])
    simulation.view.gracePeriodStart = simulation.now
    simulation.runUntilIdle()
    #expect(Set(simulation.drainActions()) == ["pre-stop main", "stop other 30"])
  }

  @Test func `a container that fails its probe counts as failed even if it exits with code 0`() {
    var simulation = Simulation(pod(.onFailure))
    simulation.exitContainer("other")
    simulation.view.health.failing = ["main"]
    simulation.runUntilIdle()
    simulation.view.health.failing = []
    simulation.exitContainer("main", code: 0)
    #expect(simulation.drainActions().last == "start main" && simulation.status.phase == .running)
  }

  @Test(arguments: [0, 143])
  func `an init container stopped for a spec change is restarted, whatever its exit code`(
    code: Int32
  ) {
    var pod = pod(.never, initial: ["a"])
    var simulation = Simulation(pod)
    pod.initContainers[0].arguments = ["other"]
    simulation.view.intent = .run(pod)
    simulation.runUntilIdle()
    simulation.exitContainer("a", code: code)
    #expect(simulation.drainActions() == ["start a", "stop a 30", "start a"])
  }

  @Test func `a container that fails its probe is stopped, and restarted according to the policy`()
  {
    for (policy, next) in [(Pod.RestartPolicy.always, ["start main"]), (.never, [])] {
      var simulation = Simulation(pod(policy))
      _ = simulation.drainActions()
      simulation.view.health.failing = ["main"]
      simulation.runUntilIdle()
      #expect(simulation.drainActions() == ["stop main 30"])
      simulation.view.health.failing = []
      simulation.exitContainer("main", code: 143)
      #expect(simulation.drainActions() == next)
    }
  }
}
