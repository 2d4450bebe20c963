import Base
import JSON
import Objects

/// The agent's state for one pod. It has three main parts: the pod object from the store
/// (`storedSpec`), the container state that the supervisor should reach (`desiredState`), and the
/// state that the supervisor reports (`observedState`). These are persisted on the node; everything
/// else is rebuilt after a restart.
///
/// Each dictionary lookup copies this value, so its large fields are stored indirectly.
struct AgentPod: Sendable {
  let uid: String
  /// The pod object as saved on the node's disk; nil until the first save completes.
  private(set) var storedSpec: StoredPodSpec?
  /// A newer pod object from the store that has not been saved to disk yet.
  var pendingSpec: StoredPodSpec?
  var isSavingSpec = false
  private(set) var intent = PodPlanner.DesiredAction.remove(graceSeconds: Pod.graceSecondsDefault)
  /// The decoded pod, or nil if its spec is invalid.
  @IndirectOptional private(set) var pod: Pod?
  @Indirect private var summary = PodSpecSummary()
  /// The manifest of a static pod, which is included in its status report; nil for other pods.
  private var manifest: JSONValue?
  private(set) var requirements = PodRequirements.none
  private(set) var evictionRank = EvictionRank(.empty)
  /// The node's labels at the time when the pod was bound, or nil if they are unknown.
  private(set) var nodeLabels: [String: String]?
  private var runtime = RuntimeClass.process
  private var sourceKeys: Set<ObjectKey> = []
  /// The contents of the pod's ConfigMaps and Secrets; nil until all of them have been read.
  private(set) var configSources: ConfigSourceContents? = ConfigSourceContents()
  var admittedAt: ClockReading?
  @IndirectOptional var resizeRejection: WaitingReason? {
    didSet {
      // Downward API files show the new resources only once the resize is admitted.
      if (oldValue == nil) != (resizeRejection == nil) { prerequisites.invalidateVolumeContents() }
    }
  }
  var resizeEvents = ResizeEventTracker()
  @Indirect var prerequisites = PodPrerequisites()
  @IndirectOptional private(set) var desiredState: DesiredPodState?
  /// The desired state that is being written to disk. The pod is not planned in the meantime.
  @IndirectOptional var pendingDesiredState: DesiredPodState?
  @IndirectOptional private(set) var observedState: ObservedPodState?
  private var isSupervisorLockHeld = false
  private var hasChildSupervisor = false
  private var exitObservedTimes: [String: Instant] = [:]
  private var lastExitedAttempts: [String: Int] = [:]
  private(set) var supervisorBackoff = SupervisorBackoff()
  private var supervisorError: String?
  @Indirect var health = PodHealth()
  private var activeDeadline: Instant?
  private(set) var gracePeriodStart: Instant?
  @IndirectOptional private(set) var eviction: PodFailure?
  private(set) var evictedAt: Instant?
  /// Set while the containers are stopped for a node shutdown, after which they restart.
  private(set) var suspension: EvictionTerminationSettings?
  var pendingEvents: [EventMessage] = []

  init(uid: String) {
    self.uid = uid
  }

  /// Whether the node has a readable copy of the desired pod.
  var hasSpec: Bool { storedSpec != nil && storedSpec != .unknown }

  var runsOnLinux: Bool { (summary.operatingSystem ?? "linux") == "linux" }

  /// The most recent pod object, whether or not it has been saved.
  var latestSpec: StoredPodSpec? { pendingSpec ?? storedSpec }

  /// Whether planning must wait for ConfigMaps and Secrets. The environment of host processes is
  /// resolved when the pod is decoded.
  var awaitsConfigSources: Bool {
    guard case .run = intent, terminationSettings == nil else { return false }
    return configSources == nil && runtime == .process
  }

  var watchedConfigSources: Set<ObjectKey> {
    let isFinished =
      storedSpec?.isKeyDeleted == true
      || (desiredState?.isReleased == true && runtime == .containers)
    return isFinished && !shouldRun ? [] : sourceKeys
  }

  var containerPhases: PodContainerPhases {
    PodContainerPhases(desiredState: desiredState, observedState: observedState)
  }

  /// Whether the pod is not deleted, has not completed, and has not been failed by the node.
  var shouldRun: Bool {
    guard case .run(let pod) = intent, desiredState?.failure == nil else { return false }
    return !containerPhases.isFinished(pod)
  }

  /// Whether the spec and the desired state are on disk. If not, planning waits for the write.
  var canPlan: Bool { hasSpec && pendingDesiredState == nil }

