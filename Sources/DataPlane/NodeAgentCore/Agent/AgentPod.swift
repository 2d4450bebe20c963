import Base
import JSON
import Objects

/// What the agent knows of one pod. What is kept on the node survives; the rest is found again.
///
/// Each look into the table of pods copies this value, so its large parts are indirect.
struct AgentPod: Sendable {
  let uid: String
  /// As it is kept on the node; nil until it was kept for the first time.
  private(set) var desired: DesiredPodFile?
  /// Newer than what is kept.
  var unkept: DesiredPodFile?
  var isKeeping = false
  private(set) var desire = PodPlanner.Desire.gone(graceSeconds: Pod.graceSecondsDefault)
  /// The desired pod, where it can be run at all.
  @IndirectOptional private(set) var pod: Pod?
  @Indirect private var outline = PodOutline()
  /// Only a static pod has this, to report it.
  private var manifest: JSONValue?
  /// What it asks of the node.
  private(set) var demands = PodDemands.none
  private(set) var rank = PodRank(.empty)
  /// The node's labels, as they were when the pod was bound; nil if nobody told them.
  private(set) var nodeLabels: [String: String]?
  private var runtime = RuntimeClass.process
  /// The ConfigMaps and Secrets that the pod reads.
  private var sourceKeys: Set<ObjectKey> = []
  /// Nil until all of them were read.
  private(set) var sources: SourceContents? = SourceContents()
  /// When this life of the agent found room for the pod.
  var admittedAt: Moment?
  @IndirectOptional var resizeRefusal: WaitingReason?
  @Indirect var supplies = PodPrerequisites()
  @IndirectOptional private(set) var orders: DesiredPodState?
  /// Orders that are being written: nothing is planned until they are.
  @IndirectOptional var ordering: DesiredPodState?
  @IndirectOptional private(set) var record: ObservedPodState?
  /// Somebody holds the supervisor's lock.
  private var isLocked = false
  /// A supervisor that this agent started has not ended.
  private var hasChild = false
  private var exitsSeen: [String: Instant] = [:]
  private var attemptsSeen: [String: Int] = [:]
  private(set) var supervisorDelay = SupervisorDelay()
  /// Why the last supervisor did nothing.
  private var obstacle: String?
  @Indirect var health = PodHealth()
  private var deadline: Instant?
  private(set) var endsSince: Instant?
  /// The reason for which this life of the agent has given the pod up.
  @IndirectOptional private(set) var eviction: PodFailure?
  private(set) var evictedAt: Instant?
  /// The terms on which the containers are stopped until the node starts again.
  private(set) var suspension: DisruptionTerms?
  /// Gathered here until the next plan tells them.
  var remarks: [EventMessage] = []

  init(uid: String) {
    self.uid = uid
  }

  /// Whether the node has a readable copy of the desired pod.
  var hasSpec: Bool { desired != nil && desired != .unknown }

  /// Whether `spec.os` allows the pod to run on Linux.
  var runsOnLinux: Bool { (outline.operatingSystem ?? "linux") == "linux" }

  /// What was last asked for, kept or not.
  var newest: DesiredPodFile? { unkept ?? desired }

  /// The variables of host processes are read with the pod: nothing can be planned before.
  var awaitsSources: Bool {
    guard case .run = desire, disruption == nil else { return false }
    return sources == nil && runtime == .process
  }

  /// The ConfigMaps and Secrets that are to be watched for it.
  var watchedSources: Set<ObjectKey> {
    let isOver = desired?.isGone == true || (orders?.isReleased == true && runtime == .containers)
    return isOver && !isToRun ? [] : sourceKeys
  }

  /// It is wanted, and has neither ended by itself nor been given up.
  var isToRun: Bool {
    guard case .run(let pod) = desire, orders?.failure == nil else { return false }
    return !PodStanding(orders: orders, record: record).isOver(pod)
  }

  /// Whether the pod's spec and orders are on disk. Otherwise it is planned when the write ends.
  var canPlan: Bool { hasSpec && ordering == nil }

  /// Whether sandbox, network and volumes are to stand and to be kept up to date.
  var needsGround: Bool {
    if case .stop = desire { return orders?.sandbox != nil }
    return isToRun && (orders != nil || admittedAt != nil)
  }

  /// It is on the way to its first container, and waits for nothing but this host.
  var isStarting: Bool {
    record?.containers.isEmpty != false && isToRun && !supplies.isHeldUp
  }

  /// A pod that runs here, or is to, counts against what others may have; not so one that was
  /// deleted by force, as for the kubelet.
  var takesRoom: Bool {
    guard desired?.isGone == false else { return false }
    guard let orders = ordering ?? orders else { return admittedAt != nil && needsGround }
    return !orders.isReleased && orders.failure == nil
  }

