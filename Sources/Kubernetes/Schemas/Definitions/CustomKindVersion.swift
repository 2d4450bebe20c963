import Base
public import JSON
public import Objects

/// One version of a custom kind, referenced by its `Kind`. It converts objects between this version
/// and the stored form.
///
///     stored version --its defaults, its pruning--> conversion --pruning--> this version
///     this version --conversion--> pruning --members sorted--> storage version
///
/// A conversion sets `apiVersion`, unless the definition has a webhook. Only an API server can call
/// the webhook, and it does so before it calls these methods.
public final class CustomKindVersion: KindDefinition {
  public let version: CRDVersion
  public let definition: ParsedResourceDefinition
  public let apiVersion: String

  init(_ version: CRDVersion, of definition: ParsedResourceDefinition) {
    self.version = version
    self.definition = definition
    apiVersion = "\(definition.group)/\(version.name)"
  }

  /// The `apiVersion` with which new objects are stored.
  public var storageAPIVersion: String {
    "\(definition.group)/\((definition.storage ?? version).name)"
  }

  /// Returns whether converting an object of the given `apiVersion` to this version requires the
  /// webhook.
  public func needsWebhook(from other: String?) -> Bool {
    definition.webhook != nil && other != apiVersion
  }

  /// Returns a stored object with the defaults and the pruning of its own version.
  public func normalizedFromStorage(_ stored: JSONObject) -> JSONObject {
    let name = stored["apiVersion"]?.string?.split(byte: "/").last ?? ""
    let storedVersion =
      definition.versions.first { $0.name == name } ?? definition.storage ?? version
    return storedVersion.normalized(stored)
  }

  /// Returns a stored object as it is served in this version.
  public func servedForm(_ stored: JSONObject) -> JSONObject {
    let object = normalizedFromStorage(stored)
    return object["apiVersion"]?.string == apiVersion ? object : convertedToThisVersion(object)
  }

  /// Returns an object converted to this version, without the fields that this version lacks.
  public func convertedToThisVersion(_ object: JSONObject) -> JSONObject {
    var object = object
    object["apiVersion"] = .string(apiVersion)
    return version.pruned(object)
  }

  /// Returns an object of this version in its stored form. Members are sorted by name, as in
  /// Kubernetes' responses. If conversion requires the webhook, the object stays in this version.
  public func storedForm(_ object: JSONObject) -> JSONObject {
    var object = object
    if let storage = definition.storage, storage !== version, definition.webhook == nil {
      object["apiVersion"] = .string(storageAPIVersion)
      object = storage.normalized(object)
    } else if version.hasStatus, object["status"] == nil {
      // Default the status now. It was cleared on creation, and reads do not apply defaults again.
      object["status"] = version.schema.defaulted(JSONObject())["status"]
    }
    return JSONValue.object(object).sorted.object ?? object
  }

  /// The warning for every request to a deprecated version, or nil if it is not deprecated.
  public var deprecation: String? {
    guard version.isDeprecated else { return nil }
    if let warning = version.deprecationWarning { return warning }
    let kind = definition.accepted.kind
    let text = "\(apiVersion) \(kind) is deprecated"
    let replacement = definition.versions.prefix { $0 !== version }.first {
      $0.isServed && !$0.isDeprecated
    }
    return replacement.map { "\(text); use \(definition.group)/\($0.name) \(kind)" } ?? text
  }
}

extension Kind {
  /// The custom kind's version. Nil for a built-in kind, and for a kind parsed from a storage key.
  public var custom: CustomKindVersion? { isCustom ? definition as? CustomKindVersion : nil }

  /// Whether the kind's objects have a status that is written separately.
  public var hasStatus: Bool {
    custom?.version.hasStatus ?? (Schema.kubernetes.type(of: self)?.field("status") != nil)
  }

  /// The `kind` of a list of these objects.
  public var listName: String { custom?.definition.accepted.listKind ?? "\(name)List" }
}

extension StoredObject {
  /// Returns the same revision of a custom object, with new content and a kind that references its
  /// definition.
  public func withKindAndContent(as kind: Kind, _ json: JSONObject) -> StoredObject {
    guard let key = objectKey else { return self }
    return StoredObject(
      key: .object(ObjectKey(kind, namespace: key.namespace, name: key.name)), json: json,
      createRevision: createRevision, modRevision: modRevision)
  }
}
