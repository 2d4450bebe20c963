import Base
import Testing

@testable import NodeAgentCore

/// Init containers, sidecars, deadlines and hooks: one plan after the other, each carried out at
/// once by a supervisor that does as it is told.
@Suite struct `A pod's life` {
  /// The order in which containers began and were told to end.
  private struct Life {
    let planner = PodPlanner()
    var view: PodPlanner.View
    var now = Instant(nanoseconds: 1_000_000_000_000)
    private(set) var story: [String] = []
    private(set) var wake: Instant?
    private var stopped: Set<String> = []

    init(_ pod: Pod) {
      view = PodPlanner.View(desire: .run(pod))
      view.sidecars = pod.sidecars
      settle()
    }

    mutating func settle() {
      for _ in 0..<20 {
        wake = nil
        var isChanged = false
        for effect in planner.plan(view, now: now) {
          switch effect {
          case .order(let orders):
            view.orders = orders
            obey(orders)
            isChanged = true
          case .startSupervisor: view.isSupervised = true
          case .preStop(let name): story.append("pre-stop \(name)")
          case .wake(let due): wake = due
          case .prepare, .tearDown: Issue.record("processes of the host need no supplies")
          case .forget: story.append("forget")
          }
          if isChanged { break }
        }
        if !isChanged { return }
      }
      Issue.record("the plans have no end")
    }

    private mutating func obey(_ orders: DesiredPodState) {
      var record = view.record ?? ObservedPodState()
      record.generation = orders.generation
      record.firstStart = WallTime(milliseconds: 1)
      for order in orders.containers {
        let known = record[order.spec.name]
        if known?.attempt ?? 0 < order.attempt, order.stop == nil {
          story.append("start \(order.spec.name)")
          let process = ProcessIdentity(pid: 7, startTicks: 9, boot: "b")
          set(
            order.spec.name,
            .running(
              RunningProcess(
                attempt: order.attempt, process: process, startedAt: WallTime(milliseconds: 1))),
            &record)
        } else if case .running? = known?.state, let stop = order.stop {
          let text = "stop \(order.spec.name) \(stop.graceMilliseconds / 1000)"
          if stopped.insert(text).inserted { story.append(text) }
        }
      }
      view.record = record
    }

    private func set(
      _ name: String, _ state: ContainerRecord.State, _ record: inout ObservedPodState
    ) {
      record.containers.removeAll { $0.name == name }
      record.containers.append(ContainerRecord(name: name, state: state))
    }

    mutating func end(_ name: String, code: Int32 = 0) {
      var record = view.record ?? ObservedPodState()
      let exit = ContainerExit(
        attempt: record[name]?.attempt ?? 1, code: code, reason: code == 0 ? .completed : .error,
        startedAt: WallTime(milliseconds: 1), finishedAt: WallTime(milliseconds: 2),
        ranMilliseconds: 1000)
      set(name, .exited(exit), &record)
      view.record = record
      view.health.started.remove(name)
      view.exitsSeen[name] = now
      settle()
    }

    /// What has been told since the last time.
    mutating func told() -> [String] {
      defer { story = [] }
      return story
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
      var traits = ContainerTraits()
      traits.isSidecar = sidecars.contains(name)
      pod.traits[name] = traits
    }
    return pod
  }

  /// Kubernetes' "Init Containers": each must complete successfully before the next one starts.
  @Test func `init containers run one after the other, then all others`() {
    var life = Life(pod(initial: ["a", "b"]))
    #expect(life.told() == ["start a"])
    let status = life.status
    #expect(status.phase == .pending)
    #expect(status.containers[0].state == .waiting(reason: "PodInitializing", message: ""))
    let initialized = status.conditions.first { $0.type == "Initialized" }
    #expect(initialized?.isTrue == false && initialized?.reason == "ContainersNotInitialized")
    #expect(initialized?.message == "containers with incomplete status: [a b]")
    life.end("a")
    #expect(life.told() == ["start b"])
    life.end("b")
    #expect(life.told() == ["start main", "start other"])
    #expect(life.status.phase == .running)
    #expect(life.status.initContainers.map(\.isReady) == [true, true])
    life.end("main", code: 1)
    #expect(life.told() == ["start main"])
  }

  @Test func `an init container that fails is tried again, unless the pod is never restarted`() {
    var life = Life(pod(initial: ["a"]))
    life.end("a", code: 1)
    #expect(life.told() == ["start a", "start a"])
    #expect(life.status.phase == .pending)
    var never = Life(pod(.never, initial: ["a", "b"]))
    never.end("a", code: 1)
    #expect(never.told() == ["start a"])
    #expect(never.status.phase == .failed && never.view.orders?.isReleased == true)
  }

  /// Kubernetes' "Sidecar Containers": started in order, ended last and in the reverse order.
  @Test func `sidecars go on beside the others and end after them, the last one first`() {
    var life = Life(pod(.never, initial: ["s1", "a", "s2"], sidecars: ["s1", "s2"]))
    #expect(life.told() == ["start s1"])
    life.view.health.started = ["s1"]
    life.settle()
    #expect(life.told() == ["start a"])
    life.end("a")
    #expect(life.told() == ["start s2"])
    life.view.health.started = ["s1", "s2"]
    life.settle()
    #expect(life.told() == ["start main", "start other"])
    life.end("s1", code: 1)
    #expect(life.told() == ["start s1"])
    life.end("main")
    #expect(life.told() == [])
    life.end("other")
    #expect(life.told() == ["stop s2 30"])
    #expect(life.status.phase == .running)
    life.end("s2", code: 143)
    #expect(life.told() == ["stop s1 30"])
    life.end("s1", code: 143)
    #expect(life.status.phase == .succeeded && life.view.orders?.isReleased == true)
  }

