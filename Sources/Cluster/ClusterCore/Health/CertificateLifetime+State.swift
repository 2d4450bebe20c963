public import Base

extension CertificateLifetime {
  public enum State: String, Sendable {
    case valid, expiring, expired, notYetValid

    var isUsable: Bool { self == .valid || self == .expiring }
  }

  public func state(at now: WallTime) -> State {
    if startsInFuture(at: now) { return .notYetValid }
    return end <= now ? .expired : isRenewalOverdue(at: now) ? .expiring : .valid
  }
}
