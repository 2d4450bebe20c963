import Base
import JSON
import Testing

@testable import NodeAgentCore

/// Phases and container states as core/v1 (Kubernetes' pod lifecycle) defines them.
@Suite struct `A pod's status` {
  private let backoff = RestartBackoff()

  private func pod(_ policy: Pod.RestartPolicy, names: [String] = ["main"]) -> Pod {
    Pod(
      name: "web", namespace: "default", uid: "u1",
      containers: names.map { ContainerSpec(name: $0, arguments: ["x"]) }, restartPolicy: policy)
  }

  private func desiredState(_ pod: Pod, attempt: Int = 1, streak: Int = 0) -> DesiredPodState {
    DesiredPodState(
      generation: 1,
      containers: pod.containers.map {
        DesiredContainerState(spec: $0, attempt: attempt, consecutiveRestarts: streak)
      })
  }

  private func exit(_ code: Int32, attempt: Int = 1) -> ContainerExit {
    ContainerExit(
      attempt: attempt, code: code, reason: code == 0 ? .completed : .error,
      startedAt: WallTime(milliseconds: 1000), finishedAt: WallTime(milliseconds: 2000),
      ranMilliseconds: 1000)
  }

  private func running(attempt: Int = 1) -> ObservedContainerState.State {
    .running(
      RunningProcess(
        attempt: attempt, process: ProcessIdentity(pid: 7, startTicks: 99, boot: "b"),
        startedAt: WallTime(milliseconds: 3000)))
  }

  private func observedState(_ states: [(String, ObservedContainerState.State)]) -> ObservedPodState
  {
    ObservedPodState(
      generation: 1, firstStart: WallTime(milliseconds: 1000),
      containers: states.map { ObservedContainerState(name: $0.0, state: $0.1) })
  }

  private func status(
    _ intent: PodPlanner.DesiredAction, _ desiredState: DesiredPodState?,
    _ observedState: ObservedPodState?,
    started: Set<String> = ["main"]
  ) -> PodStatus {
    var view = PodPlanner.PlanInput(
      intent: intent, desiredState: desiredState, observedState: observedState)
    view.health.started = started
    view.health.ready = started
    return PodStatus(view, backoff: backoff)
  }

  @Test func `a pod is Pending until every container has started`() {
    let pod = pod(.always, names: ["main", "side"])
    #expect(status(.run(pod), nil, nil).phase == .pending)
    let half = status(.run(pod), desiredState(pod), observedState([("main", running())]))
    #expect(half.phase == .pending)
    #expect(half.containers[1].state == .waiting(reason: "ContainerCreating", message: ""))
    let both = observedState([("main", running()), ("side", running())])
    #expect(status(.run(pod), desiredState(pod), both).phase == .running)
  }

  @Test(arguments: [
    (Pod.RestartPolicy.never, Int32(0), PodStatus.Phase.succeeded), (.never, 1, .failed),
    (.onFailure, 0, .succeeded), (.onFailure, 1, .running), (.always, 0, .running),
  ])
  func `the restart policy and exit code decide the phase after the only container exits`(
    policy: Pod.RestartPolicy, code: Int32, phase: PodStatus.Phase
  ) {
    let pod = pod(policy)
    let result = status(
      .run(pod), desiredState(pod), observedState([("main", .exited(exit(code)))]))
    #expect(result.phase == phase)
    #expect(result.conditions.first { $0.type == "Ready" }?.isTrue == false)
  }