  @Test(arguments: [["main", "other"], ["a"]])
  func `a finished pod's sidecar has ended, too`(last: [String]) {
    var life = Life(pod(.never, initial: last == ["a"] ? ["s", "a"] : ["s"], sidecars: ["s"]))
    life.view.health.started = ["s"]
    life.settle()
    for name in last { life.end(name, code: 1) }
    life.end("s", code: 143)
    guard case .terminated(let exit) = life.status.initContainers[0].state else {
      Issue.record("\(life.status.initContainers[0])")
      return
    }
    #expect(exit.code == 143 && life.status.phase == .failed)
  }

  @Test func `a sidecar that waits for its next start has ended with its pod`() {
    var life = Life(pod(.never, initial: ["s"], sidecars: ["s"]))
    life.view.health.started = ["s"]
    life.settle()
    life.end("s", code: 1)
    life.end("s", code: 1)
    guard case .waiting("CrashLoopBackOff", _) = life.status.initContainers[0].state else {
      Issue.record("\(life.status.initContainers[0])")
      return
    }
    life.end("main")
    life.end("other")
    guard case .terminated = life.status.initContainers[0].state else {
      Issue.record("\(life.status.initContainers[0])")
      return
    }
    #expect(life.status.phase == .succeeded)
  }

  @Test func `a deleted pod's sidecars end with what is left of the grace period`() {
    var pod = pod(initial: ["s"], sidecars: ["s"])
    var life = Life(pod)
    life.view.health.started = ["s"]
    life.settle()
    _ = life.told()
    pod.isDeleted = true
    life.view.desire = .stop(pod)
    life.view.endsSince = life.now
    life.settle()
    #expect(life.told() == ["stop main 30", "stop other 30"])
    life.now = life.now + .seconds(12)
    life.end("main")
    life.end("other")
    #expect(life.told() == ["stop s 18"])
  }

  /// The kubelet's active_deadline.go.
  @Test func `a pod whose deadline has passed is ended and has failed`() {
    var pod = pod()
    pod.activeDeadlineSeconds = 5
    var life = Life(pod)
    let deadline = life.now + .seconds(5)
    life.view.deadline = deadline
    life.settle()
    #expect(life.wake == deadline && life.told() == ["start main", "start other"])
    life.now = deadline
    life.settle()
    #expect(life.told() == ["stop main 30", "stop other 30"])
    #expect(life.status.phase == .running)
    life.end("main")
    life.end("other")
    #expect(life.told() == [])
    let status = life.status
    #expect(status.phase == .failed && status.reason == "DeadlineExceeded")
    #expect(status.message == "Pod was active on the node longer than the specified deadline")
  }

  @Test func `a pod that ended in time stays as it ended`() {
    var life = Life(pod(.never))
    life.view.deadline = life.now + .seconds(5)
    life.end("main")
    life.end("other")
    life.now = life.now + .seconds(60)
    life.settle()
    #expect(life.status.phase == .succeeded)
  }

  @Test func `what a container wants done before its end takes from its grace period`() {
    let pod = pod()
    var life = Life(pod)
    life.view.health.preStops = ["main": .wanted]
    _ = life.told()
    let start = life.now
    life.view.desire = .stop(pod)
    life.settle()
    #expect(life.told() == ["pre-stop main", "stop other 30", "pre-stop main"])
    life.view.health.preStops = ["main": .asked(since: start)]
    life.settle()
    #expect(life.told() == [] && life.wake == start + .seconds(30))
    life.now = start + .seconds(10)
    life.view.health.preStops = ["main": .done(since: start)]
    life.settle()
    #expect(life.told() == ["stop main 20"])
  }

  @Test func `a sidecar's hook does not wait for the others' end`() {
    let pod = pod(initial: ["s"], sidecars: ["s"])
    var life = Life(pod)
    life.view.health.started = ["s"]
    life.settle()
    _ = life.told()
    life.view.health.preStops = ["s": .wanted]
    life.view.desire = .stop(pod)
    life.settle()
    #expect(Set(life.told()) == ["pre-stop s", "stop main 30", "stop other 30"])
  }

  @Test func `no hook runs before the grace period begins`() {
    var life = Life(pod())
    life.settle()
    _ = life.told()
    life.view.health.preStops = ["main": .wanted]
    life.view.desire = .stop(pod())
    life.view.endsSince = life.now + .seconds(5)
    life.settle()
    #expect(life.told() == [])
    life.view.endsSince = life.now
    life.settle()
    #expect(Set(life.told()) == ["pre-stop main", "stop other 30"])
  }

  @Test func `a container that fails its probe has not succeeded by leaving with code 0`() {
    var life = Life(pod(.onFailure))
    life.end("other")
    life.view.health.failing = ["main"]
    life.settle()
    life.view.health.failing = []
    life.end("main", code: 0)
    #expect(life.told().last == "start main" && life.status.phase == .running)
  }

  @Test(arguments: [0, 143])
  func `an init container that is replaced has neither succeeded nor failed`(code: Int32) {
    var pod = pod(.never, initial: ["a"])
    var life = Life(pod)
    pod.initContainers[0].arguments = ["other"]
    life.view.desire = .run(pod)
    life.settle()
    life.end("a", code: code)
    #expect(life.told() == ["start a", "stop a 30", "start a"])
  }

  @Test func `a container that fails its probe is ended, and started as the policy says`() {
    for (policy, next) in [(Pod.RestartPolicy.always, ["start main"]), (.never, [])] {
      var life = Life(pod(policy))
      _ = life.told()
      life.view.health.failing = ["main"]
      life.settle()
      #expect(life.told() == ["stop main 30"])
      life.view.health.failing = []
      life.end("main", code: 143)
      #expect(life.told() == next)
    }
  }
}