  /// Whether the sandbox, network and volumes must exist and be kept up to date.
  var needsSandbox: Bool {
    if case .stop = intent { return desiredState?.sandbox != nil }
    return shouldRun && (desiredState != nil || admittedAt != nil)
  }

  /// Whether the pod is starting its first container, and waits only for work on this host.
  var isStarting: Bool {
    observedState?.containers.isEmpty != false && shouldRun && !prerequisites.isBlocked
  }

  /// Whether the pod's requests count against the node's capacity: it runs or is about to. As in
  /// the kubelet, a force-deleted pod does not count.
  var holdsResources: Bool {
    guard storedSpec?.isKeyDeleted == false else { return false }
    guard let desiredState = pendingDesiredState ?? desiredState else {
      return admittedAt != nil && needsSandbox
    }
    return !desiredState.isReleased && desiredState.failure == nil
  }

  /// Whether the resources in the spec differ from those in the desired state.
  var needsResize: Bool {
    guard let setup = pod?.ociConfiguration, let desiredState = pendingDesiredState ?? desiredState,
      desiredState.sandbox != nil
    else { return false }
    return setup.resources != desiredState.resources
  }

  /// The resource requests that the node has allocated to the pod.
  var allocated: ResourceAmounts {
    var amounts = requirements.requests
    if needsResize, let applied = desiredState?.resources.total.requests {
      amounts.cpuMilli = applied.cpuMillicores ?? 0
      amounts.memoryBytes = applied.memoryBytes ?? 0
    }
    return amounts
  }

  // MARK: - Spec changes

  mutating func handleSpecSaved(
    _ stored: StoredPod, for decodingContext: PodDecodingContext, at moment: ClockReading
  ) {
    let (isFirst, isFirstSpec) = (storedSpec == nil, !hasSpec)
    // Containers that were recovered without a spec have no probes yet.
    if isFirstSpec { health = PodHealth() }
    if isFirst {
      desiredState = stored.desiredState
      isSupervisorLockHeld = stored.isSupervised
    }
    storedSpec = stored.spec
    if pendingSpec == stored.spec { pendingSpec = nil }
    applySpec(stored.spec, for: decodingContext)
    updateGracePeriodStart(now: moment.instant)
    setObservedState(isFirst ? stored.observedState : observedState, at: moment)
    if isFirstSpec { health.adoptFromPreviousAgent(now: moment.instant) }
  }

  /// Sets the start of the grace period, which follows connection draining. Draining never takes
  /// longer than the grace period, because a short grace period indicates urgency.
  private mutating func updateGracePeriodStart(now: Instant) {
    var drainSeconds = 0
    switch intent {
    case .run where terminationSettings == nil && suspension == nil:
      gracePeriodStart = nil
      return
    // The pod was deleted before the node evicted it, so the control plane sets the drain time.
    case .stop(let pod)
    where terminationSettings?.drains != false && desiredState?.failure?.terminationSettings == nil:
      drainSeconds = min(pod.drainSeconds, pod.gracePeriodSeconds)
    case .run(let pod), .stop(let pod):
      guard (terminationSettings ?? suspension)?.drains == true, !pod.isDrained else { break }
      drainSeconds = min(EvictionTerminationSettings.drainSecondsMax, pod.gracePeriodSeconds)
    case .remove, .invalid: break
    }
    let start = now + .seconds(drainSeconds)
    gracePeriodStart = min(start, gracePeriodStart ?? start)
  }

  /// Evicts the pod. A pod that is already terminating keeps its reason, but may get a shorter
  /// grace period.
  mutating func evict(_ failure: PodFailure, now: Instant) {
    eviction = failure
    evictedAt = now
    updateGracePeriodStart(now: now)
  }

  /// Stops the containers without failing the pod. With nil, they may start again.
  mutating func updateSuspension(_ settings: EvictionTerminationSettings?, now: Instant) {
    suspension = settings
    updateGracePeriodStart(now: now)
  }

  /// Adopts a pod from the previous agent, which may have left any of its resources on the host.
  mutating func adopt(
    _ stored: StoredPod, for decodingContext: PodDecodingContext, at moment: ClockReading
  ) {
    handleSpecSaved(stored, for: decodingContext, at: moment)
    prerequisites.host = HostPrerequisites(mayExist: startedRuntime != .process)
  }

  mutating func update(
    sources: ConfigSourceContents, for decodingContext: PodDecodingContext, at moment: ClockReading
  ) {
    self.configSources = sources
    prerequisites.invalidateVolumeContents()
    guard let storedSpec, runtime == .process else { return }
    applySpec(storedSpec, for: decodingContext)
    setObservedState(observedState, at: moment)
  }

