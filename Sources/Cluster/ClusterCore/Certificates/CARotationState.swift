public import Base

/// The authorities that one trust domain trusts, and the steps by which a new one takes the old
/// one's place.
///
///     step         trusted     signs
///                  old         old
///     introduce    old, new    old      at two thirds of the old one's life
///     promote      new, old    new      one leaf's validity later
///     retire       new         new      at the old one's end
///
/// A copied kubeconfig holds the authorities and a leaf, and is of no use once that leaf has ended.
/// So by the promotion every copy that still works knows the new authority, and nobody is turned
/// away.
public struct CARotationState: Hashable, Sendable {
  /// This authority signs the leaves.
  public var signer: CertificateLifetime
  /// This one is trusted and does not sign yet.
  public var successor: CertificateLifetime?
  /// These are trusted and sign no more.
  public var predecessors: [CertificateLifetime]

  public enum Step: Hashable, Sendable {
    case introduce
    case promote
    /// Ends the trust in the predecessor of that index.
    case retire(Int)
    /// Ends the trust in a successor that has never signed.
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

  /// Returns the step that falls due first, and its time, which may have passed.
  public func next(under validity: CertificateValidity) -> (step: Step, due: WallTime) {
    var next = (step: Step.introduce, due: signer.renewalTime)
    if let successor {
      let trustedByAllAt = successor.start.milliseconds + validity.leafValidity.milliseconds
      // A cluster that was switched off has introduced it late, and cannot wait that long.
      next = (.promote, min(WallTime(milliseconds: trustedByAllAt), signer.time(atTwelfths: 11)))
    }
    for (index, predecessor) in predecessors.enumerated() where predecessor.end < next.due {
      next = (.retire(index), predecessor.end)
    }
    return next
  }

  /// Returns the step that has to be taken now, if there is one.
  public func step(at now: WallTime, under validity: CertificateValidity) -> Step? {
    // A clock that was ahead has made it, and nobody would accept what it signs.
    if successor?.startsInFuture(at: now) == true { return .withdraw }
    let (step, due) = next(under: validity)
    return due <= now ? step : nil
  }

  /// The step that carries a rollover on without waiting, or that begins one.
  public var nextManualStep: Step {
    if successor != nil { return .promote }
    return predecessors.isEmpty ? .introduce : .retire(0)
  }
}
