public import Base

/// The CAs that one trust domain trusts, and the steps that rotate from an old CA to a new one.
///
///     step         trusted     signs
///                  old         old
///     introduce    old, new    old      at two thirds of the old CA's lifetime
///     promote      new, old    new      one leaf validity period later
///     retire       new         new      when the old CA expires
///
/// A copied kubeconfig contains the CAs and a leaf certificate, and stops working when that leaf
/// expires. By the time of the promotion, every kubeconfig that still works therefore trusts the
/// new CA, and no client is locked out.
public struct CARotationState: Hashable, Sendable {
  /// The CA that signs leaf certificates.
  public var signer: CertificateLifetime
  /// The new CA, which is trusted but does not sign yet.
  public var successor: CertificateLifetime?
  /// The old CAs, which are still trusted but no longer sign.
  public var predecessors: [CertificateLifetime]

  public enum Step: Hashable, Sendable {
    case introduce
    case promote
    /// Stops trusting the predecessor at that index.
    case retire(Int)
    /// Stops trusting a successor that has never signed.
    case withdraw
  }

  public init(
    signer: CertificateLifetime, successor: CertificateLifetime? = nil,
    predecessors: [CertificateLifetime] = []
  ) {
    self.signer = signer
    self.successor = successor
    self.predecessors = predecessors
  }

  /// Returns the next step and the time at which it is due, which may be in the past.
  public func nextStep(under validity: CertificateValidity) -> (step: Step, due: WallTime) {
    var next = (step: Step.introduce, due: signer.renewalTime)
    if let successor {
      let trustedByAllAt = successor.start.milliseconds + validity.leafValidity.milliseconds
      // Promote no later than 11/12 of the signer's lifetime. A cluster that was powered off may
      // have introduced the successor too late to wait a full leaf validity period.
      next = (
        .promote,
        min(WallTime(milliseconds: trustedByAllAt), signer.timeIntoLifetime(atTwelfths: 11))
      )
    }
    for (index, predecessor) in predecessors.enumerated() where predecessor.end < next.due {
      next = (.retire(index), predecessor.end)
    }
    return next
  }

  /// Returns the step that is due now, if any.
  public func dueStep(at now: WallTime, under validity: CertificateValidity) -> Step? {
    // The successor was created while the clock was ahead, so no client would accept the
    // certificates that it signs.
    if successor?.startsInFuture(at: now) == true { return .withdraw }
    let (step, due) = nextStep(under: validity)
    return due <= now ? step : nil
  }

  /// The step that starts a rotation, or advances it without waiting.
  public var nextManualStep: Step {
    if successor != nil { return .promote }
    return predecessors.isEmpty ? .introduce : .retire(0)
  }
}
