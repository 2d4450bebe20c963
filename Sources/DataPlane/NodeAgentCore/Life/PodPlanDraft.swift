import Base

/// One plan in the making: the orders as they are to be, and what else is to be done.
///
/// Init containers come first, one after the other; a sidecar among them need only have started for
/// the next one to begin. Sidecars end after all others, the last one first (Kubernetes' pod
/// lifecycle; the kubelet's computeInitContainerActions and termination_order.go).
struct PodPlanDraft {
  private let view: PodPlanner.View
  private let now: Instant
  private let backoff: RestartBackoff
  private var orders: DesiredPodState
  private var effects: [PodPlanner.Effect] = []
  private var wake: Instant?
  private var isPreparing = false

  /// The time between SIGTERM and SIGKILL where others have used the grace period up
  /// (the kubelet's minimumGracePeriodInSeconds).
  private static let leastGraceSeconds: Int64 = 2

  init(view: PodPlanner.View, now: Instant, backoff: RestartBackoff) {
    self.view = view
    self.now = now
    self.backoff = backoff
    orders = view.orders ?? DesiredPodState(generation: 0, containers: [])
  }

  /// The effects in their order.
  var finished: [PodPlanner.Effect] {
    var effects = effects
    if let wake { effects.append(.wake(at: wake)) }
    var orders = orders
    let isIdle = isSettled && hasNothingToDo
    orders.isReleased =
      isIdle && (orders.isReleased || view.isSupervised || !orders.containers.isEmpty)
    // Before its teardown begins: half of a sandbox must never be taken for a whole one.
    if isIdle { orders.sandbox = nil }
    if orders != view.orders ?? DesiredPodState(generation: 0, containers: []) {
      orders.generation += 1
      effects.append(.order(orders))
    }
    if !view.isSupervised && needsSupervisor { effects.append(.startSupervisor) }
    guard isIdle, !view.isSupervised else { return effects }
    if !view.isBare {
      effects.append(.tearDown)
    } else if case .gone = view.desire {
      effects.append(.forget)
    }
    return effects
  }

  // MARK: - Running

  mutating func run(_ pod: Pod) {
    if let failure = failure(of: pod) {
      orders.failure = failure
      return stop(pod)
    }
    let isOver = standing.isOver(pod)
    if view.suspension != nil, !isOver { return stop(pod) }
    if let setup = pod.setup, !isOver {
      guard enterGround(graceSeconds: pod.gracePeriodSeconds) else { return }
      if orders.sandbox != nil, view.resizeRefusal == nil { orders.resources = setup.resources }
    }
    if standing.restartsAll(pod), !resetAll(pod) { return }
    if let grace = pod.stopGraceSeconds {
      for index in orders.containers.indices { halt(index, graceSeconds: grace) }
    } else {
      for spec in due(pod, isOver: isOver) { converge(spec, of: pod) }
    }
    runEphemeral(pod, isOver: isOver)
    drop(notIn: pod)
    if isOver {
      stopSidecars(graceSeconds: pod.gracePeriodSeconds)
    } else if let deadline = view.deadline {
      look(at: deadline)
    }
  }

  private func failure(of pod: Pod) -> PodFailure? {
    if let known = orders.failure { return known }
    if view.orders == nil, let rejection = view.rejection { return rejection }
    if standing.isOver(pod) { return nil }
    guard let deadline = view.deadline, deadline <= now else { return view.eviction }
    return .deadlineExceeded
  }

  private mutating func look(at time: Instant) {
    wake = min(wake ?? time, time)
  }

  /// Puts the sandbox that stands into the orders. Answers false while containers of an earlier one
  /// have yet to end.
  private mutating func enterGround(graceSeconds: Int) -> Bool {
    guard let ground = view.ground else { return true }
    if ground.sandbox.id != orders.sandbox?.id, !isSettled {
      for index in orders.containers.indices where !standing.hasEnded(orders.containers[index]) {
        halt(index, graceSeconds: graceSeconds, isOfFailure: true)
      }
      return false
    }
    orders.sandbox = ground.sandbox
    orders.addresses = ground.addresses
    orders.admittedAt = orders.admittedAt ?? view.admittedAt
    return true
  }

  /// Kills all containers, and then marks them to start again in order. Returns false until then.
  private mutating func resetAll(_ pod: Pod) -> Bool {
    let indices = (pod.initContainers + pod.containers).compactMap { index(of: $0.name) }
    let running = indices.filter { !standing.hasEnded(orders.containers[$0]) }
    for index in running { halt(index, graceSeconds: 0) }
    guard running.isEmpty else { return false }
    for index in indices { orders.containers[index].reset() }
    return true
  }

