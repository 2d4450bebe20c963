public import Base

/// The changes that a reconciliation of a host's certificates may make.
public struct CertificateSyncOptions: Sendable {
  /// The trust domains that advance their CA rotation now, even if it is not due.
  public var rotated: Set<TrustDomain> = []
  /// Whether all leaf certificates are renewed, even if they are not due.
  public var renewsAll = false
  /// Whether a CA is created for a trust domain that has none. This invalidates all existing
  /// clients, so only `up` may set it.
  public var createsMissingCAs = false
  public var scope = Scope.everything
  /// The hosts that a rotation waits for, unless `isForced` is set.
  public var hosts = CARotationPlan.HostRotationProgress()
  public var isForced = false
  /// Whether to replace CAs that are expired or not yet valid. If set, no other rotation step is
  /// performed.
  public var replacesInvalid = false

  /// The certificates to update. In a multi-host cluster, CAs are updated in the store and leaf
  /// certificates on each host.
  public enum Scope: Sendable { case everything, authorities, leaves }

  /// Creates the missing CAs, and no leaf certificates.
  public static let creatingCAs = Self(createsMissingCAs: true, scope: .authorities)
}

/// The changes that a reconciliation of certificates has made.
public struct CertificateOutcome: Sendable {
  public var domainsWithNewCA: [TrustDomain] = []
  public var steps: [(domain: TrustDomain, step: CARotationState.Step)] = []
  /// The number of certificates issued, including CAs.
  public var issuedCount = 0
  public var nextDue = WallTime(milliseconds: .max)

  public init() {}
}
