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
    let all: [String]
    /// The hosts that do not use the store's current CAs.
    public let pending: [String]

    /// `generation` identifies the store's current CAs, and `reports` are by uid.
    init(_ hosts: [Host] = [], reports: [String: HostAgentReport] = [:], generation: Int64 = 0) {
      all = hosts.map(\.name)
      pending = hosts.filter { reports[$0.uid]?.caGeneration ?? 0 != generation }.map(\.name)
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
    // The successor was created while the clock was ahead, so no client would accept the
    // certificates that it signs.
    if rotation.successor?.startsInFuture(at: now) == true { return (.withdraw, now) }
    var next = rotation.nextSwitch(under: validity)
    // Postpone retirements while hosts are pending. Keeping an expired CA in the list is harmless.
    guard pending.isEmpty else {
      guard let successor = rotation.successor else { return next }
      // Limit the wait, so that a permanently unavailable host cannot delay the promotion until the
      // old CA expires.
      let overlap = CertificateLifetime(start: successor.start, end: rotation.signer.end)
      return (next.step, max(next.due, overlap.timeIntoLifetime(atTwelfths: 6)))
    }
    for (index, old) in rotation.predecessors.enumerated() {
      // `replacementSteps` may leave a predecessor that was created while the clock was ahead.
      if !old.isValid(at: now), rotation.signer.isValid(at: now) { return (.retire(index), now) }
      if old.end < next.due { next = (.retire(index), old.end) }
    }
    return next
  }
}