  /// The containers that may run by now.
  private func due(_ pod: Pod, isOver: Bool) -> [ContainerSpec] {
    // A pod of containers that has ended has lost its sandbox; a new image does not wake it.
    if isOver, pod.setup != nil { return [] }
    var due: [ContainerSpec] = []
    let hasBegun = standing.hasBegun(pod)
    for spec in pod.initContainers {
      if pod.isSidecar(spec.name) {
        if !isOver { due.append(spec) }
        if !hasBegun && !view.health.started.contains(spec.name) { return due }
      } else if !hasBegun, !standing.hasDoneItsWork(spec.name) {
        return due + [spec]
      }
    }
    return due + pod.containers
  }

  private mutating func runEphemeral(_ pod: Pod, isOver: Bool) {
    for spec in pod.ephemeralContainers where pod.setup != nil {
      if let index = index(of: spec.name) {
        if isOver { halt(index, graceSeconds: 0) }
      } else if !isOver {
        start(spec, of: pod)
      }
    }
  }

  private func index(of container: String) -> Int? {
    orders.containers.firstIndex { $0.spec.name == container }
  }

  private mutating func converge(_ spec: ContainerSpec, of pod: Pod) {
    guard let index = index(of: spec.name) else { return start(spec, of: pod) }
    let order = orders.containers[index]
    let recipe = pod.setup?[spec.name]
    let isChanged = recipe.map { $0.imageName != order.spec.oci?.imageName } ?? (order.spec != spec)
    switch standing.position(of: order) {
    case .pending:
      break
    case .running:
      guard order.stop == nil else { return }
      if isChanged {
        halt(index, graceSeconds: pod.gracePeriodSeconds)
      } else if view.health.failing.contains(spec.name) {
        let grace = view.health.failingGraces[spec.name] ?? pod.gracePeriodSeconds
        halt(index, graceSeconds: grace, isOfFailure: true)
      } else if let recipe {
        resize(index, to: recipe, graceSeconds: pod.gracePeriodSeconds)
      }
    case .never:
      // Stopped before it began, and now wanted again.
      start(spec, of: pod, streak: order.streak)
    case .exited(let exit):
      // Its work may have gone with the sandbox, as in a volume in memory.
      let isVoid =
        !standing.isOfPresentSandbox(spec.name) && pod.initContainers.contains(spec)
        && !order.isReset
      let isRepeated = order.isRepeated(after: exit, by: pod.restartRules(of: spec.name))
      if isVoid || (isChanged && (isRepeated || recipe == nil)) {
        start(spec, of: pod)
      } else if isRepeated {
        let streak = order.streak(before: exit, backoff)
        let due = (view.exitsSeen[spec.name] ?? now) + backoff.delay(streak: streak)
        if due <= now { start(spec, of: pod, streak: streak + 1) } else { look(at: due) }
      }
    }
  }

  /// Orders the container's next attempt, or asks for its spec.
  private mutating func start(_ spec: ContainerSpec, of pod: Pod, streak: Int = 0) {
    let last = orders[spec.name]
    // The record is ahead only after the orders were lost. Its attempt must not run again.
    let attempt = max((last?.attempt ?? 0) + 1, view.record?[spec.name]?.attempt ?? 0)
    guard var spec = pod.setup == nil ? spec : view.prepared[spec.name] else {
      isPreparing = true
      return effects.append(.prepare(container: spec.name, attempt: attempt))
    }
    spec.oci?.sandboxID = orders.sandbox?.id ?? ""
    if view.resizeRefusal != nil {
      // A container that has never run has no earlier resources to go by, and waits.
      guard let given = last?.spec.oci?.resources else { return }
      spec.oci?.resources = given
    }
    orders.oomOverride = pod.oomOverride
    orders.pidsMax = pod.pidsMax
    let order = ContainerOrder(spec: spec, attempt: attempt, streak: streak)
    if let index = index(of: spec.name) {
      orders.containers[index] = order
    } else {
      orders.containers.append(order)
    }
  }

  /// Gives a running container its new resources: in place, unless its policy wants a restart.
  private mutating func resize(_ index: Int, to recipe: ContainerRecipe, graceSeconds: Int) {
    guard view.resizeRefusal == nil, let given = orders.containers[index].spec.oci?.resources,
      given != recipe.resources
    else { return }
    if recipe.restarts(toResizeFrom: given) {
      halt(index, graceSeconds: graceSeconds)
    } else {
      orders.containers[index].spec.oci?.resources = recipe.resources
    }
  }

  /// Stops containers that the pod no longer names and drops the order once they ended.
  private mutating func drop(notIn pod: Pod) {
    let names = Set(pod.containerNames)
    for index in orders.containers.indices.reversed()
    where !names.contains(orders.containers[index].spec.name) {
      if standing.hasEnded(orders.containers[index]) {
        orders.containers.remove(at: index)
      } else if orders.containers[index].stop == nil {
        halt(index, graceSeconds: pod.gracePeriodSeconds)
      }
    }
  }

