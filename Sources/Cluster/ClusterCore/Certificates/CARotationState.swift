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

    public var resultDescription: String {
      switch self {
      case .introduce: "a new CA was created; both the old and the new CA are trusted"
      case .promote: "the new CA now signs certificates; the old CA is still trusted"
      case .retire: "the old CA is no longer trusted"
      case .withdraw:
        "the new CA was discarded because it was created while the clock was set to a future time"
      }
    }
  }

  public init(
    signer: CertificateLifetime, successor: CertificateLifetime? = nil,
    predecessors: [CertificateLifetime] = []
  ) {
    self.signer = signer
    self.successor = successor
    self.predecessors = predecessors
  }

  /// Returns the next introduction or promotion, and when it is due, which may be in the past.
  public func nextSwitch(under validity: CertificateValidity) -> (step: Step, due: WallTime) {
    guard let successor else { return (.introduce, signer.renewalTime) }
    let trustedByAllAt = successor.start.later(by: validity.leafValidity)
    // Promote no later than 11/12 of the signer's lifetime. A cluster that was powered off may have
    // introduced the successor too late to wait a full leaf validity period.
    return (.promote, min(trustedByAllAt, signer.timeIntoLifetime(atTwelfths: 11)))
  }

  /// The step that starts a rotation, or advances it without waiting.
  public var nextManualStep: Step {
    if successor != nil { return .promote }
    return predecessors.isEmpty ? .introduce : .retire(0)
  }

  mutating func apply(_ step: Step, at now: WallTime, under validity: CertificateValidity) {
    switch step {
    case .introduce: successor = .init(start: now, end: now.later(by: validity.caValidity))
    case .promote:
      predecessors.insert(signer, at: 0)
      (signer, successor) = (successor ?? signer, nil)
    case .retire(let index): predecessors.remove(at: index)
    case .withdraw: successor = nil
    }
  }
}
