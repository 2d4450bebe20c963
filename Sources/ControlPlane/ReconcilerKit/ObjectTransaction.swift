public import Base
public import JSON
public import Objects
import Schemas

/// The compares and writes of one store Txn, without the compares that check for leadership.
public struct ObjectTransaction: Hashable, Sendable {
  /// The conditions that must all hold. Contains no duplicates.
  public var compares: [Precondition]
  /// Empty if the `WriteStep` changes nothing, in which case no Txn is sent.
  public var writes: [Write]
  /// The API objects as they are after the writes, for use in responses. A deleted object has its
  /// final state.
  public private(set) var writtenObjects: [WrittenObject] = []
  /// The writes that can be reapplied to a newer value. They are also in `compares` and `writes`.
  public var sharedUpdates: [SharedKeyUpdate] = []

  public var warningsAndAnnotations = AdmissionWarningsAndAnnotations()

  /// Each is returned to the client in a `Warning` header, even if the write is rejected later.
  public var warnings: [String] {
    get { warningsAndAnnotations.warnings }
    set { warningsAndAnnotations.warnings = newValue }
  }

  /// Annotations that are added to the audit log, even if the write is rejected later.
  public var auditAnnotations: [String: String] {
    get { warningsAndAnnotations.auditAnnotations }
    set { warningsAndAnnotations.auditAnnotations = newValue }
  }

  public struct WrittenObject: Hashable, Sendable {
    public let key: ObjectKey
    public let json: JSONObject
    public let value: Bytes
  }

  public struct Precondition: Hashable, Sendable {
    public var key: Bytes
    public var revision: Revision

    /// The revision of the key that is compared.
    public enum Revision: Hashable, Sendable {
      /// The key's mod revision. 0 means that the key must not exist.
      case modified(Int64)
      /// The key's create revision, so the key has existed continuously since then. 0 means that it
      /// must not exist.
      case created(Int64)
    }

    public init(key: Bytes, revision: Revision) {
      self.key = key
      self.revision = revision
    }

    public init(key: Bytes, modRevision: Int64) {
      self.init(key: key, revision: .modified(modRevision))
    }
  }

  public enum Write: Hashable, Sendable {
    case put(key: StoreKey, value: Bytes)
    /// A put that is attached to the component's event lease, whose TTL is one hour as in
    /// Kubernetes.
    case putEvent(key: StoreKey, value: Bytes)
    case delete(key: StoreKey)

    public var key: StoreKey {
      switch self {
      case .put(let key, _), .putEvent(let key, _), .delete(let key): key
      }
    }
  }

  public init(compares: [Precondition] = [], writes: [Write] = []) {
    self.compares = compares
    self.writes = writes
  }

  public mutating func addCompare(_ compare: Precondition) {
    if !compares.contains(compare) { compares.append(compare) }
  }

  public mutating func put(_ key: ObjectKey, _ json: JSONObject) {
    let json = key.kind.custom?.storedForm(json) ?? json
    let (storeKey, value) = (StoreKey.object(key), json.bytes)
    // An Event expires one hour after its last update.
    writes.append(
      key.kind == .event
        ? .putEvent(key: storeKey, value: value) : .put(key: storeKey, value: value))
    writtenObjects.append(WrittenObject(key: key, json: json, value: value))
  }

  /// Replaces the stored value of a put, with the result of a conversion webhook.
  public mutating func replaceStoredValue(_ json: JSONObject, at key: ObjectKey) {
    for index in writes.indices where writes[index].key == .object(key) {
      writes[index] = .put(key: .object(key), value: json.bytes)
    }
  }

  public mutating func remove(_ key: ObjectKey, finalState json: JSONObject) {
    writes.append(.delete(key: .object(key)))
    writtenObjects.append(WrittenObject(key: key, json: json, value: json.bytes))
  }

  public mutating func addCompare(_ key: StoreKey, modRevision: Int64) {
    addCompare(Precondition(key: key.bytes, modRevision: modRevision))
  }
}
