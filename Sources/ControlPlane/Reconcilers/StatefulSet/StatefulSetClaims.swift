import Base
import JSON
import Objects
import ReconcilerKit

/// Creates the claims of a StatefulSet and applies its `persistentVolumeClaimRetentionPolicy`.
///
/// Claims are not deleted directly. A claim to be deleted gets the set or its pod as its owner, and
/// the garbage collector deletes it after that owner.
struct StatefulSetClaims {
  private let members: StatefulSetPods
  private let view: ClusterView
  private let templates: [CoreV1.PersistentVolumeClaim]
  private let deletesWithSet: Bool
  private let deletesWhenScaled: Bool

  private var statefulSet: StoredObject { members.set.object }

  init(_ members: StatefulSetPods, in view: ClusterView) {
    self.members = members
    self.view = view
    templates = members.spec.volumeClaimTemplates
    let policy = members.spec.persistentVolumeClaimRetentionPolicy
    deletesWithSet = policy?.whenDeleted == "Delete"
    deletesWhenScaled = policy?.whenScaled == "Delete"
  }

  /// Returns the claims for a new pod, or nil while one is missing or about to be deleted.
  func usableClaims(by identity: StatefulPodIdentity) -> [StoredObject]? {
    let claims = templates.compactMap { existingClaim(from: $0, of: identity) }.filter { claim in
      !claim.meta.isBeingDeleted
        && !claim.meta.owners.contains {
          isSetOrPodOwner($0, identity) && $0.uid != statefulSet.meta.uid
        }
    }
    return claims.count == templates.count ? claims : nil
  }

  /// Creates the claims that an ordinal lacks, as many as fit in one plan.
  func createSteps(for identity: StatefulPodIdentity) -> [WriteStep] {
    let missing = templates.filter { existingClaim(from: $0, of: identity) == nil }
    guard !missing.isEmpty else { return [] }
    let count = PodControl(of: statefulSet).limitedCreationCount(missing.count)
    return missing.prefix(count).map { template in
      let name = identity.claimName(for: template)
      var claim = CoreV1.PersistentVolumeClaim(
        template.json.without("apiVersion", "kind", "status"))
      claim.metadata.name = name
      claim.metadata.namespace = statefulSet.meta.namespace
      claim.metadata.labels.merge(members.spec.selector?.matchLabels.dictionary ?? [:])
      // An operator may set itself as the controller in the template, and a claim can have only
      // one.
      let hasNoController = !template.metadata.ownerReferences.contains { $0.controller == true }
      if deletesWithSet, hasNoController, let owner = controllerReference(to: statefulSet) {
        claim.json = claim.json.addingReference(owner: owner)
      }
      let message =
        "create Claim \(name) Pod \(identity.podName) in StatefulSet \(statefulSet.meta.name) success"
      return WriteStep(
        [.create(.persistentVolumeClaim, claim.json)], guards: [.unchanged(statefulSet)],
        event: .normal(statefulSet, "SuccessfulCreate", message))
    }
  }

  /// Sets the claims' owners according to the policy. This includes the set's claims without a pod,
  /// so that a change to `Retain` also protects them.
  func ownerUpdateSteps() -> [WriteStep] {
    guard !templates.isEmpty else { return [] }
    let owned = view.controlledObjects(.persistentVolumeClaim, by: statefulSet)
    let ordinals = Set(owned.compactMap { OrdinalName($0.meta.name)?.ordinal }).union(
      members.pods.keys)
    return ordinals.sorted().map(members.identity).flatMap { identity in
      templates.compactMap { existingClaim(from: $0, of: identity) }.compactMap {
        ownerUpdateStep(of: $0, identity)
      }
    }
  }

  private func ownerUpdateStep(of claim: StoredObject, _ identity: StatefulPodIdentity)
    -> WriteStep?
  {
    guard !claim.meta.isBeingDeleted else { return nil }
    var owner = deletesWithSet ? statefulSet : nil
    if deletesWhenScaled, !members.desiredOrdinals.contains(identity.ordinal) {
      owner = members.pods[identity.ordinal]?.object ?? owner
    }
    // A claim with another controller must not be deleted with this set.
    if let controller = claim.meta.controller, !isSetOrPodOwner(controller, identity) {
      owner = nil
    }
    let desired = owner.flatMap(controllerReference)
    let current = claim.meta.owners.filter { isSetOrPodOwner($0, identity) }
    guard current.first != desired || current.count > 1 else { return nil }
    var changed = current.reduce(claim.json) { $0.removingReference(owner: $1.uid) }
    if let desired { changed = changed.addingReference(owner: desired) }
    return WriteStep([.update(from: claim, to: changed)], guards: [.unchanged(statefulSet)])
  }

  private func existingClaim(
    from template: CoreV1.PersistentVolumeClaim, of identity: StatefulPodIdentity
  ) -> StoredObject? {
    view[statefulSet.keyInSameNamespace(.persistentVolumeClaim, identity.claimName(for: template))]
  }

  /// Returns whether an owner has the kind and name of the set or the pod, regardless of its uid.
  private func isSetOrPodOwner(_ owner: OwnerReference, _ identity: StatefulPodIdentity) -> Bool {
    (owner.kind, owner.name) == (Kind.pod.name, identity.podName)
      || (owner.kind, owner.name) == (Kind.statefulSet.name, statefulSet.meta.name)
  }

  private func controllerReference(to owner: StoredObject) -> OwnerReference? {
    owner.objectKey.map { .controller(owner, $0) }
  }
}
