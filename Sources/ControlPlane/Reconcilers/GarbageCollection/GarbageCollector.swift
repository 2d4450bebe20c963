import JSON
public import Objects
public import ReconcilerKit
import Schemas

/// Deletes objects whose owners no longer exist (kube-controller-manager's garbage collector):
///
/// - Background: an object is deleted once all its owners are deleted.
/// - Foreground (`foregroundDeletion`): an owner remains until the dependents that block its
///   deletion are deleted.
/// - Orphan (`orphan`): an owner remains until no dependent refers to it.
///
/// An owner counts as deleted if no object has its kind and uid. Each deletion of a dependent is
/// conditional: the store checks that the owner's key is empty or holds another object, so a stale
/// cache deletes nothing. Planning starts only after all collections are listed. Owners of unknown
/// kinds are never treated as deleted.
public struct GarbageCollector: Reconciler {
  public let name = "garbage-collector"
  public let collections: [KeyCollection]

  /// The maximum number of dependents that one plan of their owner updates.
  static let dependentsPerPlanMax = 500
  /// The maximum number of deleted owners to check in one transaction, which allows 128 compares.
  static let deletedOwnersMax = 32

  static let foregroundFinalizer = "foregroundDeletion"
  static let orphanFinalizer = "orphan"

  /// Events are not collected, because they have no owners.
  public init(kinds: [Kind] = Kind.all) {
    collections = .collections(kinds.filter { $0 != .event })
  }

  // MARK: - Watched changes

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey, key.kind != .event else { return [] }
    var keys: [WorkKey] = []
    if let new, Self.needsOwnerCheck(old, new) { keys.append(.object(key)) }
    // Queue the object's dependents when it is deleted or starts waiting for them.
    if let old, new?.meta.uid != old.meta.uid {
      keys += view.dependents(of: old.meta.uid).map { .key($0.key) }
    }
    if let new, Self.isDeletingInForeground(new), old.map(Self.isDeletingInForeground) != true {
      keys += view.dependents(of: new.meta.uid).map { .key($0.key) }
    }
    // Owners of a previously unknown kind can now be recognized as deleted.
    if key.kind == .customResourceDefinition, old != nil,
      let kind = view.types[definition: key.name]?.storageKind
    {
      keys += view.orphans(of: kind).map { .key($0.key) }
    }
    // Queue the object's owners, which may be waiting for it.
    let (before, after) = (old?.meta.owners ?? [], new?.meta.owners ?? [])
    for reference in before == after ? after : before + after {
      guard let owner = view.object(uid: reference.uid), Self.awaitsDependents(owner) else {
        continue
      }
      let key = WorkKey.key(owner.key)
      if !keys.contains(key) { keys.append(key) }
    }
    return keys
  }

  private static func needsOwnerCheck(_ old: StoredObject?, _ new: StoredObject) -> Bool {
    guard let old else { return !new.meta.owners.isEmpty || awaitsDependents(new) }
    return old.meta.owners != new.meta.owners || old.meta.uid != new.meta.uid
      || old.meta.isBeingDeleted != new.meta.isBeingDeleted
      || old.meta.finalizers != new.meta.finalizers
  }

  private static func awaitsDependents(_ owner: StoredObject) -> Bool {
    owner.meta.isBeingDeleted
      && (owner.meta.finalizers.contains(foregroundFinalizer)
        || owner.meta.finalizers.contains(orphanFinalizer))
  }

  static func isDeletingInForeground(_ owner: StoredObject) -> Bool {
    owner.meta.isBeingDeleted && owner.meta.finalizers.contains(foregroundFinalizer)
  }

  // MARK: - Planning

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(let key) = key, let object = view[key], let objectKey = object.objectKey,
      objectKey.kind != .event, !object.meta.uid.isEmpty
    else { return .nothing }
    if object.meta.isBeingDeleted {
      if object.meta.finalizers.contains(Self.orphanFinalizer) {
        return Self.planOrphaningDependents(object, in: view)
      }
      if object.meta.finalizers.contains(Self.foregroundFinalizer) {
        return Self.finishForegroundDeletion(object, in: view)
      }
      return .nothing
    }
    return OwnerClassification(of: object, objectKey, in: view).plan
  }

  /// Removes the owner's references from its dependents, and then the owner's finalizer.
  private static func planOrphaningDependents(_ owner: StoredObject, in view: ClusterView)
    -> ReconcilePlan
  {
    let dependents = view.dependents(of: owner.meta.uid)
    guard dependents.isEmpty else {
      let steps = dependents.prefix(dependentsPerPlanMax).map {
        WriteStep([.update(from: $0, to: $0.json.removingReference(owner: owner.meta.uid))])
      }
      return ReconcilePlan(steps, order: .independent)
    }
    return planFinalizerRemoval(orphanFinalizer, from: owner, in: view)
  }

  /// Removes the foreground finalizer once no dependent blocks the owner. Each dependent is deleted
  /// by its own reconcile.
  private static func finishForegroundDeletion(_ owner: StoredObject, in view: ClusterView)
    -> ReconcilePlan
  {
    let uid = owner.meta.uid
    let isBlocked = view.dependents(of: uid).contains { dependent in
      dependent.key != owner.key
        && dependent.meta.owners.contains { $0.uid == uid && $0.blocksOwnerDeletion }
    }
    return isBlocked ? .nothing : planFinalizerRemoval(foregroundFinalizer, from: owner, in: view)
  }

  /// Removes a finalizer once the cache has reached the owner's deletion. Before that, a recently
  /// created dependent may be missing from the cache.
  private static func planFinalizerRemoval(
    _ finalizer: String, from owner: StoredObject, in view: ClusterView
  ) -> ReconcilePlan {
    guard view.syncedRevision >= owner.modRevision else { return .waiting(for: owner.modRevision) }
    // An unreadable object may be a dependent.
    let namespace = owner.meta.namespace.isEmpty ? nil : owner.meta.namespace
    guard view.unreadableObjects(in: namespace).allSatisfy({ $0.objectKey?.kind == .event }) else {
      return .nothing
    }
    return .singleWrite(.removingFinalizer(owner, named: finalizer))
  }
}
