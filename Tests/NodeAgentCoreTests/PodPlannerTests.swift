import Base
import NodeAgentCore
import Testing

/// Compares the plans for given views with the expected effects.
@Suite struct `The planner that decides the node agent's actions for one pod` {
  private let planner = PodPlanner()
  private let now = Instant(nanoseconds: 1_000_000_000_000)
  private let shell = ContainerSpec(name: "main", arguments: ["/bin/sleep", "60"])

  private func pod(
    _ policy: Pod.RestartPolicy = .always, grace: Int = 30, containers: [ContainerSpec]? = nil
  ) -> Pod {
    Pod(
      name: "web", namespace: "default", uid: "u1", containers: containers ?? [shell],
      restartPolicy: policy, gracePeriodSeconds: grace)
  }

  private func running(attempt: Int = 1, generation: Int64 = 1) -> ObservedPodState {
    let process = ProcessIdentity(pid: 4711, startTicks: 99, boot: "b")
    let state = RunningProcess(
      attempt: attempt, process: process, startedAt: WallTime(milliseconds: 5))
    return ObservedPodState(
      generation: generation,
      containers: [ObservedContainerState(name: "main", state: .running(state))])
  }

  private func exited(
    attempt: Int = 1, code: Int32 = 0, ran: Int64 = 1000, generation: Int64 = 1
  ) -> ObservedPodState {
    let exit = ContainerExit(
      attempt: attempt, code: code, reason: code == 0 ? .completed : .error,
      startedAt: WallTime(milliseconds: 5), finishedAt: WallTime(milliseconds: 9),
      ranMilliseconds: ran)
    return ObservedPodState(
      generation: generation,
      containers: [ObservedContainerState(name: "main", state: .exited(exit))])
  }

  private func desiredState(
    attempt: Int = 1, streak: Int = 0, stop: DesiredContainerState.StopRequest? = nil,
    generation: Int64 = 1,
    isReleased: Bool = false
  ) -> DesiredPodState {
    DesiredPodState(
      generation: generation,
      containers: [
        DesiredContainerState(
          spec: shell, attempt: attempt, consecutiveRestarts: streak, stop: stop)
      ],
      isReleased: isReleased)
  }

  private func stop(_ milliseconds: Int64, _ generation: Int64) -> DesiredContainerState.StopRequest
  {
    DesiredContainerState.StopRequest(graceMilliseconds: milliseconds, generation: generation)
  }

  @Test func `a new pod's desired state is saved before its supervisor is started`() {
    let view = PodPlanner.PlanInput(intent: .run(pod()))
    #expect(planner.plan(view, now: now) == [.saveDesiredState(desiredState()), .startSupervisor])
  }

  @Test func `a supervisor is started for a pod that has a saved desired state but no supervisor`()
  {
    let view = PodPlanner.PlanInput(intent: .run(pod()), desiredState: desiredState())
    #expect(planner.plan(view, now: now) == [.startSupervisor])
  }

  @Test func `a pod that matches its desired state needs no action`() {
    let view = PodPlanner.PlanInput(
      intent: .run(pod()), desiredState: desiredState(), observedState: running(),
      isSupervised: true)
    #expect(planner.plan(view, now: now).isEmpty)
  }

  @Test func `a lost supervisor is replaced without restarting its running container`() {
    let view = PodPlanner.PlanInput(
      intent: .run(pod()), desiredState: desiredState(), observedState: running())
    #expect(planner.plan(view, now: now) == [.startSupervisor])
  }

  @Test func `a start in progress is not requested twice`() {
    let view = PodPlanner.PlanInput(
      intent: .run(pod()), desiredState: desiredState(), isSupervised: true)
    #expect(planner.plan(view, now: now).isEmpty)
  }

