import Base
import EtcdAPI
import JSON

/// From what is desired and what runs to orders, supervisors and reports.
extension AgentCore {
  /// After what only time can mend, such as a full disk.
  static let retryDelay = Duration.seconds(5)

  // MARK: - Desired state

  /// The key of a pod was written at `revision`.
  mutating func desire(_ uid: String, revision: Int64, value: Bytes, _ turn: inout Turn) {
    if let known = pods[uid]?.newest, known.revision == revision, !known.isGone { return }
    expandServiceLinks(of: uid, DesiredPodFile(revision: revision, value: value), &turn)
  }

  /// The key of a pod is gone.
  mutating func release(_ uid: String, _ turn: inout Turn) {
    stopAwaitingServices(uid, &turn)
    guard var desired = pods[uid]?.newest, !desired.isGone else { return }
    desired.isGone = true
    want(uid, desired, &turn)
  }

  mutating func want(_ uid: String, _ desired: DesiredPodFile, _ turn: inout Turn) {
    if pods[uid] == nil { pods[uid] = AgentPod(uid: uid) }
    pods[uid]?.unkept = desired
    keep(uid, &turn)
  }

  /// Durable before anything follows from it; a full disk postpones both.
  mutating func keep(_ uid: String, _ turn: inout Turn) {
    guard let pod = pods[uid], let unkept = pod.unkept, !pod.isKeeping else { return }
    pods[uid]?.isKeeping = true
    turn.effects.append(.runtime(.keep(uid: uid, unkept)))
  }

  // MARK: - What the runtime tells

  mutating func take(_ event: PodEvent, _ turn: inout Turn) {
    switch event {
    case .kept(let kept):
      guard pods[kept.uid] != nil else { return }
      configuration.crashContext?.set("pod", kept.uid)
      defer { configuration.crashContext?.clear() }
      pods[kept.uid]?.isKeeping = false
      let reading = reading
      pods[kept.uid]?.take(kept, for: reading, at: turn.moment)
      keep(kept.uid, &turn)
      plan(kept.uid, &turn)
    case .notKept(let uid):
      pods[uid]?.isKeeping = false
      wake(uid, at: turn.now + Self.retryDelay)
      reportUnmanaged(uid, &turn)
    case .ordered(let uid, let orders):
      pods[uid]?.ordered(orders)
      plan(uid, &turn)
    case .notOrdered(let uid):
      pods[uid]?.ordering = nil
      wake(uid, at: turn.now + Self.retryDelay)
      ask(uid, &turn)
      if pods[uid]?.canPlan == true { report(uid, &turn) }
    case .exitUnrecorded(let uid, let process):
      pods[uid]?.health.noteExit(of: process, now: turn.now)
      plan(uid, &turn)
    case .observed(let uid, let record, let isSupervised):
      pods[uid]?.observe(record, isLocked: isSupervised, backoff: planner.backoff, at: turn.moment)
      plan(uid, &turn)
    case .called(let call, let outcome):
      // Most answers say what the last one did, and planning costs more than many a probe.
      let isNews = pods[call.uid]?.take(outcome, of: call, now: turn.now) ?? false
      if isNews { plan(call.uid, &turn) } else { ask(call.uid, &turn) }
    case .supervisorEnded(let uid, let end):
      guard pods[uid] != nil else { return }
      if end != .inOrder {
        turn.note("pod supervisor exited unexpectedly", [["pod", uid], ["end", "\(end)"]])
      }
      pods[uid]?.supervisorEnded(end, now: turn.now)
      plan(uid, &turn)
    }
  }

  mutating func take(_ event: PrerequisiteEvent, of uid: String, _ turn: inout Turn) {
    if case .host(.failed(let failure)) = event {
      turn.note("failed to set up or clean up a pod", [["pod", uid], ["error", failure.message]])
    }
    switch event {
    case .host(.done), .mounted: volumes.podsChanged(now: turn.now)
    case .host, .pulling, .image, .token, .measured, .devices, .files: break
    }
    withSupplies(of: uid, &turn) { pod, look in pod.supplies.take(event, &look) }
    plan(uid, &turn)
  }

  /// Lets a pod see to its supplies, and passes on what follows from that.
  private mutating func withSupplies(
    of uid: String, _ turn: inout Turn, _ body: (inout AgentPod, inout PrerequisiteStep) -> Void
  ) {
    guard let index = pods.index(forKey: uid) else { return }
    var look = PrerequisiteStep(at: turn.moment, backoff: configuration.backoff)
    swap(&look.remarks, &pods.values[index].remarks)
    body(&pods.values[index], &look)
    turn.effects += look.commands.map { .supply(uid: uid, $0) }
    if !look.remarks.isEmpty, let pod = pods.values[index].pod {
      turn.effects += look.remarks.map { .notice($0.notice(of: pod)) }
    }
    if let due = look.wake { wake(uid, at: due) }
  }

  /// The pod's containers that others wait for until they have ended; nil for what is no pod.
  func workers(of uid: String) -> Set<String>? {
    pods[uid]?.pod.map { pod in
      Set(pod.initContainers.map(\.name).filter { !pod.isSidecar($0) })
    }
  }

  // MARK: - Planning

