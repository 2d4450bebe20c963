public import Base
public import JSON

/// A request that changes one object.
public struct APIWrite: Equatable, Sendable, CustomStringConvertible {
  public let method: String
  public let path: String
  public let body: JSONValue
  public private(set) var contentType = "application/json"

  public var description: String { "\(method) \(path)" }

  /// The same write as a dry run, which the server validates but does not persist.
  public var dryRun: APIWrite {
    let path = path + (path.contains("?") ? "&" : "?") + "dryRun=All"
    return APIWrite(method: method, path: path, body: body, contentType: contentType)
  }

  /// Fails with 409 if the object exists.
  public static func create(_ address: APIObjectReference, _ fields: JSONValue) -> APIWrite {
    APIWrite(method: "POST", path: address.collectionPath, body: address.makeObject(fields))
  }

  /// Applies the fields with server-side apply. `manager` takes ownership of conflicting fields.
  public static func apply(_ address: APIObjectReference, _ fields: JSONValue, manager: String)
    -> APIWrite
  {
    APIWrite(
      method: "PATCH", path: "\(address.path)?force=true&fieldManager=\(manager)",
      body: address.makeObject(fields), contentType: "application/apply-patch+yaml")
  }

  /// Applies a merge patch (RFC 7386). If it has a `resourceVersion` that is not current, it fails
  /// with 409.
  public static func patch(_ address: APIObjectReference, _ patch: JSONValue) -> APIWrite {
    APIWrite(
      method: "PATCH", path: address.path, body: patch, contentType: "application/merge-patch+json")
  }

  /// Replaces the entire status. Fails with 409 if the object has changed since `observed`.
  public static func replaceStatus(
    _ address: APIObjectReference, _ status: JSONValue, observed: JSONValue
  )
    -> APIWrite
  {
    var object = observed.object ?? JSONObject()
    object["status"] = status
    return APIWrite(method: "PUT", path: address.path + "/status", body: .object(object))
  }

  /// Deletes the object and its dependents. Succeeds if the object does not exist.
  public static func delete(_ address: APIObjectReference) -> APIWrite {
    APIWrite(method: "DELETE", path: address.path, body: ["propagationPolicy": "Background"])
  }

  /// Records an Event, which `kubectl describe` shows with the object.
  public static func createEvent(
    about object: JSONValue, reason: String, message: String, isWarning: Bool = false,
    at now: WallTime
  ) -> APIWrite {
    let metadata = object["metadata"]
    let involved: JSONValue = [
      "apiVersion": object["apiVersion"] ?? .null, "kind": object["kind"] ?? .null,
      "namespace": metadata?["namespace"] ?? .null, "name": metadata?["name"] ?? .null,
      "uid": metadata?["uid"] ?? .null,
    ]
    let event: JSONValue = [
      "apiVersion": "v1", "kind": "Event",
      "metadata": ["generateName": .string("\(metadata?["name"]?.string ?? "event")-")],
      "involvedObject": involved, "reason": .string(reason), "message": .string(message),
      "type": isWarning ? "Warning" : "Normal", "source": ["component": "keelson"], "count": 1,
      "firstTimestamp": .string(now.rfc3339), "lastTimestamp": .string(now.rfc3339),
    ]
    let namespace = metadata?["namespace"]?.string ?? "default"
    return APIWrite(method: "POST", path: "/api/v1/namespaces/\(namespace)/events", body: event)
  }
}
