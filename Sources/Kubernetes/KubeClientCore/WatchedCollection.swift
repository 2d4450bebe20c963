public import JSON

/// The objects of one kind that a controller watches.
public struct WatchedCollection: Hashable, Sendable {
  public let apiVersion: String
  public let kind: String
  private let namespace: String?
  private let label: String?
  /// Whether the collection is treated as empty while its kind is undefined or access is forbidden.
  public private(set) var isOptional = false

  /// The collection can be restricted to a namespace, and to objects that have a label key.
  public init(_ apiVersion: String, _ kind: String, namespace: String? = nil, label: String? = nil)
  {
    self.apiVersion = apiVersion
    self.kind = kind
    self.namespace = namespace
    self.label = label
  }

  /// A copy with `isOptional` set, for a kind whose CRD may not be installed.
  public var optional: WatchedCollection {
    var collection = self
    collection.isOptional = true
    return collection
  }

  public var path: String {
    objectReference(of: "").collectionPath + (label.map { "?labelSelector=\($0)" } ?? "")
  }

  /// Returns a reference to an object. The namespace defaults to that of the collection.
  public func objectReference(of name: String, in namespace: String? = nil) -> APIObjectReference {
    APIObjectReference(apiVersion, kind, namespace: namespace ?? self.namespace, name: name)
  }

  public func selects(_ object: JSONValue) -> Bool {
    guard let found = APIObjectReference(of: object),
      found == objectReference(of: found.name, in: namespace ?? found.namespace)
    else { return false }
    return label.map { object["metadata"]?["labels"]?[$0]?.string != nil } ?? true
  }
}
