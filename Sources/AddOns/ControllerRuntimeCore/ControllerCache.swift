public import JSON
public import KubeClientCore
public import Objects
public import ReconcilerKit

/// A `ClusterView` that is filled from API watches, with at most one watch for each kind.
///
/// It includes the controller's own creations and updates before the watch reports them, so that
/// they are not repeated. A deletion is included only when the watch reports it.
public struct ControllerCache: Sendable {
  public typealias Change = (old: StoredObject?, new: StoredObject?)

  public private(set) var view: ClusterView
  /// The revision up to which the watch of each listed collection has reported changes.
  private var watched: [WatchedCollection: Int64] = [:]

  public init(_ view: ClusterView = ClusterView()) { self.view = view }

  public func hasListed(_ collection: WatchedCollection) -> Bool { watched[collection] != nil }

  /// Returns the objects of one namespace or of all, in the order of their keys.
  public func objects(of collection: WatchedCollection, in namespace: String? = nil) -> [JSONValue]
  {
    view.objects(collection.storeKind, in: namespace).map { .object($0.json) }
  }

  /// The namespace defaults to the collection's namespace.
  public func object(
    of collection: WatchedCollection, named name: String, in namespace: String? = nil
  ) -> JSONValue? {
    view[collection.key(of: name, in: namespace)].map { .object($0.json) }
  }

  public func objects(of collection: WatchedCollection, controlledBy owner: JSONValue)
    -> [JSONValue]
  {
    let (kind, uid, namespace) = (collection.storeKind, owner.uid, owner.namespace)
    return view.dependents(of: uid).filter {
      $0.objectKey?.kind == kind && $0.meta.namespace == namespace && $0.meta.isControlled(by: uid)
    }.map { .object($0.json) }
  }

  @discardableResult
  public mutating func apply(_ event: CollectionChange, to collection: WatchedCollection)
    -> [Change]
  {
    switch event {
    case .listed(let objects):
      let before = Array(view.objects(collection.storeKind))
      for object in before { _ = view.remove(object.key) }
      watched[collection] = 0
      let added = objects.flatMap { apply(.changed($0), to: collection) }
      return before.map { ($0, nil) } + added
    case .changed(let object), .removed(let object):
      guard let revision = watched[collection] else { return [] }
      watched[collection] = max(revision, object.revision)
      let isRemoved = if case .removed = event { true } else { false }
      return store(object, isRemoved: isRemoved, in: collection).map { [$0] } ?? []
    case .interrupted: return []
    }
  }

  /// Stores the object that the server has returned for a write.
  public mutating func recordWrite(result object: JSONValue) {
    // Skip collections whose watch has already reached this revision, because the watch may have
    // reported the object's deletion.
    for (collection, revision) in watched
    where revision < object.revision && collection.selects(object) {
      _ = store(object, isRemoved: false, in: collection)
    }
  }

  /// Stores or removes an object, unless the cache has a later version of it.
  private mutating func store(
    _ value: JSONValue, isRemoved: Bool, in collection: WatchedCollection
  ) -> Change? {
    var object = AnyKind.Object(value: value)
    // List items have no `apiVersion` or `kind`.
    (object.apiVersion, object.kind) = (collection.apiVersion, collection.kind)
    let key = StoreKey.object(collection.key(of: value.name, in: value.namespace))
    guard !value.name.isEmpty, view[key]?.modRevision ?? 0 <= value.revision else { return nil }
    if isRemoved { return view.remove(key).map { ($0, nil) } }
    let new = StoredObject(
      key: key, json: object.json, createRevision: 0, modRevision: value.revision)
    return (view.put(new), new)
  }
}

extension WatchedCollection {
  /// The kind under which a `ClusterView` stores this collection's objects.
  public var storeKind: Kind {
    Kind.storedKind(apiVersion: apiVersion, name: kind)
      ?? Kind(
        customGroup: String(apiVersion.prefix { $0 != "/" }), name: kind,
        plural: objectReference(of: "").plural, isNamespaced: true)
  }

  /// The namespace defaults to the collection's namespace.
  public func key(of name: String, in namespace: String? = nil) -> ObjectKey {
    ObjectKey(
      storeKind, namespace: objectReference(of: name, in: namespace).namespace ?? "", name: name)
  }
}

extension JSONValue {
  /// The object's resource version as a number: the store revision at which the object was last
  /// written.
  fileprivate var revision: Int64 {
    Int64(AnyKind.Object(value: self).metadata.resourceVersion) ?? 0
  }
}