  /// Whether it asks for other resources than it was given.
  var wantsResize: Bool {
    guard let setup = pod?.setup, let orders = ordering ?? orders, orders.sandbox != nil else {
      return false
    }
    return setup.resources != orders.resources
  }

  /// Its requests as the node has granted them.
  var allocated: ResourceAmounts {
    var amounts = demands.requests
    if wantsResize, let given = orders?.resources.total.requests {
      amounts.cpuMilli = given.cpuMillicores ?? 0
      amounts.memoryBytes = given.memoryBytes ?? 0
    }
    return amounts
  }

  // MARK: - What is desired

  mutating func take(_ kept: KeptPod, for reading: PodReading, at moment: Moment) {
    let (isFirst, isFirstSpec) = (desired == nil, !hasSpec)
    // Containers that were found without a spec have no probes yet.
    if isFirstSpec { health = PodHealth() }
    if isFirst {
      orders = kept.orders
      isLocked = kept.isSupervised
    }
    desired = kept.desired
    if unkept == kept.desired { unkept = nil }
    interpret(kept.desired, for: reading)
    startGrace(now: moment.instant)
    take(isFirst ? kept.record : record, at: moment)
    if isFirstSpec { health.adopt(now: moment.instant) }
  }

  /// The drain comes before the grace period, and so takes nothing from it. It is never the longer
  /// of the two: a short grace period asks for haste.
  private mutating func startGrace(now: Instant) {
    var drainSeconds = 0
    switch desire {
    case .run where disruption == nil && suspension == nil:
      endsSince = nil
      return
    // It was deleted before the node gave it up, so the control plane says how long it drains.
    case .stop(let pod) where disruption?.drains != false && orders?.failure?.disruption == nil:
      drainSeconds = min(pod.drainSeconds, pod.gracePeriodSeconds)
    case .run(let pod), .stop(let pod):
      guard (disruption ?? suspension)?.drains == true, !pod.isDrained else { break }
      drainSeconds = min(DisruptionTerms.drainSecondsMax, pod.gracePeriodSeconds)
    case .gone, .invalid: break
    }
    let start = now + .seconds(drainSeconds)
    endsSince = min(start, endsSince ?? start)
  }

  /// Gives the pod up. One that is ending already keeps its cause, and only has to hurry.
  mutating func evict(_ failure: PodFailure, now: Instant) {
    eviction = failure
    evictedAt = now
    startGrace(now: now)
  }

  /// Stops the containers without failing the pod, or with nil lets them start again.
  mutating func suspend(_ terms: DisruptionTerms?, now: Instant) {
    suspension = terms
    startGrace(now: now)
  }

  /// Takes a pod of which an earlier life of the agent may have left anything on the host.
  mutating func adopt(_ kept: KeptPod, for reading: PodReading, at moment: Moment) {
    take(kept, for: reading, at: moment)
    supplies.host = HostPrerequisites(mayStand: startedAs != .process)
  }

  mutating func take(
    sources: SourceContents, for reading: PodReading, at moment: Moment
  ) {
    self.sources = sources
    supplies.invalidate()
    guard let desired, runtime == .process else { return }
    interpret(desired, for: reading)
    take(record, at: moment)
  }

  private mutating func interpret(_ desired: DesiredPodFile, for reading: PodReading) {
    supplies.invalidate()
    do throws(PodError) {
      let pod = try read(desired.value, for: reading)
      self.pod = pod
      desire =
        desired.isGone
        ? .gone(graceSeconds: pod.gracePeriodSeconds) : pod.isDeleted ? .stop(pod) : .run(pod)
    } catch {
      pod = nil
      desire =
        desired.isGone
        ? .gone(graceSeconds: Pod.graceSecondsDefault)
        : .invalid(error, isDeleted: outline.isDeleted)
    }
  }

  private mutating func read(_ bytes: Bytes, for reading: PodReading) throws(PodError) -> Pod {
    outline = PodOutline()
    let value: JSONValue
    do throws(JSONError) {
      value = try JSONValue(parsing: bytes)
    } catch {
      throw .notJSON("\(error)")
    }
    outline = PodOutline(value)
    if StaticPod.isStatic(uid) { manifest = value }
    let object = CoreV1.Pod(value: value)
    let asked = PodDemands(object.spec)
    // A pod that is resized before it has started must be admitted again.
    if orders == nil, asked.requests != demands.requests { admittedAt = nil }
    demands = asked
    rank = PodRank(object.spec)
    nodeLabels = value["node"]?["labels"]?.object.map { StringMap($0).dictionary }
    runtime = startedAs ?? reading.runtime
    if startedAs == nil, !reading.isHollow {
      runtime = RuntimeClass.chosen(by: value) ?? runtime
      if runtime == .process, reading.runtime == .containers {
        try RuntimeClass.checkImages(ofHostProcess: value)
      }
    }
    var reading = reading
    reading.runtime = runtime
    let references = PodReferences(of: object)
    guard references.configMaps.count + references.secrets.count <= PodSources.countMax else {
      throw .invalid(
        field: "spec", expected: "at most \(PodSources.countMax) ConfigMaps and Secrets")
    }
    if runtime == .process {
      // Only the host's administrator can write a static pod.
      if !reading.isHollow, !StaticPod.isStatic(uid) {
        try RuntimeClass.checkHostProcess(value, for: reading)
      }
      for order in (ordering ?? orders)?.containers ?? [] {
        reading.started[order.spec.name] = order.spec.environment
      }
      need(reading.isHollow ? [] : Self.sourceKeys(object, for: reading))
      reading.sources = sources?.variables
    }
    let pod = try Pod(value, uid: uid, for: reading)
    if let setup = pod.setup { need(setup.sources) }
    return pod
  }

