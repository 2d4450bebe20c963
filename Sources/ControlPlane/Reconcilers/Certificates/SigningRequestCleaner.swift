import Base
import JSON
import ObjectRules
public import Objects
public import ReconcilerKit

/// Deletes a CertificateSigningRequest one hour after it was issued, denied or failed, or after it
/// has been pending for a day.
public struct SigningRequestCleaner: Reconciler {
  public let name = "csrcleaner"
  public let collections: [KeyCollection] = [.objects(.certificateSigningRequest)]

  private static let completedLifetime = Duration.seconds(3600)
  private static let pendingLifetime = Duration.seconds(86_400)

  public init() {}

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
    let decisions = SigningRequest.Decision.allCases.compactMap { request[$0]?.lastUpdateTime }
    guard let since = decisions.max() ?? stored.meta.creationTime else { return .nothing }
    let age = Duration.milliseconds(max(0, context.now.milliseconds - since.milliseconds))
    let remaining = (request.isPending ? Self.pendingLifetime : Self.completedLifetime) - age
    return remaining > .zero
      ? ReconcilePlan(requeueAfter: remaining) : ReconcilePlan.singleWrite(.delete(stored))
  }
}
