import Base
public import JSON

/// A controller's copy of the collections that it follows.
///
/// It shows what the controller has created or changed at once, before the watch does, so that the
/// next decision does not do it again. A deletion shows only when the watch tells it.
public struct ObjectCache: Sendable {
  private var copies: [FollowedCollection: Copy] = [:]

  private struct Copy {
    /// The objects lie here by namespace and name.
    var objects: [String: [String: JSONValue]] = [:]
    /// The watch has told all changes up to this revision.
    var watched: Int64 = 0

    /// Stores or removes the object, unless a later state of it is held.
    mutating func take(_ object: JSONValue, isGone: Bool = false) {
      guard let address = ObjectAddress(of: object) else { return }
      let namespace = address.namespace ?? ""
      if let held = objects[namespace]?[address.name], held.revision > object.revision { return }
      objects[namespace, default: [:]][address.name] = isGone ? .none : .some(object)
      if objects[namespace]?.isEmpty == true { objects[namespace] = nil }
    }
  }

  public init() {}

  public func hasListed(_ collection: FollowedCollection) -> Bool { copies[collection] != nil }

  /// Returns the objects of one namespace or of all, ordered by namespace and name.
  public func objects(of collection: FollowedCollection, in namespace: String? = nil) -> [JSONValue]
  {
    let all = copies[collection]?.objects ?? [:]
    return (namespace.map { [$0] } ?? all.keys.sorted()).flatMap {
      all[$0, default: [:]].sorted { $0.key < $1.key }.map(\.value)
    }
  }

  /// The namespace is the collection's own unless one is given.
  public func object(
    of collection: FollowedCollection, named name: String, in namespace: String? = nil
  )
    -> JSONValue?
  {
    copies[collection]?.objects[collection.address(of: name, in: namespace).namespace ?? ""]?[name]
  }

  /// Takes news from the collection's watch.
  public mutating func apply(_ change: CollectionChange, to collection: FollowedCollection) {
    switch change {
    case .listed(let objects):
      copies[collection] = Copy()
      for object in objects { take(object, isGone: false, of: collection) }
    case .changed(let object): take(object, isGone: false, of: collection)
    case .removed(let object): take(object, isGone: true, of: collection)
    case .interrupted: break
    }
  }

  /// Takes the object with which the server has answered a write.
  public mutating func take(written object: JSONValue) {
    // A watch that is further on may have told of the object's deletion.
    let behind = copies.compactMap { $1.watched < object.revision && $0.selects(object) ? $0 : nil }
    for collection in behind { copies[collection]?.take(object) }
  }

  private mutating func take(_ told: JSONValue, isGone: Bool, of collection: FollowedCollection) {
    guard var object = told.object, let watched = copies[collection]?.watched else { return }
    // The items of a list come without these.
    object["apiVersion"] = .string(collection.apiVersion)
    object["kind"] = .string(collection.kind)
    copies[collection]?.take(.object(object), isGone: isGone)
    copies[collection]?.watched = max(watched, told.revision)
  }
}

extension JSONValue {
  /// A resource version is the store's revision at which the object was last written.
  fileprivate var revision: Int64 {
    self["metadata"]?["resourceVersion"]?.string.flatMap { Int64($0) } ?? 0
  }
}
