import Base
public import Objects
public import ReconcilerKit

/// Binds claims to volumes, and maintains the phases of both.
///
///     claim:   Pending --> Bound <--> Lost
///     volume:  Pending --> Available --> Bound --> Released --> Failed
///
/// One transaction sets the references between a claim and its volume, and a second one sets both
/// phases.
public struct VolumeBinder: Reconciler {
  public let name = "persistentvolume-binder"
  public let eventSource = "persistentvolume-controller"
  public let collections: [KeyCollection] = [
    .objects(.event), .objects(.persistentVolume), .objects(.persistentVolumeClaim),
    .objects(.storageClass),
  ]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    func memberKeys(_ group: IndexedObjectGroup) -> [WorkKey] {
      view.members(of: group).map { .key($0.key) }
    }
    switch key.kind {
    case .persistentVolumeClaim: return [.object(key)] + memberKeys(.volumes(referencing: key))
    case .persistentVolume:
      // The unbound claims are not queued, because reconciling a free volume searches for a claim.
      let candidates: [WorkKey] = PersistentVolume(new)?.claimKey.map { [.object($0)] } ?? []
      return [.object(key)] + memberKeys(.claims(referencing: key.name)) + candidates
    case .storageClass: return memberKeys(.unboundClaims)
    // Events expire, and a claim that is still waiting must still show the reason.
    case .event where new == nil:
      return VolumeClaim(old?.involvedObject(in: view)).map { [.object($0.key)] } ?? []
    default: return []
    }
  }

  public func makeIndex(of view: ClusterView) -> (any ClusterViewIndex)? { FreeVolumeIndex(view) }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(let key) = key else { return .nothing }
    if let claim = VolumeClaim(view[key]) {
      return ClaimBindingPlanner(claim: claim, view: view, context: context).plan
    }
    guard let volume = PersistentVolume(view[key]) else { return .nothing }
    let plan = VolumeReleasePlanner(volume: volume, view: view, now: context.now).plan
    return plan == .nothing && volume.isFree
      ? planBindingOfFreeVolume(volume, in: view, context: context) : plan
  }

  /// Binds one claim that the free volume satisfies. The claim may choose a better fitting volume,
  /// so this volume is requeued.
  private func planBindingOfFreeVolume(
    _ volume: PersistentVolume, in view: ClusterView, context: PlanContext
  ) -> ReconcilePlan {
    func makeBindingPlanner(_ object: StoredObject) -> ClaimBindingPlanner? {
      VolumeClaim(object).map { ClaimBindingPlanner(claim: $0, view: view, context: context) }
    }
    // Volumes that are created together choose among several claims, to avoid conflicts.
    let candidates = view.firstMembers(16, of: .unboundClaimsOfClass(volume.className)) {
      makeBindingPlanner($0)?.isBindable(given: volume) == true
    }
    guard !candidates.isEmpty,
      var plan = makeBindingPlanner(
        candidates[Int(CRC32C.checksum(volume.object.keyBytes)) % candidates.count])?.plan
    else { return .nothing }
    if !plan.steps.isEmpty { plan.requeueAfter = .zero }
    return plan
  }
}
