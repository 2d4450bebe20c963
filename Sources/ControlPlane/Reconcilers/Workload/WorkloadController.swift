import Base
public import Objects
public import ReconcilerKit

/// A reconciler that manages dependents, usually pods, for each object of one kind. Its watched
/// collections, and the workloads that a change affects, are derived from the kinds that it
/// declares.
public protocol WorkloadController: Reconciler {
  /// The kind of the workloads that the reconciler manages.
  var kind: Kind { get }
  /// The kinds that a workload controls. A change of such an object affects its controller or, if
  /// it has none, every workload whose selector matches it.
  var owns: [Kind] { get }
  /// Other kinds that the reconciler reads. None by default.
  var watches: [Kind] { get }
  /// Returns the workloads that a change of a watched object affects. None by default.
  func owners(
    watching old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject]
  /// Returns whether an object without a controller is a candidate for adoption. True by default.
  func mayAdopt(_ object: StoredObject) -> Bool
  /// Plans for a workload that exists, even if it is being deleted.
  func plan(for owner: StoredObject, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
}

extension WorkloadController {
  public var batchesChanges: Bool { true }
  public var watches: [Kind] { [] }
  public var collections: [KeyCollection] {
    ([kind] + owns + watches).sorted { $0.plural < $1.plural }.map(KeyCollection.objects)
  }

  public func owners(
    watching old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject] { [] }

  public func mayAdopt(_ object: StoredObject) -> Bool { true }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    ownerKeys(old: old, new: new, in: view)
  }

  func ownerKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard let key = (new ?? old)?.objectKey else { return [] }
    if key.kind == kind { return [.object(key)] }
    var affected: [StoredObject] = []
    if owns.contains(key.kind) {
      let before = old.flatMap { view.controller(of: $0, kind) }
      let after = new.flatMap { view.controller(of: $0, kind) }
      if let before, before !== after { affected.append(before) }
      if let after { affected.append(after) }
      if let new, needsAdoptionCheck(new, after: old) {
        affected += owners(selecting: new, in: view)
      }
    } else if watches.contains(key.kind) {
      affected = owners(watching: old, new, in: view)
    }
    guard affected.count > 1 else { return affected.map { .key($0.key) } }
    var seen: Set<StoreKey> = []
    return affected.filter { seen.insert($0.key).inserted }.map { .key($0.key) }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    owner(at: key, in: view).map { plan(for: $0, in: view, context: &context) } ?? .nothing
  }

  func owner(at key: WorkKey, in view: ClusterView) -> StoredObject? {
    guard case .key(.object(let key)) = key, key.kind == kind else { return nil }
    return view[key]
  }

  func owners(selecting object: StoredObject, in view: ClusterView) -> [StoredObject] {
    view.objects(kind, in: object.objectKey?.namespace ?? "", selecting: object.meta.labels)
      .filter { LabelSelector(ofWorkload: $0) != nil }
  }

  /// Returns whether to search for a workload that adopts the object. An orphan is checked again
  /// only if the result may differ, so that status updates of a bare pod cause no search.
  private func needsAdoptionCheck(_ object: StoredObject, after old: StoredObject?) -> Bool {
    guard object.meta.controller == nil, !object.meta.isBeingDeleted, mayAdopt(object) else {
      return false
    }
    guard let old, old.meta.uid == object.meta.uid else { return true }
    return old.meta.controller != nil || old.meta.labels != object.meta.labels
  }
}