  @Test func `the first restart is immediate`() {
    let view = PodPlanner.PlanInput(
      intent: .run(pod()), desiredState: desiredState(), observedState: exited(),
      isSupervised: true,
      exitObservedTimes: ["main": now])
    #expect(
      planner.plan(view, now: now) == [
        .saveDesiredState(desiredState(attempt: 2, streak: 1, generation: 2))
      ])
  }

  @Test(arguments: [(1, 10), (2, 20), (3, 40), (5, 160), (6, 300), (40, 300)])
  func `later restarts wait ten seconds, doubling to five minutes`(streak: Int, seconds: Int) {
    var view = PodPlanner.PlanInput(
      intent: .run(pod()), desiredState: desiredState(attempt: streak + 1, streak: streak),
      observedState: exited(attempt: streak + 1, code: 1), exitObservedTimes: ["main": now])
    let due = now + .seconds(seconds)
    #expect(planner.plan(view, now: now) == [.wake(at: due)])
    #expect(
      planner.plan(view, now: due) == [
        .saveDesiredState(desiredState(attempt: streak + 2, streak: streak + 1, generation: 2)),
        .startSupervisor,
      ])
    view.isSupervised = true
    #expect(planner.plan(view, now: due).count == 1)
  }

  @Test func `the restart backoff is reset after a container has run for ten minutes`() {
    let view = PodPlanner.PlanInput(
      intent: .run(pod()), desiredState: desiredState(attempt: 7, streak: 6),
      observedState: exited(attempt: 7, code: 1, ran: 600_000), isSupervised: true,
      exitObservedTimes: ["main": now])
    #expect(
      planner.plan(view, now: now) == [
        .saveDesiredState(desiredState(attempt: 8, streak: 1, generation: 2))
      ])
  }

  @Test func `a container that a node shutdown stopped restarts immediately, even with code 0`() {
    let exit = ContainerExit(
      attempt: 7, code: 0, reason: .nodeShutdown, startedAt: WallTime(milliseconds: 5),
      finishedAt: WallTime(milliseconds: 9), ranMilliseconds: 4)
    let record = ObservedPodState(
      generation: 1, containers: [ObservedContainerState(name: "main", state: .exited(exit))])
    let view = PodPlanner.PlanInput(
      intent: .run(pod(.onFailure)), desiredState: desiredState(attempt: 7, streak: 6),
      observedState: record,
      isSupervised: true, exitObservedTimes: ["main": now])
    #expect(
      planner.plan(view, now: now) == [
        .saveDesiredState(desiredState(attempt: 8, streak: 1, generation: 2))
      ])
  }

  @Test(arguments: [
    (Pod.RestartPolicy.never, Int32(1)), (.never, 0), (.onFailure, 0),
  ])
  func `the supervisor is asked to exit when no container will restart`(
    policy: Pod.RestartPolicy, code: Int32
  ) {
    let view = PodPlanner.PlanInput(
      intent: .run(pod(policy)), desiredState: desiredState(), observedState: exited(code: code),
      isSupervised: true)
    #expect(
      planner.plan(view, now: now) == [
        .saveDesiredState(desiredState(generation: 2, isReleased: true))
      ])
    let released = PodPlanner.PlanInput(
      intent: .run(pod(policy)), desiredState: desiredState(generation: 2, isReleased: true),
      observedState: exited(code: code))
    #expect(planner.plan(released, now: now).isEmpty)
  }

  @Test func `the policy OnFailure restarts a failed container`() {
    let view = PodPlanner.PlanInput(
      intent: .run(pod(.onFailure)), desiredState: desiredState(), observedState: exited(code: 3),
      isSupervised: true,
      exitObservedTimes: ["main": now])
    #expect(
      planner.plan(view, now: now) == [
        .saveDesiredState(desiredState(attempt: 2, streak: 1, generation: 2))
      ])
  }

  @Test func `a pod that is being deleted is stopped with its grace period`() {
    let view = PodPlanner.PlanInput(
      intent: .stop(pod(grace: 7)), desiredState: desiredState(), observedState: running(),
      isSupervised: true)
    let stopping = desiredState(stop: stop(7000, 2), generation: 2)
    #expect(planner.plan(view, now: now) == [.saveDesiredState(stopping)])
    let again = PodPlanner.PlanInput(
      intent: .stop(pod(grace: 7)), desiredState: stopping, observedState: running(generation: 2),
      isSupervised: true)
    #expect(planner.plan(again, now: now).isEmpty)
  }

  @Test func `the grace period of a stopping pod can be shortened but not extended`() {
    let stopping = desiredState(stop: stop(7000, 2), generation: 2)
    func plan(grace: Int) -> [PodPlanner.Effect] {
      let view = PodPlanner.PlanInput(
        intent: .remove(graceSeconds: grace), desiredState: stopping,
        observedState: running(generation: 2),
        isSupervised: true)
      return planner.plan(view, now: now)
    }
    #expect(plan(grace: 0) == [.saveDesiredState(desiredState(stop: stop(0, 2), generation: 3))])
    #expect(plan(grace: 60).isEmpty)
  }

  @Test func `a deleted pod is removed only after its supervisor has exited`() {
    let stopped = desiredState(stop: stop(30_000, 2), generation: 2)
    let ended = exited(code: 143, generation: 2)
    var view = PodPlanner.PlanInput(
      intent: .remove(graceSeconds: 30), desiredState: stopped, observedState: ended,
      isSupervised: true)
    let released = desiredState(stop: stop(30_000, 2), generation: 3, isReleased: true)
    #expect(planner.plan(view, now: now) == [.saveDesiredState(released)])
    view.desiredState = released
    #expect(planner.plan(view, now: now).isEmpty)
    view.isSupervised = false
    #expect(planner.plan(view, now: now) == [.removePod])
  }

  @Test func `a pod deleted while starting is removed only after its supervisor confirms the stop`()
  {
    let stopping = desiredState(stop: stop(30_000, 2), generation: 2)
    var view = PodPlanner.PlanInput(
      intent: .remove(graceSeconds: 30), desiredState: desiredState(), isSupervised: true)
    #expect(planner.plan(view, now: now) == [.saveDesiredState(stopping)])
    view.desiredState = stopping
    view.observedState = ObservedPodState(generation: 1)
    #expect(planner.plan(view, now: now).isEmpty)
    view.observedState = ObservedPodState(generation: 2)
    let released = desiredState(stop: stop(30_000, 2), generation: 3, isReleased: true)
    #expect(planner.plan(view, now: now) == [.saveDesiredState(released)])
    // It is enough that the observed state has the generation of the stop.
    view.desiredState = released
    view.isSupervised = false
    #expect(planner.plan(view, now: now) == [.removePod])
  }

  @Test func `a deleted pod whose desired state was never saved is removed immediately`() {
    #expect(planner.plan(.init(intent: .remove(graceSeconds: 30)), now: now) == [.removePod])
  }

  @Test func `a terminating pod stays on the node until its key is deleted`() {
    let view = PodPlanner.PlanInput(
      intent: .stop(pod()),
      desiredState: desiredState(stop: stop(30_000, 2), generation: 3, isReleased: true),
      observedState: exited(code: 143, generation: 3))
    #expect(planner.plan(view, now: now).isEmpty)
  }

  @Test func `a changed command stops the process and starts the new one without backoff`() {
    var changed = shell
    changed.arguments = ["/bin/sleep", "61"]
    let desired = pod(containers: [changed])
    let stopping = desiredState(attempt: 4, streak: 3, stop: stop(30_000, 2), generation: 2)
    let view = PodPlanner.PlanInput(
      intent: .run(desired), desiredState: desiredState(attempt: 4, streak: 3),
      observedState: running(attempt: 4),
      isSupervised: true)
    #expect(planner.plan(view, now: now) == [.saveDesiredState(stopping)])
    let ended = PodPlanner.PlanInput(
      intent: .run(desired), desiredState: stopping, observedState: exited(attempt: 4, code: 143),
      isSupervised: true, exitObservedTimes: ["main": now])
    let next = DesiredPodState(
      generation: 3, containers: [DesiredContainerState(spec: changed, attempt: 5)])
    #expect(planner.plan(ended, now: now) == [.saveDesiredState(next)])
  }

  @Test func `a container that was removed from the pod is stopped, then dropped`() {
    let other = ContainerSpec(name: "other", arguments: ["/bin/true"])
    let desired = pod(containers: [other])
    let view = PodPlanner.PlanInput(
      intent: .run(desired), desiredState: desiredState(), observedState: running(),
      isSupervised: true)
    let both = DesiredPodState(
      generation: 2,
      containers: [
        DesiredContainerState(spec: shell, attempt: 1, stop: stop(30_000, 2)),
        DesiredContainerState(spec: other, attempt: 1),
      ])
    #expect(planner.plan(view, now: now) == [.saveDesiredState(both)])
    let ended = PodPlanner.PlanInput(
      intent: .run(desired), desiredState: both, observedState: exited(generation: 2),
      isSupervised: true)
    let rest = DesiredPodState(
      generation: 3, containers: [DesiredContainerState(spec: other, attempt: 1)])
    #expect(planner.plan(ended, now: now) == [.saveDesiredState(rest)])
  }

  @Test func `an invalid spec stops the running containers`() {
    let view = PodPlanner.PlanInput(
      intent: .invalid(.missing(field: "spec.containers"), isDeleted: false),
      desiredState: desiredState(),
      observedState: running(),
      isSupervised: true)
    #expect(
      planner.plan(view, now: now) == [
        .saveDesiredState(desiredState(stop: stop(30_000, 2), generation: 2))
      ])
    #expect(planner.plan(.init(intent: .invalid(.notJSON(""), isDeleted: false)), now: now).isEmpty)
    let waiting = PodPlanner.PlanInput(
      intent: .invalid(.unavailable("a secret"), isDeleted: false), desiredState: desiredState(),
      observedState: running(),
      isSupervised: true)
    #expect(planner.plan(waiting, now: now).isEmpty)
  }
}
