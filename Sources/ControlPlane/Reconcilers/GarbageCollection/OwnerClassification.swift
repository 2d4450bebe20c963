import JSON
import Objects
import ReconcilerKit
import Schemas

/// Classifies an object's owners, and decides whether to delete or update the object
/// (garbagecollector.attemptToDeleteItem).
struct OwnerClassification {
  private let object: StoredObject
  private let view: ClusterView
  /// Owners that keep the object alive: they exist, or their kind is unknown.
  private var live: [OwnerReference] = []
  /// Owners that are waiting for the object to be deleted.
  private var waiting: [OwnerReference] = []
  /// Deleted owners, each with a guard that verifies its absence in the store.
  private var dangling: [(reference: OwnerReference, proof: StepPrecondition)] = []
  private var hasOwnerInOtherNamespace = false

  init(of object: StoredObject, _ key: ObjectKey, in view: ClusterView) {
    self.object = object
    self.view = view
    for reference in object.meta.owners { classify(reference, of: key) }
  }

  private mutating func classify(_ reference: OwnerReference, of key: ObjectKey) {
    guard !reference.name.isEmpty,
      let kind = view.types.storedKind(apiVersion: reference.apiVersion, name: reference.kind),
      kind != .event,
      // A cluster-scoped object cannot have a namespaced owner. Kubernetes does not collect it.
      !kind.isNamespaced || !key.namespace.isEmpty
    else { return live.append(reference) }
    let ownerKey = ObjectKey(
      kind, namespace: kind.isNamespaced ? key.namespace : "", name: reference.name)
    let named = view[ownerKey]
    // An owner without a UID was overwritten in the store, and not replaced.
    if view.isUnreadable(.object(ownerKey)) || named?.meta.uid == "" {
      return live.append(reference)
    }
    let found = named?.meta.uid == reference.uid ? named : view.object(uid: reference.uid)
    if let found, let foundKey = found.objectKey, foundKey.kind == kind {
      if foundKey.namespace == ownerKey.namespace {
        // For a dependent that does not block its owner's deletion, the owner counts as live until
        // it is gone.
        let isAwaited =
          GarbageCollector.isDeletingInForeground(found) && reference.blocksOwnerDeletion
        if isAwaited { waiting.append(reference) } else { live.append(reference) }
        return
      }
      hasOwnerInOtherNamespace = true
    }
    let proof = named.map(StepPrecondition.unchanged) ?? .absent(.object(ownerKey))
    dangling.append((reference, proof))
  }

  var plan: ReconcilePlan {
    if dangling.isEmpty && waiting.isEmpty { return .nothing }
    // Take only as many owner references as one transaction can verify. Later plans handle the
    // rest.
    let verified = dangling.prefix(GarbageCollector.deletedOwnersMax)
    if !live.isEmpty || verified.count < dangling.count {
      let removedUIDs = verified.map(\.reference.uid) + (live.isEmpty ? [] : waiting.map(\.uid))
      let rest = removedUIDs.reduce(object.json) { $0.removingReference(owner: $1) }
      return .singleWrite(.update(from: object, to: rest), guards: verified.map(\.proof))
    }
    let dependents = view.dependents(of: object.meta.uid)
    if !waiting.isEmpty, !dependents.isEmpty {
      // Owners in a cycle would wait for each other forever.
      if dependents.contains(where: GarbageCollector.isDeletingInForeground) {
        return unblockOwnersPlan()
      }
      return deletionPlan(.foreground)
    }
    let finalizers = object.meta.finalizers
    if finalizers.contains(GarbageCollector.orphanFinalizer) { return deletionPlan(.orphan) }
    return deletionPlan(
      finalizers.contains(GarbageCollector.foregroundFinalizer) ? .foreground : .background)
  }

  private func deletionPlan(_ propagation: DeleteOptions.Propagation) -> ReconcilePlan {
    var event: PlannedEvent?
    if hasOwnerInOtherNamespace, let reference = dangling.first?.reference {
      let namespace = object.meta.namespace
      event = PlannedEvent.warning(
        object, "OwnerRefInvalidNamespace",
        "ownerRef [\(reference.apiVersion)/\(reference.kind), namespace: \(namespace), "
          + "name: \(reference.name), uid: \(reference.uid)] does not exist in namespace "
          + "\"\(namespace)\"")
    }
    return .singleWrite(
      .delete(object, DeleteOptions(propagation: propagation)), guards: dangling.map(\.proof),
      event: event)
  }

  private func unblockOwnersPlan() -> ReconcilePlan {
    var updated = AnyKind.Object(object)
    var owners = updated.metadata.ownerReferences
    for index in owners.indices { owners[index].blockOwnerDeletion = false }
    updated.metadata.ownerReferences = owners
    return .singleWrite(.update(from: object, to: updated.json))
  }
}
