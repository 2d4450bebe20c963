public import Base

/// Decides which steps of a CA rotation are taken now.
///
/// A host that misses two consecutive steps can no longer connect to the cluster. In a multi-host
/// cluster, a promotion and a retirement therefore wait until every host has applied the previous
/// step.
public struct CARotationPlan: Hashable, Sendable {
  public var now: WallTime
  public var validity: CertificateValidity
  public var hosts = HostRotationProgress()
  /// Whether a requested step is taken even if hosts lose access.
  public var isForced = false
  public var bug: LifecycleBug?

  /// The names of the other hosts, and their progress in switching CAs.
  public struct HostRotationProgress: Hashable, Sendable {
    public private(set) var all: [String] = []
    /// The hosts that do not use the store's current CAs.
    public private(set) var pending: [String] = []

    public init() {}

    /// `generation` identifies the store's current CAs, and `reports` are by uid.
    public init(
      _ list: HostList, excluding localHost: String, reports: [String: HostAgentReport],
      generation: Int64
    ) {
      for host in list.hosts where host.name != localHost {
        all.append(host.name)
        if reports[host.uid]?.caGeneration ?? 0 != generation { pending.append(host.name) }
      }
    }
  }

  public init(now: WallTime, validity: CertificateValidity) {
    (self.now, self.validity) = (now, validity)
  }

  /// Returns the steps that are due, and the next step as well if `isRequested` is set.
  public func steps(from rotation: CARotationState, isRequested: Bool) throws(LifecycleError)
    -> [CARotationState.Step]
  {
    var (state, pending, steps) = (rotation, hosts.pending, [CARotationState.Step]())
    func append(_ step: CARotationState.Step) {
      steps.append(step)
      state.apply(step, at: now, under: validity)
      pending = hosts.all
    }
    func appendDueSteps() {
      while case let (step, due) = nextStep(from: state, pending: pending), due <= now {
        append(step)
      }
    }
    appendDueSteps()
    guard isRequested else { return steps }
    let step = state.nextManualStep
    guard step == .introduce || pending.isEmpty || isForced || bug.is(.rotationIgnoresHosts) else {
      throw .rotationPending(hosts: pending)
    }
    append(step)
    appendDueSteps()
    return steps
  }

  /// Returns the steps of `keelson certs replace-ca`, which are none for a valid CA. The old CA
  /// stays trusted, so that the other hosts can use their certificates to request new ones.
  public func replacementSteps(from rotation: CARotationState) -> [CARotationState.Step] {
    guard !rotation.signer.isValid(at: now) else { return [] }
    return (rotation.successor == nil ? [] : [.withdraw]) + [.introduce, .promote]
  }

  /// Returns when the next step is due, unless the pending hosts change before that.
  public func nextStepTime(from rotation: CARotationState) -> WallTime {
    nextStep(from: rotation, pending: hosts.pending).due
  }

  private func nextStep(from rotation: CARotationState, pending: [String])
    -> (step: CARotationState.Step, due: WallTime)
  {
    if rotation.dueStep(at: now, under: validity) == .withdraw { return (.withdraw, now) }
    if pending.isEmpty {
      // `replacementSteps` may leave a predecessor that was created while the clock was ahead.
      let index = rotation.predecessors.firstIndex { !$0.isValid(at: now) }
      if let index, rotation.signer.isValid(at: now) { return (.retire(index), now) }
      return rotation.nextStep(under: validity)
    }
    // Postpone retirements while hosts are pending. Keeping an expired CA in the list is harmless.
    var state = rotation
    state.predecessors = []
    let (step, due) = state.nextStep(under: validity)
    guard let successor = state.successor else { return (step, due) }
    // Limit the wait, so that a permanently unavailable host cannot delay the promotion until the
    // old CA expires.
    let deadline = CertificateLifetime(start: successor.start, end: state.signer.end)
      .timeIntoLifetime(
        atTwelfths: 6)
    return (step, max(due, deadline))
  }
}

extension CARotationState {
  fileprivate mutating func apply(
    _ step: Step, at now: WallTime, under validity: CertificateValidity
  ) {
    switch step {
    case .introduce:
      let end = WallTime(milliseconds: now.milliseconds + validity.caValidity.milliseconds)
      successor = CertificateLifetime(start: now, end: end)
    case .promote:
      predecessors.insert(signer, at: 0)
      (signer, successor) = (successor ?? signer, nil)
    case .retire(let index): predecessors.remove(at: index)
    case .withdraw: successor = nil
    }
  }
}
