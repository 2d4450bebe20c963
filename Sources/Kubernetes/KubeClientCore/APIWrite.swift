public import Base
public import JSON

/// One change of an object, as the request that makes it.
public struct APIWrite: Equatable, Sendable, CustomStringConvertible {
  public let method: String
  public let path: String
  public let body: JSONValue
  public private(set) var contentType = "application/json"

  public var description: String { "\(method) \(path)" }

  /// The server checks this write as it would the real one, but stores nothing.
  public var dryRun: APIWrite {
    let path = path + (path.contains("?") ? "&" : "?") + "dryRun=All"
    return APIWrite(method: method, path: path, body: body, contentType: contentType)
  }

  /// Fails with 409 if the object exists.
  public static func create(_ address: ObjectAddress, _ fields: JSONValue) -> APIWrite {
    APIWrite(method: "POST", path: address.collectionPath, body: address.object(fields))
  }

  /// Applies the fields on the server's side. `manager` takes over those that others own.
  public static func apply(_ address: ObjectAddress, _ fields: JSONValue, manager: String)
    -> APIWrite
  {
    APIWrite(
      method: "PATCH", path: "\(address.path)?force=true&fieldManager=\(manager)",
      body: address.object(fields), contentType: "application/apply-patch+yaml")
  }

  /// Merges the patch (RFC 7386). If it names a `resourceVersion`, any other fails with 409.
  public static func patch(_ address: ObjectAddress, _ patch: JSONValue) -> APIWrite {
    APIWrite(
      method: "PATCH", path: address.path, body: patch, contentType: "application/merge-patch+json")
  }

  /// Replaces the whole status. Fails with 409 if the object is no longer as it was `observed`.
  public static func status(_ address: ObjectAddress, _ status: JSONValue, observed: JSONValue)
    -> APIWrite
  {
    var object = observed.object ?? JSONObject()
    object["status"] = status
    return APIWrite(method: "PUT", path: address.path + "/status", body: .object(object))
  }

  /// Deletes the object and what it owns. It is no failure if the object is gone already.
  public static func delete(_ address: ObjectAddress) -> APIWrite {
    APIWrite(method: "DELETE", path: address.path, body: ["propagationPolicy": "Background"])
  }

  /// Records an Event, which `kubectl describe` shows with the object.
  public static func event(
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
