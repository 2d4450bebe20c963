public import JSON
public import Objects

/// What webhooks and policies are asked about (admission/v1 AdmissionRequest).
public struct AdmissionRequest: Sendable {
  public let operation: Operation
  /// This is the resource in the version that the client speaks.
  public let resource: Kind
  /// It is empty for the object itself.
  public var subresource = ""
  /// The objects have this kind if it is not the resource's own, such as Scale or Eviction.
  public var documentKind: Kind?
  /// It is empty for a resource of the whole cluster. A namespace has its own name here.
  public var namespace = ""
  public var name = ""
  /// This is an authentication/v1 UserInfo.
  public var user = JSONValue.object(JSONObject())
  public var isDryRun = false
  /// These are the members of the operation's options, such as `fieldManager`.
  public var options = JSONObject()
  /// It is nil for a deletion.
  public var object: JSONObject?
  /// It is nil for a creation and for a connection.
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

  /// Returns a review's `request`, without its uid and its objects, for a webhook or a policy that
  /// speaks this version of the resource.
  func attributes(in version: Kind) -> JSONObject {
    var json = JSONObject()
    json["kind"] = Self.groupVersion(of: documentKind ?? version, "kind", \.name)
    json["resource"] = Self.groupVersion(of: version, "resource", \.plural)
    if !subresource.isEmpty { json["subResource"] = .string(subresource) }
    json["requestKind"] = Self.groupVersion(of: documentKind ?? resource, "kind", \.name)
    json["requestResource"] = Self.groupVersion(of: resource, "resource", \.plural)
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

  private static func groupVersion(of kind: Kind, _ field: String, _ name: (Kind) -> String)
    -> JSONValue
  {
    ["group": .string(kind.group), "version": .string(kind.version), field: .string(name(kind))]
  }
}

/// A request whose objects are in the version that a webhook's or a policy's rules name.
public struct VersionedRequest: Sendable {
  public let request: AdmissionRequest
  public let version: Kind

  public init(_ request: AdmissionRequest, in version: Kind) {
    self.request = request
    self.version = version
  }

  var attributes: JSONObject { request.attributes(in: version) }
}
