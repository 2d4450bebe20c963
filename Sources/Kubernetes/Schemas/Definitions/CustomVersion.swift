import Base
public import JSON
public import Objects

/// One version of a custom kind, as its `Kind` carries it: it says how objects look in this
/// version, and how they are stored.
///
///     stored version --its defaults, its pruning--> conversion --pruning--> this version
///     this version --conversion--> pruning --members sorted--> storage version
///
/// A conversion sets `apiVersion`, unless the definition has a webhook. Only an API server can call
/// that, and it does so before it comes here.
public final class CustomVersion: KindDefinition {
  public let version: DefinedVersion
  public let definition: CustomDefinition
  public let apiVersion: String

  init(_ version: DefinedVersion, of definition: CustomDefinition) {
    self.version = version
    self.definition = definition
    apiVersion = "\(definition.group)/\(version.name)"
  }

  /// New objects are stored with this `apiVersion`.
  public var storageAPIVersion: String {
    "\(definition.group)/\((definition.storage ?? version).name)"
  }

  /// Tells whether it takes the webhook to turn an object of that `apiVersion` into this version.
  public func needsWebhook(from other: String?) -> Bool {
    definition.webhook != nil && other != apiVersion
  }

  /// Returns a stored object with the defaults and the pruning of its own version.
  public func read(_ stored: JSONObject) -> JSONObject {
    let name = stored["apiVersion"]?.string?.split(byte: "/").last ?? ""
    let storedVersion =
      definition.versions.first { $0.name == name } ?? definition.storage ?? version
    return storedVersion.normalized(stored)
  }

  /// Returns a stored object as this version shows it.
  public func served(_ stored: JSONObject) -> JSONObject {
    let object = read(stored)
    return object["apiVersion"]?.string == apiVersion ? object : converted(object)
  }

  /// Returns an object as one of this version, without the fields that this version lacks.
  public func converted(_ object: JSONObject) -> JSONObject {
    var object = object
    object["apiVersion"] = .string(apiVersion)
    return version.pruned(object)
  }

  /// Returns an object of this version as it is stored. Members are in the order of their names, as
  /// Kubernetes answers them. Where it takes the webhook, the object stays in this version.
  public func stored(_ object: JSONObject) -> JSONObject {
    var object = object
    if let storage = definition.storage, storage !== version, definition.webhook == nil {
      object["apiVersion"] = .string(storageAPIVersion)
      object = storage.normalized(object)
    } else if version.hasStatus, object["status"] == nil {
      // A new object has lost its status, and is read without being given defaults again.
      object["status"] = version.schema.defaulted(JSONObject())["status"]
    }
    return JSONValue.object(object).sorted.object ?? object
  }

  /// Returns what every request for a deprecated version is warned of.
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
  /// It is nil for a kind that is built in, and for the kind of a key.
  public var custom: CustomVersion? { isCustom ? definition as? CustomVersion : nil }

  /// Its objects have a status, which is written apart from the rest.
  public var hasStatus: Bool {
    custom?.version.hasStatus ?? (Schema.kubernetes.type(of: self)?.field("status") != nil)
  }

  /// Lists of its objects have this `kind`.
  public var listName: String { custom?.definition.accepted.listKind ?? "\(name)List" }
}

extension StoredObject {
  /// Returns the same state of a custom object, with other content and with a kind that carries its
  /// definition.
  public func retyped(as kind: Kind, _ json: JSONObject) -> StoredObject {
    guard let key = objectKey else { return self }
    return StoredObject(
      key: .object(ObjectKey(kind, namespace: key.namespace, name: key.name)), json: json,
      createRevision: createRevision, modRevision: modRevision)
  }
}