  private mutating func applySpec(
    _ storedSpec: StoredPodSpec, for decodingContext: PodDecodingContext
  ) {
    prerequisites.invalidateVolumeContents()
    do throws(PodError) {
      let pod = try decodePod(storedSpec.value, for: decodingContext)
      self.pod = pod
      intent =
        storedSpec.isKeyDeleted
        ? .remove(graceSeconds: pod.gracePeriodSeconds) : pod.isDeleted ? .stop(pod) : .run(pod)
    } catch {
      pod = nil
      intent =
        storedSpec.isKeyDeleted
        ? .remove(graceSeconds: Pod.graceSecondsDefault)
        : .invalid(error, isDeleted: summary.isDeleted)
    }
  }

  private mutating func decodePod(_ bytes: Bytes, for decodingContext: PodDecodingContext)
    throws(PodError) -> Pod
  {
    summary = PodSpecSummary()
    let value = try JSONValue(parsing: bytes, orThrow: PodError.notJSON)
    let object = CoreV1.Pod(value: value)
    summary = PodSpecSummary(object)
    if StaticPod.isStatic(uid) { manifest = value }
    let requested = PodRequirements(object.spec)
    // A pod that is resized before it has started must be admitted again.
    if desiredState == nil, requested.requests != requirements.requests { admittedAt = nil }
    requirements = requested
    evictionRank = EvictionRank(object.spec)
    nodeLabels = value["node"]?["labels"]?.object.map { StringMap($0).dictionary }
    runtime = startedRuntime ?? decodingContext.runtime
    if startedRuntime == nil, !decodingContext.isHollow {
      runtime = RuntimeClass.chosen(by: object) ?? runtime
      if runtime == .process, decodingContext.runtime == .containers {
        try RuntimeClass.checkImages(ofHostProcess: object)
      }
    }
    var decodingContext = decodingContext
    decodingContext.runtime = runtime
    let references = PodReferences(of: object)
    guard references.configMaps.count + references.secrets.count <= PodConfigSources.countMax else {
      throw .invalid(
        field: "spec", expected: "at most \(PodConfigSources.countMax) ConfigMaps and Secrets")
    }
    if runtime == .process {
      // Static pods are exempt, because only the host's administrator can create them.
      if !decodingContext.isHollow, !StaticPod.isStatic(uid) {
        try RuntimeClass.checkHostProcessAllowed(object, for: decodingContext)
      }
      for container in (pendingDesiredState ?? desiredState)?.containers ?? [] {
        decodingContext.startedEnvironments[container.spec.name] = container.spec.environment
      }
      setRequiredConfigSources(
        decodingContext.isHollow ? [] : Self.sourceKeys(object, for: decodingContext))
      decodingContext.configSources = configSources?.variables
    }
    let pod = try Pod(value, uid: uid, for: decodingContext)
    if let setup = pod.ociConfiguration { setRequiredConfigSources(setup.configSources) }
    return pod
  }

  /// The runtime class in which the pod started. It stays fixed even if the node's default changes.
  private var startedRuntime: RuntimeClass? {
    guard let desiredState = pendingDesiredState ?? desiredState else { return nil }
    if desiredState.sandbox != nil { return .containers }
    return desiredState.containers.first.map { $0.spec.oci == nil ? .process : .containers }
  }

  private mutating func setRequiredConfigSources(_ keys: [ObjectKey]) {
    if !sourceKeys.isSuperset(of: keys) { configSources = nil }
    if keys.isEmpty { configSources = ConfigSourceContents() }
    sourceKeys = Set(keys)
  }

  /// Returns the ConfigMaps and Secrets that the environment variables refer to, for the host
  /// processes that have not started yet.
  private static func sourceKeys(_ pod: CoreV1.Pod, for decodingContext: PodDecodingContext)
    -> [ObjectKey]
  {
    let spec = pod.spec
    let initContainers = spec.initContainers.filter {
      !decodingContext.wasSkipped(initContainer: $0.name, of: spec)
    }
    let waiting = (initContainers + spec.containers).filter {
      decodingContext.startedEnvironments[$0.name] == nil
    }
    return PodConfigSources.environmentSourceKeys(
      of: .init { $0.containers = waiting }, in: pod.metadata.namespaceOrDefault)
  }

  // MARK: - Runtime events

