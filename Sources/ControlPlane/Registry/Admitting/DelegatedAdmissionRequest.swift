public import Base
import JSON
import Objects
public import ReconcilerKit
public import Schemas

/// A request to an API server to run admission for a `WriteStep` (a group of writes). A component
/// sends it if the writes need a webhook or policy that only an API server can evaluate.
///
///     writer --intents--> API server --> webhooks and policies
///     writer <--compares and writes--'
///        `--> one Txn: those, plus the writer's leadership check, preconditions and Event
///
/// The API server writes nothing. The write thus stays within the writer's own store permissions,
/// and a lost response has no side effects.
public struct DelegatedAdmissionRequest: Hashable, Sendable {
  public static let path = "/keelson/v1/admission"

  /// The JSON request body. A replaced object is identified by its key and revision.
  public let body: Bytes

  public init(_ step: WriteStep, of registry: ObjectRegistry, manager: FieldManager?) {
    var json = JSONObject()
    json["writer"] = .string(registry.writer)
    json["hasServiceAccounts"] = .bool(registry.hasServiceAccounts)
    json["manager"] = manager.map {
      [
        "name": .string($0.name), "operation": .string($0.operation.rawValue),
        "apiVersion": .string($0.apiVersion),
      ]
    }
    json["intents"] = .array(step.intents.compactMap(Self.json))
    body = json.bytes
  }

  private static func json(of intent: WriteIntent) -> JSONValue? {
    func changeJSON(_ verb: String, _ old: StoredObject, _ value: JSONValue) -> JSONValue {
      [
        "verb": .string(verb), "key": .string(old.key.bytes.text),
        "revision": .number(old.modRevision), "value": value,
        "version": .string(old.objectKey?.kind.version ?? ""),
      ]
    }
    switch intent {
    case .create(let kind, let object):
      // The kind is encoded as the key of a placeholder object.
      let key = ObjectKey(kind, namespace: kind.isNamespaced ? "any" : "", name: "any")
      return [
        "verb": "create", "key": .string(StoreKey.object(key).bytes.text), "value": .object(object),
      ]
    case .update(let old, let object): return changeJSON("update", old, .object(object))
    case .updateStatus(let old, let object): return changeJSON("status", old, .object(object))
    case .updateSubresource(let old, let object, let subresource):
      return changeJSON(subresource.rawValue, old, .object(object))
    case .bind(let pod, let node): return changeJSON("bind", pod, .string(node))
    case .delete(let old, let options):
      var json = options.json
      json["droppedFinalizer"] = options.finalizerToRemove.map(JSONValue.string)
      json["disruption"] = options.disruption.map {
        ["reason": .string($0.reason), "message": .string($0.message)]
      }
      return changeJSON("delete", old, .object(json))
    case .put, .putMarker, .putRecord, .remove: return nil
    }
  }
}

extension DelegatedAdmissionRequest {
  public struct ParsedRequest {
    public let registry: ObjectRegistry
    public let manager: FieldManager?
    /// The writes, or nil if an object that they replace has changed since they were planned.
    public let intents: [WriteIntent]?

    /// Throws `WriteRejection.badRequest` for a body that this release would not send.
    public init(_ body: Bytes, in view: ClusterView) throws(WriteRejection) {
      let json: JSONValue
      do { json = try JSONValue(parsing: body) } catch {
        throw Self.malformedRequestError("\(error)")
      }
      guard let writer = json["writer"]?.string, let list = json["intents"]?.array else {
        throw Self.malformedRequestError(
          json["writer"]?.string == nil
            ? "the \"writer\" field must be a string" : "the \"intents\" field must be a list")
      }
      var registry = ObjectRegistry(writer: writer)
      registry.hasServiceAccounts = json["hasServiceAccounts"] == true
      self.registry = registry
      manager = json["manager"]?.object.map {
        FieldManager(
          name: $0["name"]?.string ?? "", operation: $0["operation"] == "Apply" ? .apply : .update,
          apiVersion: $0["apiVersion"]?.string ?? "")
      }
      let read = try list.map { json throws(WriteRejection) in try Self.parseIntent(json, in: view)
      }
      let current = read.compactMap { $0 }
      guard Set(current.map(\.objectKind)).count == current.count else {
        throw Self.malformedRequestError(
          "the request must not change more than one object of the same kind")
      }
      intents = current.count == read.count ? current : nil
    }

    private static func parseIntent(_ json: JSONValue, in view: ClusterView) throws(WriteRejection)
      -> WriteIntent?
    {
      guard case .object(let key)? = StoreKey(Bytes(json["key"]?.string ?? "")) else {
        throw malformedRequestError("the \"key\" field must be the storage key of an API object")
      }
      let verb = json["verb"]?.string ?? ""
      let object = json["value"]?.object ?? JSONObject()
      if verb == "create" {
        guard let kind = key.kind.isCustom ? view.types[key.kind]?.kind(of: object) : key.kind
        else { throw .notFound(key.kind, name: object["metadata"]?["name"]?.string ?? "") }
        return .create(kind, object)
      }
      guard let stored = view[key], stored.modRevision == json["revision"]?.int64 else {
        return nil
      }
      // The writer may have read a custom object in a version other than its storage version.
      let seen = view.types[key.kind]?.kinds.first { $0.version == json["version"]?.string }
      let old =
        seen.map {
          stored.withKindAndContent(as: $0, $0.custom?.servedForm(stored.json) ?? stored.json)
        }
        ?? view.types.withVersionedKind(stored)
      switch (verb, old.objectKey?.kind ?? key.kind) {
      case ("update", _): return .update(from: old, to: object)
      case ("status", let kind) where kind.hasStatus: return .updateStatus(from: old, to: object)
      case ("delete", _): return .delete(old, parseDeleteOptions(object))
      case ("finalize", .namespace): return .updateSubresource(from: old, to: object, .finalize)
      case ("approval", .certificateSigningRequest):
        return .updateSubresource(from: old, to: object, .approval)
      case ("resize", .pod): return .updateSubresource(from: old, to: object, .resize)
      case ("ephemeralcontainers", .pod):
        return .updateSubresource(from: old, to: object, .ephemeralContainers)
      case ("bind", .pod) where json["value"]?.string?.isEmpty == false:
        return .bind(pod: old, node: json["value"]?.string ?? "")
      default:
        throw malformedRequestError(
          "the verb \(GoStringFormatting.quoted(verb)) is not supported for \(key.kind.plural)")
      }
    }

    private static func parseDeleteOptions(_ json: JSONObject) -> DeleteOptions {
      var options = DeleteOptions(
        gracePeriodSeconds: json["gracePeriodSeconds"]?.int64,
        propagation: json["propagationPolicy"]?.string.flatMap(DeleteOptions.Propagation.init))
      options.finalizerToRemove = json["droppedFinalizer"]?.string
      options.disruption = json["disruption"]?.object.map {
        PodDisruptionReason(
          reason: $0["reason"]?.string ?? "", message: $0["message"]?.string ?? "")
      }
      return options
    }

    private static func malformedRequestError(_ reason: String) -> WriteRejection {
      .badRequest("invalid admission request: \(reason)")
    }
  }
}
