public import Base

/// Decides which steps of a CA rotation are taken now.
///
/// A host that misses two consecutive steps can no longer connect to the cluster. In a multi-host
/// cluster, a promotion and a retirement therefore wait until every host has applied the previous
/// step.
public struct RotationPlan: Hashable, Sendable {
  public var now: WallTime
  public var terms: CertificateTerms
  public var hosts = Hosts()
  /// Whether a requested step is taken even if hosts lose access.
  public var isForced = false
  public var bug: LifecycleBug?

  /// The names of the other hosts that report which CAs they use.
  public struct Hosts: Hashable, Sendable {
    public private(set) var all: [String] = []
    /// Those that do not use the store's current CAs.
    public private(set) var pending: [String] = []

    public init() {}

    /// `generation` identifies the store's current CAs, and `reports` are by uid.
    public init(
      _ list: HostList, beside own: String, reports: [String: HostAgentReport], generation: Int64
    ) {
      for host in list.hosts where host.name != own {
        // Hosts of earlier releases report no generation. Those without any report have short uids.
        let initial: Int64? = host.uid.utf8.count == Host.uidLength ? 0 : nil
        guard let applied = reports[host.uid].map(\.authoritiesGeneration) ?? initial else {
          continue
        }
        all.append(host.name)
        if applied != generation { pending.append(host.name) }
      }
    }
  }

  public init(now: WallTime, terms: CertificateTerms) {
    (self.now, self.terms) = (now, terms)
  }

  /// Returns the steps that are due, and the next step as well if `isRequested` is set.
  public func steps(from succession: Succession, isRequested: Bool) throws(LifecycleError)
    -> [Succession.Step]
  {
    var (state, pending, steps) = (succession, hosts.pending, [Succession.Step]())
    func take(_ step: Succession.Step) {
      steps.append(step)
      state.take(step, at: now, under: terms)
      pending = hosts.all
    }
    func takeDueSteps() {
      while case let (step, due) = next(from: state, pending: pending), due <= now { take(step) }
    }
    takeDueSteps()
    guard isRequested else { return steps }
    let step = state.nextByHand
    guard step == .introduce || pending.isEmpty || isForced || bug.is(.rotationIgnoresHosts) else {
      throw .rotationPending(hosts: pending)
    }
    take(step)
    takeDueSteps()
    return steps
  }

  /// Returns the steps of `keelson certs replace-ca`, which are none for a valid CA. The old CA
  /// stays trusted, so that the other hosts can use their certificates to request new ones.
  public func replacementSteps(from succession: Succession) -> [Succession.Step] {
    guard !succession.signer.isValid(at: now) else { return [] }
    return (succession.successor == nil ? [] : [.withdraw]) + [.introduce, .promote]
  }

  /// Returns when the next step is due, unless the pending hosts change before that.
  public func nextTime(from succession: Succession) -> WallTime {
    next(from: succession, pending: hosts.pending).due
  }

  private func next(from succession: Succession, pending: [String])
    -> (step: Succession.Step, due: WallTime)
  {
    if succession.step(at: now, under: terms) == .withdraw { return (.withdraw, now) }
    if pending.isEmpty {
      // `replacementSteps` leaves a predecessor from a clock that was ahead.
      let index = succession.predecessors.firstIndex { !$0.isValid(at: now) }
      if let index, succession.signer.isValid(at: now) { return (.retire(index), now) }
      return succession.next(under: terms)
    }
    // An expired CA that stays in the list does no harm.
    var state = succession
    state.predecessors = []
    let (step, due) = state.next(under: terms)
    guard let successor = state.successor else { return (step, due) }
    // A host that never returns must not keep the others on a CA that expires.
    let deadline = Lifetime(start: successor.start, end: state.signer.end).time(atTwelfths: 6)
    return (step, max(due, deadline))
  }
}

extension Succession {
  fileprivate mutating func take(_ step: Step, at now: WallTime, under terms: CertificateTerms) {
    switch step {
    case .introduce:
      let end = WallTime(milliseconds: now.milliseconds + terms.authorityValidity.milliseconds)
      successor = Lifetime(start: now, end: end)
    case .promote:
      predecessors.insert(signer, at: 0)
      (signer, successor) = (successor ?? signer, nil)
    case .retire(let index): predecessors.remove(at: index)
    case .withdraw: successor = nil
    }
  }
}
