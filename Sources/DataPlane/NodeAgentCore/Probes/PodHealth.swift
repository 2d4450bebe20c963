import Base
import JSON
import Objects

/// The probe and hook state of all running containers of a pod.
struct PodHealth: Sendable {
  private var containers: [String: ContainerHealth] = [:]
  private var preStops: [String: PreStopHookState] = [:]

  private struct PreStopHookState: Sendable {
    let attempt: Int
    let since: Instant
    var isDone = false
  }

  struct ProbedPod {
    let pod: Pod
    let desiredState: DesiredPodState?
    let address: String
    var isTerminating = false
  }

  /// Updates the containers from the observed state, and returns the names of newly running ones.
  mutating func update(_ observedState: ObservedPodState?, of pod: Pod?, at moment: ClockReading)
    -> [String]
  {
    var (running, started) = (Set<String>(), [String]())
    for container in observedState?.containers ?? [] {
      guard case .running(let process) = container.state else { continue }
      running.insert(container.name)
      if containers[container.name]?.process == process.process { continue }
      started.append(container.name)
      containers[container.name] = ContainerHealth(
        process, traits: pod?.traits[container.name] ?? ContainerLifecycleSettings(),
        previous: container.previous, runTime: moment.elapsed(since: process.startedAt),
        now: moment.instant)
    }
    containers = containers.filter { running.contains($0.key) }
    preStops = preStops.filter { containers[$0.key]?.attempt == $0.value.attempt }
    return started
  }

  mutating func recordExit(of process: ProcessIdentity, now: Instant) {
    for (name, health) in containers where health.process == process {
      containers[name]?.handleResult(.inspect, .inspected(.exited), now: now)
    }
  }

  func probeResults(of pod: Pod?) -> PodPlanner.ContainerProbeResults {
    var health = PodPlanner.ContainerProbeResults()
    for (name, state) in containers {
      if state.isStarted { health.started.insert(name) }
      if state.isReady { health.ready.insert(name) }
      if state.isFailing {
        health.failing.insert(name)
        health.probeGracePeriods[name] = state.failedProbe?.probe.graceSeconds
      }
      guard pod?.traits[name]?.preStop != nil else { continue }
      health.preStops[name] =
        preStops[name].map { $0.isDone ? .done(since: $0.since) : .running(since: $0.since) }
        ?? .pending
    }
    return health
  }

  /// Returns the kubelet's event for a container that is being stopped; nil if it is not running.
  func killingEvent(onStopOf name: String) -> EventMessage? {
    guard let health = containers[name] else { return nil }
    let text = health.failedProbe.map {
      "Container \(name) failed \($0.name) probe, will be restarted"
    }
    return .normal("Killing", text ?? "Stopping container \(name)", container: name)
  }

  // MARK: - Scheduling calls

  /// Whether a running container has neither become stable nor exited, so its state will change.
  var isSettling: Bool { containers.values.contains(where: \.isSettling) }

  var nextProbeTime: Instant? { containers.values.compactMap(\.nextDue).min() }

  /// Returns the probes and hooks that are due, and marks them as started.
  mutating func startDueCalls(of target: ProbedPod, now: Instant) -> [ProbeOrHookCall] {
    containers.keys.sorted().flatMap { name in
      containers[name]?.isTerminating =
        target.isTerminating || target.desiredState?[name]?.stop != nil
      return (containers[name]?.startDueChecks(now: now) ?? []).compactMap {
        makeContainerCall(name, $0, target)
      }
    }
  }

  /// Returns the call for a container's preStop hook, or nil if it has already been started.
  mutating func startPreStopCall(_ name: String, of target: ProbedPod, now: Instant)
    -> ProbeOrHookCall?
  {
    guard preStops[name] == nil, let attempt = containers[name]?.attempt else { return nil }
    preStops[name] = PreStopHookState(attempt: attempt, since: now)
    return makeContainerCall(name, .preStop, target)
  }

  private func makeContainerCall(
    _ name: String, _ purpose: ProbeOrHookCall.Purpose, _ target: ProbedPod
  ) -> ProbeOrHookCall? {
    let traits = target.pod.traits[name] ?? ContainerLifecycleSettings()
    guard let health = containers[name], let spec = target.desiredState?[name]?.spec,
      let action = health.action(for: purpose, traits)
    else { return nil }
    let seconds =
      switch purpose {
      case .inspect: 5
      // Kubernetes sets no timeout: the container waits for the hook.
      case .postStart: 3600
      case .startup: traits.startup?.timeoutSeconds ?? 1
      case .readiness: traits.readiness?.timeoutSeconds ?? 1
      case .liveness: traits.liveness?.timeoutSeconds ?? 1
      case .preStop: max(1, target.pod.gracePeriodSeconds)
      }
    return ProbeOrHookCall(
      uid: target.pod.uid, spec: spec, attempt: health.attempt, process: health.process,
      purpose: purpose, action: action, address: target.address, timeout: .seconds(seconds))
  }

  /// Handles a probe or hook result. Returns an event if users should see the failure.
  mutating func handleResult(_ call: ProbeOrHookCall, _ outcome: ProbeOrHookResult, now: Instant)
    -> EventMessage?
  {
    let name = call.spec.name
    guard containers[name]?.process == call.process else { return nil }
    if containers[name]?.isTerminating == true, [.liveness, .startup].contains(call.purpose) {
      // Record the outcome as an error, which has no effect on the probe's result.
      containers[name]?.handleResult(call.purpose, .errored("terminating"), now: now)
      return nil
    }
    if call.purpose == .preStop {
      preStops[name]?.isDone = true
    } else {
      containers[name]?.handleResult(call.purpose, outcome, now: now)
    }
    let isStarting = call.purpose == .readiness && containers[name]?.hasReadinessResult == false
    let result: String
    var probeReason = "Unhealthy"
    switch outcome {
    case .inspected, .succeeded: return nil
    case .warning(let cause): (result, probeReason) = ("warning: \(cause)", "ProbeWarning")
    case .failed where isStarting: return nil
    case .failed(let cause): result = "failed: \(cause)"
    case .errored(let cause): result = "errored: \(cause)"
    }
    let labels: (reason: String, subject: String)
    switch call.purpose {
    case .inspect: return nil
    case .readiness: labels = (probeReason, "Readiness probe")
    case .startup: labels = (probeReason, "Startup probe")
    case .liveness: labels = (probeReason, "Liveness probe")
    case .postStart: labels = ("FailedPostStartHook", "PostStartHook")
    case .preStop: labels = ("FailedPreStopHook", "PreStopHook")
    }
    return .warning(labels.reason, "\(labels.subject) \(result)", container: name)
  }

  // MARK: - Agent restart

  mutating func adoptFromPreviousAgent(now: Instant) {
    for name in containers.keys { containers[name]?.adoptFromPreviousAgent(now: now) }
  }

  var hasUnknownProbeResult: Bool { containers.values.contains(where: \.hasUnknownProbeResult) }

  /// Restores the probe results from the pod status that the previous agent process reported.
  mutating func restoreProbeResults(_ report: Bytes, observedState: ObservedPodState?)
    throws(JSONError)
  {
    let status = CoreV1.Pod(value: try JSONValue(parsing: report)).status
    for container in status.initContainerStatuses + status.containerStatuses
    where container.containerID == observedState?[container.name]?.containerID ?? "" {
      containers[container.name]?.restoreProbeResults(
        isStarted: container.started == true, isReady: container.ready)
    }
  }
}
