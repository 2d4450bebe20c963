import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerRuntimeCore
import Schemas

/// One object at one revision, with its stored value.
struct ObjectAtRevision: Sendable {
  let key: ObjectKey
  let value: Bytes
  /// The resourceVersion, or 0 for an object that is not stored.
  let revision: Int64
  private let decoded: StoredObject?

  /// Fails for a key that is not an API object's.
  init?(_ object: StoredObject) {
    guard let key = object.objectKey else { return nil }
    self.key = key
    value = object.value ?? object.json.bytes
    revision = object.modRevision
    decoded = object
  }

  init(_ key: ObjectKey, _ value: Bytes, revision: Int64) {
    self.key = key
    self.value = value
    self.revision = revision
    decoded = nil
  }

  /// The object, decoded if necessary. Nil if the value is not an object.
  var object: StoredObject? {
    if let decoded { return decoded }
    return try? StoredObject(
      decoding: KeyValue(
        key: StoreKey.object(key).bytes, modRevision: revision, value: value))
  }

  /// The stored text, or nil if it cannot be copied into a response.
  var storedJSON: StoredObjectJSON? {
    guard let decoded else { return StoredObjectJSON(value) }
    let metadata = decoded.cachedMetadataRange.value { StoredObjectJSON(value)?.metadata }
    return metadata.flatMap { StoredObjectJSON(value, knownMetadata: $0) }
  }

  /// Whether the stored value has the API version of `kind`, and so needs no conversion.
  func isStored(as kind: Kind) -> Bool {
    kind.isIdentical(to: key.kind) || kind.apiVersion == key.kind.apiVersion
  }

  /// Returns the object for a response: with its resourceVersion, in the requested version.
  func json(as kind: Kind) -> JSONObject {
    if let custom = kind.custom { return json(as: custom) }
    var json = KindVersionConverter.convertForServing(object?.json ?? JSONObject(), as: kind)
    json["kind"] = .string(kind.name)
    json["apiVersion"] = .string(kind.apiVersion)
    // The requested version may have fields that are always serialized, but that the stored version
    // omits.
    if kind.apiVersion != key.kind.apiVersion {
      AlwaysSerializedFields.kubernetes.addMissingFields(&json, of: kind)
    }
    json.metadata.resourceVersion = String(revision)
    return json
  }
}
