import Base
import NetworkModel
public import Objects

/// Lookups for unreadable keys, and for attributing a crash to a key.
extension ClusterView {
  /// Returns the unreadable API objects in key order. A nil kind or namespace matches all.
  public func unreadableObjects(_ kind: Kind? = nil, in namespace: String? = nil) -> [StoredObject]
  {
    guard !unreadable.isEmpty else { return [] }
    return unreadable.values.filter { object in
      guard let key = object.objectKey else { return false }
      return key.kind == kind ?? key.kind && key.namespace == namespace ?? key.namespace
    }.sorted { $0.key.bytes < $1.key.bytes }
  }

  /// Whether the key, or the API object that it is derived from, is unreadable.
  public func isUnreadable(_ key: StoreKey) -> Bool {
    guard !unreadable.isEmpty else { return false }
    return unreadable[key] != nil
      || sourceObjectKey(of: key).flatMap { unreadable[.object($0)] } != nil
  }

  /// Returns the API object that a key is derived from, or that a node report describes.
  public func sourceObjectKey(of key: StoreKey) -> ObjectKey? {
    switch key {
    case .object(let key): key
    case .desiredPod(_, let uid), .actualPod(_, let uid): object(uid: uid)?.objectKey
    case .record(.service(let service)):
      PodConfigSources.key(.service, service.name, in: service.namespace)
    case .record(.endpoints(let service, let slice)):
      PodConfigSources.key(.endpointSlice, slice, in: service.namespace)
    case .policy(.pod(let namespace, let name)): PodConfigSources.key(.pod, name, in: namespace)
    case .policy(.policy(let namespace, let name)):
      PodConfigSources.key(.networkPolicy, name, in: namespace)
    case .policy(.namespace(let name)): ObjectKey(.namespace, name: name)
    case .record(.node(let node)), .actualNode(let node), .actualProxy(let node),
      .actualBalancer(let node), .actualIngress(let node):
      ObjectKey(.node, name: node)
    case .grant, .desiredVolume, .actualVolume, .heartbeat, .candidate, .allocation, .drain,
      .balancer, .desiredIngress:
      nil
    }
  }

  /// Returns the last revision that changed the key or its source; 0 if neither exists.
  public func revision(of key: WorkKey) -> Int64 {
    guard case .key(let key) = key else { return 0 }
    return revision(of: key, cachedAs: self[key])
  }

  /// Like `revision(of:)`, for a caller that has already looked up the key.
  public func revision(of key: StoreKey, cachedAs cached: StoredObject?) -> Int64 {
    let own = cached?.modRevision ?? 0
    switch key {
    case .object: return own
    // This avoids a second lookup of the pod, by its key.
    case .desiredPod(_, let uid), .actualPod(_, let uid):
      return max(own, object(uid: uid)?.modRevision ?? 0)
    default: return max(own, sourceObjectKey(of: key).flatMap { self[$0] }?.modRevision ?? 0)
    }
  }

  /// Records the key that is being processed, so that a crash is attributed to it. A reconciler
  /// that handles many objects in one plan calls this for each, so that only the object that caused
  /// a crash is quarantined.
  public func recordKeyForCrashReport(_ key: WorkKey) {
    guard let reader else { return }
    guard case .key(let key) = key else {
      return reader.crashContext.setCurrentWork(
        reconciler: reader.name, key: Bytes(key.text), revision: 0)
    }
    let cached = self[key]
    reader.crashContext.setCurrentWork(
      reconciler: reader.name, key: cached?.keyBytes ?? key.bytes,
      revision: revision(of: key, cachedAs: cached))
  }
}