  /// A pod stays in the class that it began in, whatever becomes of the node's choice.
  private var startedAs: RuntimeClass? {
    guard let orders = ordering ?? orders else { return nil }
    if orders.sandbox != nil { return .containers }
    return orders.containers.first.map { $0.spec.oci == nil ? .process : .containers }
  }

  private mutating func need(_ keys: [ObjectKey]) {
    if !sourceKeys.isSuperset(of: keys) { sources = nil }
    if keys.isEmpty { sources = SourceContents() }
    sourceKeys = Set(keys)
  }

  /// Returns the sources of the variables of host processes that have not started.
  private static func sourceKeys(_ pod: CoreV1.Pod, for reading: PodReading) -> [ObjectKey] {
    let spec = pod.spec
    let initial = spec.initContainers.filter {
      !reading.wasSkipped(initContainer: $0.name, of: spec)
    }
    let waiting = (initial + spec.containers).filter { reading.started[$0.name] == nil }
    return PodSources.keys(
      of: .init { $0.containers = waiting }, in: pod.metadata.namespaceOrDefault)
  }

  // MARK: - What happens

  mutating func ordered(_ orders: DesiredPodState) {
    for order in orders.containers where order.stop != nil && runtime == .containers {
      guard self.orders?[order.spec.name]?.stop == nil else { continue }
      if let remark = health.remark(onStopOf: order.spec.name) { remarks.append(remark) }
    }
    if let failure = orders.failure, self.orders?.failure == nil, failure.reason == "Evicted" {
      remarks.append(.warning(failure.reason, failure.message))
    }
    self.orders = orders
    ordering = nil
  }

  /// Takes what the supervisor wrote and remembers when each end was first seen.
  mutating func observe(
    _ record: ObservedPodState?, isLocked: Bool, backoff: RestartBackoff, at moment: Moment
  ) {
    self.isLocked = isLocked
    if record != self.record { obstacle = nil }
    let backOffs = (record?.containers ?? []).compactMap { remark(onEndOf: $0, backoff) }
    defer { remarks += backOffs }
    for name in take(record, at: moment) where runtime == .containers {
      remarks.append(.normal("Created", "Created container: \(name)", container: name))
      remarks.append(.normal("Started", "Started container \(name)", container: name))
      guard let error = pod?.traits[name]?.livenessError else { continue }
      remarks.append(.warning("Unhealthy", "Liveness probe errored: \(error)", container: name))
    }
  }

  /// Returns the kubelet's event for a container that has newly ended and must wait to restart.
  private func remark(onEndOf container: ContainerRecord, _ backoff: RestartBackoff)
    -> EventMessage?
  {
    let name = container.name
    guard case .exited(let exit) = container.state, attemptsSeen[name] != exit.attempt,
      runtime == .containers, isToRun, let pod, let order = orders?[name],
      order.isRepeated(after: exit, by: pod.restartRules(of: name)),
      backoff.delay(streak: order.streak(before: exit, backoff)) > .zero
    else { return nil }
    let place = "\(pod.name)_\(pod.namespace)(\(uid))"
    return .warning(
      "BackOff", "Back-off restarting failed container \(name) in pod \(place)", container: name)
  }

  /// Answers the names of the containers that newly run.
  @discardableResult
  private mutating func take(_ record: ObservedPodState?, at moment: Moment) -> [String] {
    self.record = record
    let now = moment.instant
    // Wall time: the deadline counts on through the agent's death and the node's.
    if let first = orders?.admittedAt ?? record?.firstStart,
      let seconds = pod?.activeDeadlineSeconds
    {
      deadline = now + (.seconds(seconds) - moment.elapsed(since: first))
    } else {
      deadline = nil
    }
    for container in record?.containers ?? [] {
      guard case .exited(let exit) = container.state, attemptsSeen[container.name] != exit.attempt
      else { continue }
      attemptsSeen[container.name] = exit.attempt
      exitsSeen[container.name] = now
      if exit.reason == .startError {
        remarks.append(.warning("Failed", "Error: \(exit.message)", container: container.name))
      }
    }
    return health.take(record, of: pod, at: moment)
  }

