import Base
public import JSON

/// One write of an undo. The client sends it as an ordinary API request with its own credentials.
public struct UndoStep: Equatable, Sendable {
  public enum Action: String, Sendable {
    case create, update, delete
  }

  public let action: Action
  /// The path of the object or its subresource in the API, and the body of the request.
  public let path: String
  public let body: JSONValue
  /// The field managers to restore afterwards. Otherwise the next server-side apply would conflict.
  public let managedFields: JSONValue?
  /// The object's name as kubectl prints it, such as `deployment.apps/web`. `resource` is its
  /// plural name with the group.
  let reference: String
  let resource: String
  let namespace: String
  let name: String
  /// The changed fields, as the history lists them.
  let fields: [JSONValue]

  /// The command-line arguments that identify the object, such as `deployment.apps/web -n shop`.
  public var title: String { reference + (namespace.isEmpty ? "" : " -n \(namespace)") }

  /// The object's path in the API, without a subresource.
  public var objectPath: String {
    let isResize = resource == "pods" && path.hasSuffix(bytes: "/pods/\(name)/resize")
    return isResize ? String(path.dropLast("/resize".count)) : path
  }

  /// Whether later objects would fail without this one, or start with the wrong data or template.
  var isPrerequisite: Bool {
    [
      "namespaces", "persistentvolumes", "persistentvolumeclaims", "replicasets.apps",
      "controllerrevisions.apps",
    ].contains(resource)
  }

  /// Whether the step changes only owner references. An object that is restored before its owners
  /// needs such a step, which no preview can show.
  var changesOnlyOwners: Bool {
    action == .update
      && fields.allSatisfy {
        $0["path"]?.string?.hasPrefix(bytes: "metadata.ownerReferences") == true
      }
  }

  /// The step without its request, whose body can contain the values of a Secret.
  var preview: JSONValue {
    [
      "object": .string(reference), "resource": .string(resource), "namespace": .string(namespace),
      "name": .string(name), "action": .string(action.rawValue), "fields": .array(fields),
    ]
  }

  var json: JSONValue {
    var (json, request) = (preview.object ?? JSONObject(), JSONObject())
    (request["path"], request["body"]) = (.string(path), body)
    request["managedFields"] = managedFields
    json["request"] = .object(request)
    return .object(json)
  }
}

extension UndoStep {
  /// Returns nil for an unknown action or an incomplete request.
  init?(_ json: JSONValue) {
    guard let action = json["action"]?.string.flatMap(Action.init), let request = json["request"],
      let path = request["path"]?.string, let body = request["body"]
    else { return nil }
    func stringField(_ name: String) -> String { json[name]?.string ?? "" }
    self.init(
      action: action, path: path, body: body, managedFields: request["managedFields"],
      reference: stringField("object"), resource: stringField("resource"),
      namespace: stringField("namespace"),
      name: stringField("name"), fields: json["fields"]?.array ?? [])
  }
}
