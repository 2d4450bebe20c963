import Base
public import JSON

/// Identifies an object and its path in the API.
public struct APIObjectReference: Hashable, Sendable, CustomStringConvertible {
  public let apiVersion: String
  public let kind: String
  public let namespace: String?
  public let name: String

  public init(_ apiVersion: String, _ kind: String, namespace: String? = nil, name: String) {
    self.apiVersion = apiVersion
    self.kind = kind
    self.namespace = namespace
    self.name = name
  }

  public init?(of object: JSONValue) {
    guard let apiVersion = object["apiVersion"]?.string, let kind = object["kind"]?.string,
      let name = object["metadata"]?["name"]?.string
    else { return nil }
    self.init(apiVersion, kind, namespace: object["metadata"]?["namespace"]?.string, name: name)
  }

  public func makeObject(_ fields: JSONValue = [:]) -> JSONValue {
    var metadata = JSONObject()
    metadata["name"] = .string(name)
    metadata["namespace"] = namespace.map(JSONValue.string)
    let head: JSONValue = [
      "apiVersion": .string(apiVersion), "kind": .string(kind), "metadata": .object(metadata),
    ]
    return JSONMergePatch.apply(fields, to: head)
  }

  public var description: String { "\(kind) \(namespace.map { $0 + "/" } ?? "")\(name)" }

  public var path: String { "\(collectionPath)/\(name)" }

  /// The path that lists or watches only this object.
  public var watchPath: String { "\(collectionPath)?fieldSelector=metadata.name%3D\(name)" }

  public var collectionPath: String {
    let scope = namespace.map { "/namespaces/\($0)" } ?? ""
    return "\(Self.pathPrefix(of: apiVersion))\(scope)/\(plural)"
  }

  public static func pathPrefix(of apiVersion: String) -> String {
    (apiVersion.contains(byte: "/") ? "/apis/" : "/api/") + apiVersion
  }

  /// Returns whether both refer to the same object, possibly in different API versions.
  public func isSameObject(as other: APIObjectReference) -> Bool {
    (group, kind, namespace, name) == (other.group, other.kind, other.namespace, other.name)
  }

  /// Whether deleting this object also deletes other objects, as for a Namespace or a
  /// CustomResourceDefinition.
  public var holdsObjects: Bool { kind == "Namespace" || kind == "CustomResourceDefinition" }

  private var group: String { apiVersion.split(byte: "/").dropLast().joined() }

  /// The resource name. Custom kinds are assumed to form their plurals like built-in ones.
  public var plural: String {
    let singular = kind.lowercased()
    if singular == "endpoints" { return singular }
    if singular.hasSuffix("y"), !["ay", "ey", "oy", "uy"].contains(where: singular.hasSuffix) {
      return singular.dropLast() + "ies"
    }
    return singular + (singular.hasSuffix("s") ? "es" : "s")
  }
}
