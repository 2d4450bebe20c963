public import Base
import HTTP
import JSON
import Objects
import Registry

/// The audit record of one request at one stage (audit.k8s.io/v1 Event).
///
/// It holds the bodies in wire format. Only `jsonLine` decodes them, and any thread may call it.
public struct AuditEvent: Sendable {
  let auditID: String
  var request: APIRequest
  let received: WallTime
  var settings = AuditPolicy.Settings()
  var stage = AuditPolicy.Stage.requestReceived
  var time: WallTime
  /// The user is empty for a request that was not authenticated.
  var user = UserInfo(name: "")
  var impersonated: UserInfo?
  var annotations: [String: String] = [:]
  /// Nil until the response has started. The body is retained only if the event includes part of
  /// it.
  var response: APIResponse?

  /// Limits on client-supplied headers, so that a client cannot fill the disk with them.
  private static let agentBytesMax = 1024
  private static let sourceCountMax = 16

  init(auditID: String, _ request: APIRequest, at time: WallTime) {
    self.auditID = auditID
    self.request = request
    received = time
    self.time = time
  }

  public var byteCount: Int {
    1024 + request.target.utf8.count + request.fields.listBytes + request.body.count
      + (response?.body.count ?? 0)
  }

  /// Returns the event as one line of JSON, with its line feed.
  public func jsonLine() -> Bytes {
    var event = JSONObject()
    event["kind"] = "Event"
    event["apiVersion"] = "audit.k8s.io/v1"
    event["level"] = .string(settings.level.rawValue)
    event["auditID"] = .string(auditID)
    event["stage"] = .string(stage.rawValue)
    event["requestURI"] = .string(request.target)
    event["verb"] = .string(request.auditedAttributes.verb)
    event["user"] = user.json
    event["impersonatedUser"] = impersonated?.json
    event["sourceIPs"] = .strings(sources)
    event["userAgent"] = request.fields["user-agent"].map {
      .string($0.prefix(Self.agentBytesMax).text)
    }
    let requestObject =
      stage == .requestReceived ? nil : Self.decodeBody(request.body, request.fields)
    let responseObject = response.flatMap { Self.decodeBody($0.body, $0.fields) }
    event["objectRef"] = objectReference(requestObject)
    if stage != .requestReceived { event["responseStatus"] = responseStatus(responseObject) }
    if request.info?.resource != nil, settings.level != .metadata {
      event["requestObject"] = requestObject.map(loggedObject)
      if settings.level == .requestResponse {
        event["responseObject"] = responseObject.map(loggedObject)
      }
    }
    event["requestReceivedTimestamp"] = .string(received.rfc3339Micro)
    event["stageTimestamp"] = .string(time.rfc3339Micro)
    if !annotations.isEmpty {
      event["annotations"] = .object(
        JSONObject(annotations.sorted(by: <).map { .init(name: $0, value: .string($1)) }))
    }
    return Bytes(JSONValue.object(event).text() + "\n")
  }

  /// The source IPs of the request. The client can forge all but the last.
  private var sources: [String] {
    let forwarded =
      request.fields.listElements("x-forwarded-for") + request.fields.listElements("x-real-ip")
    let addresses = forwarded.prefix(Self.sourceCountMax).filter { text in
      IPv4Address(text) != nil
        || (text.contains(":") && text.allSatisfy { $0.isHexDigit || $0 == ":" })
    }
    return addresses.last == request.address ? addresses : addresses + [request.address]
  }

  /// For a create request, the name is only in the body.
  private func objectReference(_ body: JSONValue?) -> JSONValue? {
    guard case .resource(let resource) = request.auditedAttributes.target else { return nil }
    let name = resource.name.isEmpty ? AnyKind.Object(value: body).metadata.name : resource.name
    let members = [
      ("resource", resource.plural), ("namespace", resource.namespace), ("name", name),
      ("apiGroup", resource.group), ("apiVersion", request.info?.resource?.version ?? ""),
      ("subresource", resource.subresource),
    ]
    return .object(
      JSONObject(members.filter { !$1.isEmpty }.map { .init(name: $0, value: .string($1)) }))
  }

  private func responseStatus(_ body: JSONValue?) -> JSONValue {
    guard let response else { return ["metadata": [:], "message": "Connection closed early"] }
    var status = JSONObject([.init(name: "metadata", value: [:])])
    if let body, body["kind"] == "Status" {
      for name in ["status", "message", "reason", "details"] { status[name] = body[name] }
    }
    status["code"] = .number(Int64(response.status.rawValue))
    return .object(status)
  }

  private func loggedObject(_ value: JSONValue) -> JSONValue {
    guard settings.omitsManagedFields, var object = Self.withoutManagedFields(value).object else {
      return value
    }
    if let items = object["items"]?.array {
      object["items"] = .array(items.map(Self.withoutManagedFields))
    }
    if let rows = object["rows"]?.array {
      object["rows"] = .array(
        rows.map { row in
          guard var members = row.object else { return row }
          members["object"] = members["object"].map(Self.withoutManagedFields)
          return .object(members)
        })
    }
    return .object(object)
  }

  private static func withoutManagedFields(_ value: JSONValue) -> JSONValue {
    guard var object = value.object, value["metadata"]?["managedFields"] != nil else {
      return value
    }
    object.editMember("metadata") { $0["managedFields"] = nil }
    return .object(object)
  }

  /// Returns nil if the body is not an object or patch in a supported format.
  private static func decodeBody(_ body: Bytes, _ fields: HeaderFields) -> JSONValue? {
    guard !body.isEmpty else { return nil }
    do {
      if body.hasPrefix(ProtobufObject.magic) { return .object(try ProtobufObject.decode(body)) }
      guard BodyFormat.mediaType(in: fields)?.hasSuffix("yaml") == true else {
        return try JSONValue(parsing: body)
      }
      return try YAMLDocument.documents(in: body).first?.value
    } catch {
      return nil
    }
  }
}

extension APIRequest {
  /// A request that cannot be parsed is logged as a non-resource request.
  var auditedAttributes: AccessAttributes {
    info.map(Authorization.attributes)
      ?? AccessAttributes(verb: method.lowercased(), .path(target))
  }
}
