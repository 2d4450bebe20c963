public import JSON
public import Objects

/// The request that is passed to admission webhooks and policies (admission/v1 AdmissionRequest).
public struct AdmissionRequest: Sendable {
  public let operation: Operation
  /// The resource, in the API version that the client uses.
  public let resource: Kind
  /// The subresource, or empty for the object itself.
  public var subresource = ""
  /// The kind of the objects if it differs from the resource's kind, such as Scale or Eviction.
  public var documentKind: Kind?
  /// Empty for a cluster-scoped resource. For a Namespace object, its own name.
  public var namespace = ""
  public var name = ""
  /// The requesting user, as an authentication/v1 UserInfo.
  public var user = JSONValue.object(JSONObject())
  public var isDryRun = false
  /// The fields of the operation's options, such as `fieldManager`.
  public var options = JSONObject()
  /// The new object. Nil for a delete.
  public var object: JSONObject?
  /// The existing object. Nil for a create or a connect.
  public var oldObject: JSONObject?

  public enum Operation: String, Sendable {
    case create = "CREATE"
    case update = "UPDATE"
    case delete = "DELETE"
    case connect = "CONNECT"
  }

  public init(_ operation: Operation, _ resource: Kind) {
    self.operation = operation
    self.resource = resource
  }

  /// Returns the `request` of an AdmissionReview, without the uid and the objects, for a webhook or
  /// policy that uses the given version of the resource.
  func attributes(in version: Kind) -> JSONObject {
    var json = JSONObject()
    json["kind"] = Self.groupVersionJSON(of: documentKind ?? version, "kind", \.name)
    json["resource"] = Self.groupVersionJSON(of: version, "resource", \.plural)
    if !subresource.isEmpty { json["subResource"] = .string(subresource) }
    json["requestKind"] = Self.groupVersionJSON(of: documentKind ?? resource, "kind", \.name)
    json["requestResource"] = Self.groupVersionJSON(of: resource, "resource", \.plural)
    if !subresource.isEmpty { json["requestSubResource"] = .string(subresource) }
    if !name.isEmpty { json["name"] = .string(name) }
    if !namespace.isEmpty { json["namespace"] = .string(namespace) }
    json["operation"] = .string(operation.rawValue)
    json["userInfo"] = user
    json["dryRun"] = .bool(isDryRun)
    json["options"] = .some(optionsDocument)
    return json
  }

  private var optionsDocument: JSONValue {
    let kind: String
    switch operation {
    case .create: kind = "CreateOptions"
    case .update: kind = "UpdateOptions"
    case .delete: kind = "DeleteOptions"
    case .connect: return .null
    }
    let type: [JSONObject.Member] = [
      .init(name: "kind", value: .string(kind)), .init(name: "apiVersion", value: "meta.k8s.io/v1"),
    ]
    return .object(JSONObject(type + options.members))
  }

  private static func groupVersionJSON(of kind: Kind, _ field: String, _ name: (Kind) -> String)
    -> JSONValue
  {
    ["group": .string(kind.group), "version": .string(kind.version), field: .string(name(kind))]
  }
}

/// A request whose objects are converted to the version that the rules of a webhook or policy
/// match.
public struct VersionedRequest: Sendable {
  public let request: AdmissionRequest
  public let version: Kind

  public init(_ request: AdmissionRequest, in version: Kind) {
    self.request = request
    self.version = version
  }

  var attributes: JSONObject { request.attributes(in: version) }
}