  mutating func plan(_ uid: String, _ turn: inout Turn) {
    guard pods[uid]?.canPlan == true else { return }
    configuration.crashContext?.set("pod", uid)
    defer { configuration.crashContext?.clear() }
    if let due = pods[uid]?.checkSupervisor(now: turn.now) { wake(uid, at: due) }
    watchSources(of: uid, &turn)
    if pods[uid]?.awaitsSources == true { return }
    let rejection = admit(uid, &turn)
    if pods[uid]?.isStarting == false { starts.leave(uid) }
    let node = AgentPod.Surroundings(
      planner: planner, reading: reading, rejection: rejection, hasStore: session.isMarked,
      isStranded: firstContact == .overdue, isAPIServerOptional: configuration.isAPIServerOptional,
      holdsBack: starts.holdsBack(uid),
      usableVolumes: volumes.usable)
    var effects: [PodPlanner.Effect] = []
    withSupplies(of: uid, &turn) { pod, look in effects = pod.plan(in: node, &look) }
    for effect in effects {
      switch effect {
      case .order(let orders):
        pods[uid]?.ordering = orders
        turn.effects.append(.runtime(.order(uid: uid, orders)))
        // What follows relies on the orders.
        return
      case .startSupervisor: if !node.holdsBack { startSupervisor(uid, &turn) }
      case .preStop(let container):
        guard let subject = pods[uid]?.subject(host: configuration.address),
          let call = pods[uid]?.health.preStop(container, of: subject, now: turn.now)
        else { break }
        turn.effects.append(.runtime(.call(call)))
      // The pod's supplies are seeing to it.
      case .prepare: break
      case .tearDown:
        withSupplies(of: uid, &turn) { pod, look in pod.supplies.remove(&look) }
      case .wake(let due): wake(uid, at: due)
      case .forget:
        // Wanted again meanwhile: what is being kept plans.
        guard pods[uid]?.isKeeping == false, pods[uid]?.unkept == nil else { return }
        pods[uid] = nil
        wakes[uid] = nil
        questions[uid] = nil
        reports.want(nil, at: keys.actualPod(uid), by: turn.now + configuration.reportDelay)
        turn.effects.append(.runtime(.forget(uid: uid)))
        return
      }
    }
    ask(uid, &turn)
    report(uid, &turn)
  }

  /// Starts the pod's probes and hooks that are due, and schedules the next ones.
  mutating func ask(_ uid: String, _ turn: inout Turn) {
    questions[uid] = nil
    // A copy of the pod that is still alive would make the mutation below copy its health.
    let subject = pods[uid].flatMap {
      $0.canPlan && !$0.awaitsSources ? $0.subject(host: configuration.address) : nil
    }
    guard let subject else { return }
    let calls = pods[uid]?.health.questions(to: subject, now: turn.now) ?? []
    for call in calls { turn.effects.append(.runtime(.call(call))) }
    questions[uid] = pods[uid]?.health.nextQuestion
  }

  private mutating func startSupervisor(_ uid: String, _ turn: inout Turn) {
    if let due = pods[uid]?.supervisorDelay.notBefore, due > turn.now {
      return wake(uid, at: due)
    }
    pods[uid]?.supervisorStarted(now: turn.now)
    if let due = pods[uid]?.checkSupervisor(now: turn.now) { wake(uid, at: due) }
    turn.effects.append(.runtime(.startSupervisor(uid: uid)))
  }

  mutating func wake(_ uid: String, at due: Instant) {
    wakes[uid] = min(wakes[uid] ?? due, due)
  }

  /// Reports a pod whose directory cannot be used, so that its last status does not stay Ready.
  private mutating func reportUnmanaged(_ uid: String, _ turn: inout Turn) {
    guard pods[uid]?.hasSpec == false, let desired = pods[uid]?.unkept else { return }
    var pod = AgentPod(uid: uid)
    pod.take(KeptPod(uid: uid, desired: desired), for: reading, at: turn.moment)
    // A deleted pod would be reported as terminated, although its containers may still run.
    guard case .run = pod.desire else { return }
    pod.supervisorEnded(
      .failed("the node agent cannot use the pod's directory on disk: see its log"), now: turn.now)
    let report = pod.report(backoff: configuration.backoff, host: nodeAddresses)
    reports.want(report, at: keys.actualPod(uid), by: turn.now)
  }

  /// A pod that only begins is reported once, when it runs; unless that takes long. Likewise one
  /// whose containers may turn out to have ended at once, or to be ready.
  /// The end of a pod waits for its teardown, so that its successor finds its host ports free.
  private mutating func report(_ uid: String, _ turn: inout Turn) {
    guard let pod = pods[uid] else { return }
    let report = pod.report(backoff: configuration.backoff, host: nodeAddresses)
    let isLeaving = pod.orders?.isReleased == true && !pod.supplies.host.isBare
    let patience: Duration =
      if report.status.isBeginning || pod.health.isSettling || isLeaving {
        configuration.startPatience
      } else if report.status.isReady {
        // People wait for this, and nothing is about to follow it.
        .zero
      } else {
        configuration.reportDelay
      }
    reports.want(report, at: keys.actualPod(uid), by: turn.now + patience)
  }
}
