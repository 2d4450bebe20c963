import Objects
import ReconcilerKit

/// The progress of the deletion of each terminating namespace, so that a plan does not examine the
/// objects that are already terminating. Entries are built when a plan first needs them.
struct NamespaceContentIndex: ClusterViewIndex {
  /// The objects of one kind in one namespace.
  private struct Content {
    var count = 0
    var finalizerCounts: [String: Int] = [:]
    /// The keys that may still have to be deleted, in reverse order. Nil until they are listed.
    var undeletedKeys: [StoreKey]?

    mutating func add(_ object: StoredObject, times: Int) {
      count += times
      for finalizer in Set(object.meta.finalizers) {
        let sum = finalizerCounts[finalizer, default: 0] + times
        finalizerCounts[finalizer] = sum > 0 ? sum : nil
      }
    }
  }

  /// The contents by namespace and by the directory of their kind.
  private var contents: [String: [String: Content]] = [:]

  mutating func update(old: StoredObject?, new: StoredObject?, in view: ClusterView) {
    guard !contents.isEmpty, let key = (new ?? old)?.objectKey else { return }
    if key.kind == .namespace, new?.meta.isBeingDeleted != true { contents[key.name] = nil }
    guard var content = contents[key.namespace]?.removeValue(forKey: key.kind.directory) else {
      return
    }
    if let old { content.add(old, times: -1) }
    if let new { content.add(new, times: 1) }
    if new?.meta.isBeingDeleted == false, old?.meta.isBeingDeleted != false {
      content.undeletedKeys = nil
    }
    contents[key.namespace]?[key.kind.directory] = content
  }

  /// Returns the first objects that are not terminating, in key order.
  mutating func undeletedObjects(
    _ kind: Kind, in namespace: String, limit: Int, view: ClusterView
  ) -> [StoredObject] {
    var content = takeContent(kind, in: namespace, view: view)
    var keys = content.undeletedKeys ?? view.objects(kind, in: namespace).reversed().map(\.key)
    content.undeletedKeys = nil
    var found: [StoredObject] = []
    while found.count < limit, let key = keys.popLast() {
      view.addToScannedObjectCount(1)
      if let object = view[key], !object.meta.isBeingDeleted { found.append(object) }
    }
    // A deletion can fail, so a key is kept until the cache shows its result.
    keys += found.reversed().map(\.key)
    content.undeletedKeys = keys
    contents[namespace, default: [:]][kind.directory] = content
    return found
  }

  mutating func remainingContent(of kinds: [Kind], in namespace: String, view: ClusterView)
    -> RemainingNamespaceContent
  {
    var remaining = RemainingNamespaceContent()
    for kind in kinds where view.count(of: kind, in: namespace) > 0 {
      let content = takeContent(kind, in: namespace, view: view)
      remaining.add(kind, count: content.count, finalizerCounts: content.finalizerCounts)
      contents[namespace, default: [:]][kind.directory] = content
    }
    return remaining
  }

  /// Removes and returns an entry. It is rebuilt if its count differs from the cache's, because the
  /// changes of quarantined objects are not passed to an index.
  private mutating func takeContent(_ kind: Kind, in namespace: String, view: ClusterView)
    -> Content
  {
    if let content = contents[namespace]?.removeValue(forKey: kind.directory),
      content.count == view.count(of: kind, in: namespace)
    {
      return content
    }
    var content = Content()
    for object in view.objects(kind, in: namespace) { content.add(object, times: 1) }
    return content
  }
}
