import Base
import JSON
import ObjectRules
public import Objects
public import ReconcilerKit

/// Issues the certificate for each approved CertificateSigningRequest, or marks the request as
/// failed.
public struct SigningReconciler: Reconciler {
  public let name = "csrsigning"
  public let collections: [KeyCollection] = [
    .objects(.certificateSigningRequest), .objects(.node), .objects(.service),
  ]
  private let signers: CertificateSigners

  /// A certificate's validity starts this far in the past, to tolerate clock skew.
  private static let backdating = Duration.seconds(300)
  /// Certificates with a shorter validity are not shortened further by the backdating.
  private static let shortValidity = Duration.seconds(8 * 3600)

  public init(signers: CertificateSigners) {
    self.signers = signers
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    SigningRequest.workKeys(of: new)
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard let stored = view.activeObject(.certificateSigningRequest, at: key) else {
      return .nothing
    }
    let request = SigningRequest(stored.json)
    guard request.isPending, Self.isApproved(request, context), let signer = request.signer,
      let sign = signers.sign[signer]
    else { return .nothing }
    // The cache must contain every node that existed at the time of the approval.
    guard view.syncedRevision >= stored.modRevision else {
      return .waiting(for: stored.modRevision)
    }
    var updated = CertificatesV1.CertificateSigningRequest(stored)
    switch certificateTemplate(for: request, of: signer, in: view, now: context.now).flatMap(sign) {
    case .success(let pem): updated.status.certificate = Base64.encode(pem)
    case .failure(let failure):
      updated.json = SigningRequest.Decision.failed.addingCondition(
        to: stored, reason: "SignerValidationFailure", message: failure.message)
    }
    return .singleWrite(.updateStatus(from: stored, to: updated.json))
  }

  private static func isApproved(_ request: SigningRequest, _ context: PlanContext) -> Bool {
    if context.plantedBug.is(.signedUnapproved) { return true }
    return request[.approved] != nil
  }

  private func certificateTemplate(
    for request: SigningRequest, of signer: SigningRequest.Signer, in view: ClusterView,
    now: WallTime
  ) -> Result<CertificateSigners.CertificateTemplate, CertificateSigners.SigningError> {
    guard let names = request.requestedNames() else {
      return .failure(
        .init("spec.request is not a valid PKCS #10 request; create one with `openssl req -new`"))
    }
    let violation =
      SignerPolicy.violation(of: signer, to: names, usages: request.usages)
      ?? (signer == .nodeServing ? SignerPolicy.violation(forServing: names, in: view) : nil)
    if let violation { return .failure(.init(violation)) }
    let requested = request.spec.expirationSeconds?.asCount.map { Duration.seconds($0) }
    let length = min(requested ?? signers.validityMax, signers.validityMax)
    let start = now.milliseconds - Self.backdating.milliseconds
    let end = (length < Self.shortValidity ? now.milliseconds : start) + length.milliseconds
    let validity = WallTime(milliseconds: start)...WallTime(milliseconds: end)
    return .success(.init(names: names, usages: request.usages, validity: validity))
  }
}