  mutating func handleDesiredStateSaved(_ desiredState: DesiredPodState) {
    for container in desiredState.containers where container.stop != nil && runtime == .containers {
      guard self.desiredState?[container.spec.name]?.stop == nil else { continue }
      if let event = health.killingEvent(onStopOf: container.spec.name) {
        pendingEvents.append(event)
      }
    }
    if let failure = desiredState.failure, self.desiredState?.failure == nil,
      failure.reason == "Evicted"
    {
      pendingEvents.append(.warning(failure.reason, failure.message))
    }
    self.desiredState = desiredState
    pendingDesiredState = nil
  }

  /// Stores the supervisor's observed state, and records when each exit was first seen.
  mutating func recordObservedState(
    _ observedState: ObservedPodState?, isSupervisorLockHeld: Bool, backoff: RestartBackoff,
    at moment: ClockReading
  ) {
    self.isSupervisorLockHeld = isSupervisorLockHeld
    if observedState != self.observedState { supervisorError = nil }
    let backOffs = (observedState?.containers ?? []).compactMap {
      backoffEvent(forExitOf: $0, backoff)
    }
    defer { pendingEvents += backOffs }
    for name in setObservedState(observedState, at: moment) where runtime == .containers {
      pendingEvents.append(.normal("Created", "Created container: \(name)", container: name))
      pendingEvents.append(.normal("Started", "Started container \(name)", container: name))
      guard let error = pod?.traits[name]?.livenessError else { continue }
      pendingEvents.append(
        .warning("Unhealthy", "Liveness probe errored: \(error)", container: name))
    }
  }

  /// Returns the kubelet's event for a container that has just exited and must wait to restart.
  private func backoffEvent(forExitOf container: ObservedContainerState, _ backoff: RestartBackoff)
    -> EventMessage?
  {
    let name = container.name
    guard case .exited(let exit) = container.state, lastExitedAttempts[name] != exit.attempt,
      runtime == .containers, shouldRun, let pod, let container = desiredState?[name],
      case let rules = pod.restartRules(of: name), container.shouldRestart(after: exit, by: rules),
      !rules.shouldRestartPod(after: exit),
      backoff.restartDelay(restarts: container.consecutiveRestarts(before: exit, backoff)) > .zero
    else { return nil }
    let podDescription = "\(pod.name)_\(pod.namespace)(\(uid))"
    return .warning(
      "BackOff", "Back-off restarting failed container \(name) in pod \(podDescription)",
      container: name)
  }

  /// Returns the names of the newly running containers.
  @discardableResult private mutating func setObservedState(
    _ observedState: ObservedPodState?, at moment: ClockReading
  ) -> [String] {
    self.observedState = observedState
    let now = moment.instant
    // Uses wall time, so that the deadline survives restarts of the agent and the node.
    if let first = desiredState?.admittedAt ?? observedState?.firstStart,
      let seconds = pod?.activeDeadlineSeconds
    {
      activeDeadline = now + (.seconds(seconds) - moment.elapsed(since: first))
    } else {
      activeDeadline = nil
    }
    for container in observedState?.containers ?? [] {
      guard case .exited(let exit) = container.state,
        lastExitedAttempts[container.name] != exit.attempt
      else { continue }
      lastExitedAttempts[container.name] = exit.attempt
      exitObservedTimes[container.name] = now
      if exit.reason == .startError {
        pendingEvents.append(
          .warning("Failed", "Error: \(exit.message)", container: container.name))
      }
    }
    return health.update(observedState, of: pod, at: moment)
  }

  /// Handles the result of a probe, hook or inspection. Returns whether to plan the pod again.
  mutating func handle(_ outcome: ProbeOrHookResult, of call: ProbeOrHookCall, now: Instant) -> Bool
  {
    let before = (health.probeResults(of: pod), health.isSettling)
    if let event = health.handleResult(call, outcome, now: now) { pendingEvents.append(event) }
    return !pendingEvents.isEmpty || before != (health.probeResults(of: pod), health.isSettling)
  }

  mutating func handleSupervisorStart(now: Instant) {
    hasChildSupervisor = true
    supervisorBackoff.recordStart(now: now)
  }

  /// Clears the last supervisor error once the replacement supervisor is running stably. Returns
  /// when to check again.
  mutating func clearSupervisorErrorIfStable(now: Instant) -> Instant? {
    guard supervisorError != nil, let due = supervisorBackoff.stableAt else { return nil }
    if due > now { return due }
    supervisorError = nil
    return nil
  }

  mutating func handleSupervisorExit(_ exit: SupervisorExit, now: Instant) {
    hasChildSupervisor = false
    supervisorBackoff.recordExit(exit, now: now)
    if case .failed(let cause) = exit { supervisorError = cause } else { supervisorError = nil }
  }

