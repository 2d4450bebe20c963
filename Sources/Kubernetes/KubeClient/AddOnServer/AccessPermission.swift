import Base
import JSON

/// A verb on a resource of one namespace, as RBAC grants it.
public struct AccessPermission: Hashable, Sendable, CustomStringConvertible {
  private let verb: String
  private let resource: String
  private let group: String
  private let name: String
  private let namespace: String

  /// `resource` may include a subresource, as in `services/proxy`.
  public init(
    _ verb: String, _ resource: String, group: String = "", named name: String = "",
    in namespace: String
  ) {
    self.verb = verb
    self.name = name
    self.resource = resource
    self.group = group
    self.namespace = namespace
  }

  public var description: String {
    "\(verb) \(resource)\(group.isEmpty ? "" : ".")\(group) in the namespace \(namespace)"
  }

  /// Returns the spec of a SubjectAccessReview for the user from a TokenReview.
  func reviewSpec(forUser user: JSONValue) -> JSONValue {
    let parts = resource.split(byte: "/").map { JSONValue.string(String($0)) }
    return [
      "user": user["username"] ?? "", "uid": user["uid"] ?? "", "groups": user["groups"] ?? [],
      "extra": user["extra"] ?? [:],
      "resourceAttributes": [
        "verb": .string(verb), "resource": parts[0], "subresource": parts.dropFirst().first ?? "",
        "name": .string(name), "group": .string(group),
        "namespace": .string(namespace),
      ],
    ]
  }
}
