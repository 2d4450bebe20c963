import Base
public import JSON

/// Names one object, and says where the API serves it.
public struct ObjectAddress: Hashable, Sendable, CustomStringConvertible {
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

  /// Fails if the object lacks its API version, kind or name.
  public init?(of object: JSONValue) {
    guard let apiVersion = object["apiVersion"]?.string, let kind = object["kind"]?.string,
      let name = object["metadata"]?["name"]?.string
    else { return nil }
    self.init(apiVersion, kind, namespace: object["metadata"]?["namespace"]?.string, name: name)
  }

  /// Returns an object of this kind and name that has these further fields.
  public func object(_ fields: JSONValue = [:]) -> JSONValue {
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

  /// A list or a watch of this path has this object alone.
  public var watchPath: String { "\(collectionPath)?fieldSelector=metadata.name%3D\(name)" }

  public var collectionPath: String {
    let scope = namespace.map { "/namespaces/\($0)" } ?? ""
    return "\(Self.root(of: apiVersion))\(scope)/\(plural)"
  }

  /// Returns the path below which the API serves a version of a group.
  public static func root(of apiVersion: String) -> String {
    (apiVersion.contains(byte: "/") ? "/apis/" : "/api/") + apiVersion
  }

  /// Returns whether both name one object, though perhaps in different versions of its group.
  public func isSameObject(as other: ObjectAddress) -> Bool {
    (group, kind, namespace, name) == (other.group, other.kind, other.namespace, other.name)
  }

  /// Deleting a namespace or the definition of a kind also deletes the objects within it.
  public var holdsObjects: Bool { kind == "Namespace" || kind == "CustomResourceDefinition" }

  private var group: String { apiVersion.split(byte: "/").dropLast().joined() }

  /// Custom kinds are expected to form their plurals as the built-in ones do.
  public var plural: String {
    let singular = kind.lowercased()
    if singular == "endpoints" { return singular }
    if singular.hasSuffix("y"), !["ay", "ey", "oy", "uy"].contains(where: singular.hasSuffix) {
      return singular.dropLast() + "ies"
    }
    return singular + (singular.hasSuffix("s") ? "es" : "s")
  }
}