  // MARK: - Planning

  var planInput: PodPlanner.PlanInput {
    var input = PodPlanner.PlanInput(
      intent: intent, desiredState: desiredState, observedState: observedState,
      isSupervised: isSupervisorLockHeld || hasChildSupervisor,
      exitObservedTimes: exitObservedTimes)
    input.activeDeadline = activeDeadline
    input.gracePeriodStart = gracePeriodStart
    input.eviction =
      eviction
      ?? prerequisites.host.storageViolation.map { PodFailure(reason: "Evicted", message: $0) }
    input.suspension = suspension
    input.sidecars = pod?.sidecars ?? []
    input.health = health.probeResults(of: pod)
    // Without a supervisor, exits go unnoticed and the containers block on their output.
    if supervisorError != nil { input.health.ready = [] }
    input.runtime = runtime
    input.hasNoHostResources = prerequisites.host.isEmpty
    // The kubelet's reason for a container that the runtime could not create.
    input.waitingReason = supervisorError.map {
      WaitingReason(reason: "CreateContainerError", message: $0)
    }
    guard runtime == .containers else { return input }
    if activeDeadline == nil, let admittedAt, let seconds = pod?.activeDeadlineSeconds {
      input.activeDeadline = admittedAt.instant + .seconds(seconds)
    }
    input.admittedAt = admittedAt?.wall
    input.readySandbox = prerequisites.readySandbox(desiredState: desiredState)
    if input.readySandbox == nil, let failure = prerequisites.sandboxError {
      input.waitingReason = WaitingReason(reason: "ContainerCreating", message: failure)
    }
    if input.readySandbox == nil, let reason = prerequisites.volumeImageWaitingReason {
      input.waitingReason = reason
    }
    input.containerWaitingReasons = prerequisites.waitingReasons
    input.resizeRejection = resizeRejection
    return input
  }

  func probeTarget(host: String) -> PodHealth.ProbedPod? {
    pod.map {
      PodHealth.ProbedPod(
        pod: $0, desiredState: desiredState, address: desiredState?.addresses.first ?? host,
        isTerminating: gracePeriodStart != nil || desiredState?.failure != nil)
    }
  }

  // MARK: - Reporting

  /// `host` contains the node's addresses.
  func makeStatusReport(backoff: RestartBackoff, host: [String]) -> PodStatusReport {
    var input = planInput
    // Until it is removed, a pod whose key was deleted is reported as terminating.
    if case .remove = intent, let pod { input.intent = .stop(pod) }
    var status = PodStatus(input, backoff: backoff)
    // The control plane deallocates the claims of a pod in a terminal phase, so they must be
    // unprepared first.
    if !prerequisites.host.isEmpty, pod?.ociConfiguration?.hasResourceClaims == true {
      status.deferTerminalPhase()
    }
    if let desiredState, status.startTime != nil || desiredState.sandbox != nil, !host.isEmpty {
      status.addresses = PodAddresses(host: host, assigned: desiredState.addresses).pod
    }
    if runtime == .containers { status.startTime = desiredState?.admittedAt ?? admittedAt?.wall }
    if status.startTime != nil || !status.addresses.isEmpty { status.hostAddresses = host }
    if case let ports = prerequisites.host.hostPorts, !ports.isEmpty {
      status.conditions.append(
        PodStatus.Condition(
          type: DockerCompatibility.hostPortsCondition, isTrue: true, reason: "", message: ports))
    }
    let hasStarted = status.containers.contains { containerStatus in
      summary.containers.isEmpty || summary.containers.contains { $0.name == containerStatus.name }
    }
    if case .invalid(_, let isDeleted) = intent, !hasStarted {
      status.containers = summary.containers.map { container in
        var containerStatus = PodStatus.ContainerStatus(
          name: container.name,
          state: isDeleted
            ? .neverStarted : .waiting(reason: status.reason, message: status.message),
          restartCount: 0, containerID: "")
        containerStatus.image = container.image
        return containerStatus
      }
    }
    var report = PodStatusReport(
      uid: uid, name: pod?.name ?? summary.name, namespace: pod?.namespace ?? summary.namespace,
      desiredRevision: storedSpec?.revision ?? 0, status: status)
    report.hasMounts =
      !prerequisites.host.isEmpty && pod?.ociConfiguration?.dependsOnDrivers == true
    if storedSpec?.isKeyDeleted == false { report.staticPod = manifest }
    return report
  }
}