  /// Takes the answer of a probe, a hook or a look, and tells whether anything follows from it.
  mutating func take(_ outcome: CallOutcome, of call: ContainerCall, now: Instant) -> Bool {
    let before = (health.verdicts(of: pod), health.isSettling)
    if let remark = health.answered(call, outcome, now: now) { remarks.append(remark) }
    return !remarks.isEmpty || before != (health.verdicts(of: pod), health.isSettling)
  }

  mutating func supervisorStarted(now: Instant) {
    hasChild = true
    supervisorDelay.started(now: now)
  }

  /// Forgets a supervisor's failure once its successor is running. Returns when to check again.
  mutating func checkSupervisor(now: Instant) -> Instant? {
    guard obstacle != nil, let due = supervisorDelay.stableAt else { return nil }
    if due > now { return due }
    obstacle = nil
    return nil
  }

  mutating func supervisorEnded(_ end: SupervisorEnd, now: Instant) {
    hasChild = false
    supervisorDelay.ended(end, now: now)
    if case .failed(let cause) = end { obstacle = cause } else { obstacle = nil }
  }

  // MARK: - Planning

  var view: PodPlanner.View {
    var view = PodPlanner.View(
      desire: desire, orders: orders, record: record, isSupervised: isLocked || hasChild,
      exitsSeen: exitsSeen)
    view.deadline = deadline
    view.endsSince = endsSince
    view.eviction =
      eviction ?? supplies.host.excess.map { PodFailure(reason: "Evicted", message: $0) }
    view.suspension = suspension
    view.sidecars = pod?.sidecars ?? []
    view.health = health.verdicts(of: pod)
    // Without a supervisor, exits go unnoticed and the containers block on their output.
    if obstacle != nil { view.health.ready = [] }
    view.runtime = runtime
    view.isBare = supplies.host.isBare
    // The kubelet's word for what its runtime could not make.
    view.obstacle = obstacle.map { WaitingReason(reason: "CreateContainerError", message: $0) }
    guard runtime == .containers else { return view }
    if deadline == nil, let admittedAt, let seconds = pod?.activeDeadlineSeconds {
      view.deadline = admittedAt.instant + .seconds(seconds)
    }
    view.admittedAt = admittedAt?.wall
    view.ground = supplies.ground(orders: orders)
    if view.ground == nil, let trouble = supplies.trouble {
      view.obstacle = WaitingReason(reason: "ContainerCreating", message: trouble)
    }
    if view.ground == nil, let obstacle = supplies.volumeImageObstacle { view.obstacle = obstacle }
    view.obstacles = supplies.obstacles
    view.resizeRefusal = resizeRefusal
    return view
  }

  /// Nil if nobody can say what is to be asked: the pod cannot be read.
  func subject(host: String) -> PodHealth.Subject? {
    pod.map {
      PodHealth.Subject(
        pod: $0, orders: orders, address: orders?.addresses.first ?? host,
        isTerminating: endsSince != nil || orders?.failure != nil)
    }
  }

  // MARK: - Reporting

  /// `host` holds the node's addresses.
  func report(backoff: RestartBackoff, host: [String]) -> PodReport {
    var view = view
    // Until it is forgotten, a pod whose key is gone shows as one that is being stopped.
    if case .gone = desire, let pod { view.desire = .stop(pod) }
    var status = PodStatus(view, backoff: backoff)
    if let orders, status.startTime != nil || orders.sandbox != nil, !host.isEmpty {
      status.addresses = PodAddresses(host: host, own: orders.addresses).pod
    }
    if runtime == .containers { status.startTime = orders?.admittedAt ?? admittedAt?.wall }
    if status.startTime != nil || !status.addresses.isEmpty { status.hostAddresses = host }
    let hasBegun = status.containers.contains { shown in
      outline.containers.isEmpty || outline.containers.contains { $0.name == shown.name }
    }
    if case .invalid(_, let isDeleted) = desire, !hasBegun {
      status.containers = outline.containers.map { container in
        var shown = PodStatus.ContainerStatus(
          name: container.name,
          state: isDeleted
            ? .neverBegan : .waiting(reason: status.reason, message: status.message),
          restartCount: 0, containerID: "")
        shown.image = container.image
        return shown
      }
    }
    var report = PodReport(
      uid: uid, name: pod?.name ?? outline.name, namespace: pod?.namespace ?? outline.namespace,
      desiredRevision: desired?.revision ?? 0, status: status)
    report.hasMounts = !supplies.host.isBare && pod?.setup?.dependsOnDrivers == true
    if desired?.isGone == false { report.staticPod = manifest }
    return report
  }
}
