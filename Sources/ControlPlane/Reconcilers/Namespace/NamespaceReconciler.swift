import Base
import JSON
public import Objects
public import ReconcilerKit
import Schemas

/// Creates the system namespaces, and deletes the contents of terminating namespaces
/// (kube-controller-manager's namespace controller).
///
///     terminating --> pods deleted --> other objects deleted --> finalizer removed
///
/// No object is missed: every create compares its namespace's key, so it fails once the namespace
/// is terminating. A namespace only counts as empty in a cache that has reached that revision.
public struct NamespaceReconciler: Reconciler {
  public let name = "namespace"
  public let collections: [KeyCollection]

  static let deletionsPerPlanMax = 500
  /// The namespaces that kube-apiserver creates.
  private static let systemNamespaces = [
    "default", "kube-node-lease", "kube-public", "kube-system",
  ]
  /// The entry in `spec.finalizers` that this reconciler removes.
  private static let finalizer = "kubernetes"
  /// The built-in namespaced kinds, in key order.
  private let namespacedKinds: [Kind]

  /// Objects of `kinds` are deleted from terminating namespaces.
  public init(kinds: [Kind] = Kind.all) {
    collections = .collections(kinds)
    namespacedKinds = kinds.filter(\.isNamespaced)
  }

  // MARK: - Watched changes

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    if key.kind == .namespace { return [.object(key)] }
    guard key.kind.isNamespaced else { return [] }
    let namespace = ObjectKey(.namespace, name: key.namespace)
    return view[namespace]?.meta.isBeingDeleted == true ? [.object(namespace)] : []
  }

  public func affectedKeys(unreadable key: ObjectKey, in view: ClusterView) -> [WorkKey] {
    key.kind.isNamespaced ? [.object(ObjectKey(.namespace, name: key.namespace))] : []
  }

  public func makeIndex(of view: ClusterView) -> (any ClusterViewIndex)? { NamespaceContentIndex() }

  // MARK: - Planning

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    switch key {
    case .everything:
      let missing = Self.systemNamespaces.filter { view[ObjectKey(.namespace, name: $0)] == nil }
      return ReconcilePlan(missing.map(Self.createNamespaceStep), order: .independent)
    case .key(.object(let key)):
      guard key.kind == .namespace else { return .nothing }
      guard let namespace = view[key] else {
        if Self.systemNamespaces.contains(key.name) {
          return ReconcilePlan([Self.createNamespaceStep(key.name)])
        }
        // The store may hold unreadable objects of a deleted namespace.
        return ReconcilePlan(
          view.unreadableObjects(in: key.name).map {
            WriteStep([.remove($0)], guards: [.absent(.object(key))])
          })
      }
      guard namespace.meta.isBeingDeleted else { return .nothing }
      let isIndexMaintained = context.index is NamespaceContentIndex
      var index = context.index.take() as? NamespaceContentIndex ?? NamespaceContentIndex()
      let plan = planContentDeletion(namespace, key.name, in: view, &index, context)
      if isIndexMaintained { context.index = index }
      return plan
    case .key: return .nothing
    }
  }

  private static func createNamespaceStep(_ name: String) -> WriteStep {
    WriteStep([.create(.namespace, CoreV1.Namespace { $0.metadata.name = name }.json)])
  }

  // MARK: - Deletion

  private func containedKinds(_ view: ClusterView) -> [Kind] {
    namespacedKinds + view.types.customKinds.filter(\.isNamespaced)
  }

  private func planContentDeletion(
    _ namespace: StoredObject, _ name: String, in view: ClusterView,
    _ index: inout NamespaceContentIndex, _ context: PlanContext
  ) -> ReconcilePlan {
    let deletions = contentDeletionSteps(name, in: view, &index)
    if !deletions.isEmpty { return ReconcilePlan(deletions, order: .independent) }
    let remaining = index.remainingContent(of: containedKinds(view), in: name, view: view)
    if remaining.isEmpty {
      guard view.syncedRevision >= namespace.modRevision else {
        return .waiting(for: namespace.modRevision)
      }
      // The objects of an unreadable definition cannot be listed.
      guard view.unreadableObjects(.customResourceDefinition).isEmpty else { return .nothing }
      if let step = Self.finalizeStep(namespace) { return ReconcilePlan([step]) }
    }
    var updated = CoreV1.Namespace(namespace)
    updated.status.phase = "Terminating"
    for condition in remaining.conditions {
      updated.status.conditions.set(condition, at: context.now)
    }
    return ReconcilePlan(.statusUpdate(of: namespace, to: updated.json))
  }

  /// Deletes pods first, and other objects after them, so that nothing that a pod depends on is
  /// deleted before it (Kubernetes' OrderedNamespaceDeletion).
  private func contentDeletionSteps(
    _ name: String, in view: ClusterView, _ index: inout NamespaceContentIndex
  ) -> [WriteStep] {
    let hasPods = view.count(of: .pod, in: name) > 0
    // The finalizers and grace period of an unreadable object are unknown, so its key is removed.
    let unreadable = view.unreadableObjects(hasPods ? .pod : nil, in: name)
    guard unreadable.isEmpty else {
      return unreadable.prefix(Self.deletionsPerPlanMax).map { WriteStep([.remove($0)]) }
    }
    let kinds = hasPods ? [.pod] : containedKinds(view)
    var steps: [WriteStep] = []
    for kind in kinds where view.count(of: kind, in: name) > 0 {
      let limit = Self.deletionsPerPlanMax - steps.count
      guard limit > 0 else { break }
      steps += index.undeletedObjects(kind, in: name, limit: limit, view: view).map {
        WriteStep([.delete($0)])
      }
    }
    return steps
  }

  /// Removes this reconciler's finalizer. The registry deletes the namespace with its last
  /// finalizer. Returns nil if only other finalizers remain.
  private static func finalizeStep(_ namespace: StoredObject) -> WriteStep? {
    var updated = CoreV1.Namespace(namespace)
    let finalizers = updated.spec.finalizers
    guard finalizers.contains(finalizer) else {
      let isHeld = !finalizers.isEmpty || !namespace.meta.finalizers.isEmpty
      return isHeld ? nil : WriteStep([.delete(namespace)])
    }
    updated.spec.finalizers = finalizers.filter { $0 != finalizer }
    return WriteStep([.update(from: namespace, to: updated.json)])
  }
}