  // MARK: - Stopping

  /// Neither a hook nor a signal comes while proxies may still send the pod new connections.
  mutating func stop(_ pod: Pod) {
    if let start = view.endsSince, now < start, isRunningAnything { return look(at: start) }
    stopAll(graceSeconds: pod.gracePeriodSeconds)
  }

  mutating func stopAll(graceSeconds: Int) {
    var areOthersOver = true
    for index in orders.containers.indices
    where !view.sidecars.contains(orders.containers[index].spec.name) {
      areOthersOver = areOthersOver && standing.hasEnded(orders.containers[index])
      halt(index, graceSeconds: graceSeconds)
    }
    // A sidecar that has yet to begin might find no sandbox, and nobody needs it any more.
    for index in orders.containers.indices where orders.sandbox != nil {
      guard case .pending = standing.position(of: orders.containers[index]) else { continue }
      halt(index, graceSeconds: graceSeconds)
    }
    if areOthersOver || graceSeconds == 0 { return stopSidecars(graceSeconds: graceSeconds) }
    // Only the signals wait their turn: a proxy's hook drains it while the others end.
    for name in view.sidecars where view.health.preStops[name] == .wanted {
      effects.append(.preStop(container: name))
    }
  }

  /// The last one first, each once the one behind it has ended; without grace all at once.
  private mutating func stopSidecars(graceSeconds: Int) {
    for name in view.sidecars.reversed() {
      guard let index = index(of: name),
        !standing.hasEnded(orders.containers[index])
      else { continue }
      halt(index, graceSeconds: graceSeconds, since: view.endsSince)
      if graceSeconds > 0 { return }
    }
  }

  /// Tells a container to end, once what it wants done before is done. A shorter grace overrides; a
  /// longer one never prolongs a stop that is under way. `since`: when the grace period began, if
  /// that was before now.
  private mutating func halt(
    _ index: Int, graceSeconds: Int, since: Instant? = nil, isOfFailure: Bool = false
  ) {
    let order = orders.containers[index]
    // Its end was its own, and must not read as one that we caused.
    if case .exited = standing.position(of: order) { return }
    let terms = (view.eviction ?? orders.failure)?.disruption ?? view.suspension
    let graceMax = terms?.graceSecondsMax ?? .max
    let grace = Int64(max(0, min(graceSeconds, graceMax))) * 1000
    var since = since
    if let earlier = order.stop, earlier.graceMilliseconds <= grace { return }
    if grace > 0, order.stop == nil, case .running = standing.position(of: order),
      let preStop = view.health.preStops[order.spec.name]
    {
      switch preStop {
      case .wanted: return effects.append(.preStop(container: order.spec.name))
      case .asked(let time) where (since ?? time) + .milliseconds(grace) > now:
        return look(at: (since ?? time) + .milliseconds(grace))
      case .asked(let time), .done(let time): since = since ?? time
      }
    }
    var left = grace
    if let since, grace > 0 {
      left = min(grace, max(Self.leastGraceSeconds * 1000, grace - (now - since).milliseconds))
    }
    orders.containers[index].stop = ContainerOrder.Stop(
      graceMilliseconds: left, generation: order.stop?.generation ?? orders.generation + 1,
      isOfFailure: order.stop?.isOfFailure ?? isOfFailure)
  }

  // MARK: - Where the pod stands

  private var standing: PodStanding { PodStanding(orders: orders, record: view.record) }

  /// The supervisor has taken up the orders, and nothing runs or is about to.
  private var isSettled: Bool {
    !isRunningAnything && orders.containers.allSatisfy(standing.hasEnded)
  }

  private var isRunningAnything: Bool {
    (view.record?.containers ?? []).contains { container in
      switch container.state {
      case .running: true
      case .exited: false
      }
    }
  }

  /// Whether a settled pod stays as it is: no restart is due, now or later.
  private var hasNothingToDo: Bool {
    switch view.desire {
    case .stop, .gone, .invalid: true
    case .run(let pod): orders.failure != nil || standing.isOver(pod)
    }
  }

  /// Something runs, or is to be started: somebody must watch it. A pod that only waits for its
  /// back-off, or has ended, needs nobody. The first one starts while the sandbox is being made.
  private var needsSupervisor: Bool {
    if orders.containers.isEmpty, isPreparing { return true }
    let wouldStart = orders.containers.contains { order in
      if case .pending = standing.position(of: order) { order.stop == nil } else { false }
    }
    // The sandbox that the orders name may have gone with a reboot.
    if wouldStart, orders.sandbox != nil, view.ground == nil { return false }
    return isRunningAnything || !orders.containers.allSatisfy(standing.hasEnded)
  }
}