  @Test(arguments: [
    (Pod.RestartPolicy.never, Int32(0), PodStatus.Phase.succeeded), (.never, 137, .failed),
    (.onFailure, 0, .succeeded), (.onFailure, 137, .running), (.always, 0, .running),
    (.always, 137, .running),
  ])
  func `the restart policy decides the phase if the saved desired state is lost`(
    policy: Pod.RestartPolicy, code: Int32, phase: PodStatus.Phase
  ) {
    let lost = DesiredPodState(generation: 2, containers: [])
    #expect(
      status(.run(pod(policy)), lost, observedState([("main", .exited(exit(code)))])).phase == phase
    )
  }

  @Test func `a crash loop is reported as waiting, with the last exit as its last state`() {
    let pod = pod(.always)
    let result = status(
      .run(pod), desiredState(pod, attempt: 3, streak: 2),
      observedState([("main", .exited(exit(1, attempt: 3)))]))
    let expected = PodStatus.State.waiting(
      reason: "CrashLoopBackOff",
      message: "back-off 20s restarting failed container=main pod=web_default(u1)")
    #expect(result.containers[0].state == expected)
    #expect(result.containers[0].lastExit == exit(1, attempt: 3))
    #expect(result.containers[0].restartCount == 2)
  }

  @Test func `a stopped pod is terminated regardless of its restart policy`() {
    let pod = pod(.always)
    let ended = status(.stop(pod), desiredState(pod), observedState([("main", .exited(exit(143)))]))
    #expect(ended.phase == .failed)
    #expect(ended.containers[0].state == .terminated(exit(143)))
  }

  @Test func `an invalid spec is reported with its reason`() {
    let error = PodError.missing(field: "spec.containers")
    let result = status(.invalid(error, isDeleted: false), nil, nil)
    #expect(result.phase == .pending && result.reason == "CreateContainerConfigError")
    #expect(result.message == "spec.containers is missing")
    #expect(status(.invalid(error, isDeleted: true), nil, nil).phase == .failed)
  }

  @Test func `the status is encoded in the Kubernetes format`() throws {
    var pod = pod(.always)
    pod.traits["main"] = ContainerLifecycleSettings()
    pod.traits["main"]?.image = "registry.example/web:7"
    let observedState = ObservedPodState(
      generation: 1, firstStart: WallTime(milliseconds: 1000),
      containers: [
        ObservedContainerState(name: "main", state: running(attempt: 2), previous: exit(7))
      ])
    let report = PodStatusReport(
      uid: "u1", name: "web", namespace: "default", desiredRevision: 17,
      status: status(.run(pod), desiredState(pod, attempt: 2, streak: 1), observedState))
    // Field by field from core/v1's PodStatus, ContainerStatus and ContainerStateTerminated.
    let expected = """
      {"apiVersion":"v1","kind":"Pod","metadata":{"name":"web","namespace":"default","uid":"u1"},
      "desiredRevision":17,"status":{"phase":"Running","startTime":"1970-01-01T00:00:01Z",
      "conditions":[
      {"type":"PodReadyToStartContainers","status":"True","lastTransitionTime":"1970-01-01T00:00:01Z"},
      {"type":"Initialized","status":"True","lastTransitionTime":"1970-01-01T00:00:01Z"},
      {"type":"Ready","status":"True","lastTransitionTime":"1970-01-01T00:00:03Z"},
      {"type":"ContainersReady","status":"True","lastTransitionTime":"1970-01-01T00:00:03Z"}],
      "containerStatuses":[{"name":"main","ready":true,"started":true,"restartCount":1,
      "image":"registry.example/web:7",
      "imageID":"","containerID":"process://7/99",
      "state":{"running":{"startedAt":"1970-01-01T00:00:03Z"}},
      "lastState":{"terminated":{"exitCode":7,"reason":"Error",
      "startedAt":"1970-01-01T00:00:01Z","finishedAt":"1970-01-01T00:00:02Z"}}}]}}
      """
    #expect(report.json == (try JSONValue(parsing: Bytes(expected))))
  }

  /// Otherwise a pod that is deleted while it restarts would never be reported as terminated.
  @Test func `a canceled restart reports the exit of the previous attempt`() throws {
    let pod = pod(.always)
    var desiredState = desiredState(pod, attempt: 2)
    desiredState.generation = 3
    desiredState.containers[0].stop = .init(graceMilliseconds: 0, generation: 3)
    var observedState = observedState([("main", .exited(exit(7)))])
    #expect(status(.stop(pod), desiredState, observedState).phase == .running)
    observedState.generation = 3
    let over = status(.stop(pod), desiredState, observedState)
    #expect(over.phase == .failed && over.containers[0].state == .terminated(exit(7)))
  }
}
