import JSON

/// A verb on a resource of one namespace, as RBAC grants it.
public struct AccessRight: Hashable, Sendable, CustomStringConvertible {
  private let verb: String
  private let resource: String
  private let group: String
  private let namespace: String

  public init(_ verb: String, _ resource: String, group: String = "", in namespace: String) {
    self.verb = verb
    self.resource = resource
    self.group = group
    self.namespace = namespace
  }

  public var description: String {
    "\(verb) \(resource)\(group.isEmpty ? "" : ".")\(group) in the namespace \(namespace)"
  }

  /// Returns the spec of a SubjectAccessReview for a user as a TokenReview describes it.
  func question(about user: JSONValue) -> JSONValue {
    [
      "user": user["username"] ?? "", "uid": user["uid"] ?? "", "groups": user["groups"] ?? [],
      "extra": user["extra"] ?? [:],
      "resourceAttributes": [
        "verb": .string(verb), "resource": .string(resource), "group": .string(group),
        "namespace": .string(namespace),
      ],
    ]
  }
}
