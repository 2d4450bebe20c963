public import Base
public import JSON
public import Objects
import Schemas

/// What the store is asked to do in one Txn, before a component adds its fence.
public struct ObjectTransaction: Hashable, Sendable {
  /// All must hold; no two are alike.
  public var compares: [Precondition]
  /// Empty where everything is as the step wants it: then nothing is to be sent.
  public var writes: [Write]
  /// The API objects among the writes, for who answers with them: as the writes leave them, and one
  /// that goes as it was at its end.
  public private(set) var writtenObjects: [WrittenObject] = []
  /// The writes that can be rebased. Each also has its entries in `compares` and `writes`.
  public var sharedUpdates: [SharedUpdate] = []

  /// Admission tells this beside its decision.
  public var notes = AdmissionNotes()

  /// The client gets each of these in a `Warning` field, also if the write is refused after all.
  public var warnings: [String] {
    get { notes.warnings }
    set { notes.warnings = newValue }
  }

  /// The audit log gets these, also if the write is refused after all.
  public var auditAnnotations: [String: String] {
    get { notes.auditAnnotations }
    set { notes.auditAnnotations = newValue }
  }

  public struct WrittenObject: Hashable, Sendable {
    public let key: ObjectKey
    public let json: JSONObject
    /// The same as text.
    public let value: Bytes
  }

  public struct Precondition: Hashable, Sendable {
    public var key: Bytes
    public var revision: Revision

    /// The half of a key's history that is compared.
    public enum Revision: Hashable, Sendable {
      /// Its last change; 0: the key must not exist.
      case modified(Int64)
      /// Its creation: the key has existed without a break since then. 0: it must not exist.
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
    /// Under the component's lease for events, whose time to live is an hour as in Kubernetes.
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

  /// Adds a compare unless it is there already.
  public mutating func addCompare(_ compare: Precondition) {
    if !compares.contains(compare) { compares.append(compare) }
  }

  public mutating func put(_ key: ObjectKey, _ json: JSONObject) {
    let json = key.kind.custom?.stored(json) ?? json
    let (storeKey, value) = (StoreKey.object(key), json.bytes)
    // What happened is told for an hour after it was told last.
    writes.append(
      key.kind == .event
        ? .putEvent(key: storeKey, value: value) : .put(key: storeKey, value: value))
    writtenObjects.append(WrittenObject(key: key, json: json, value: value))
  }

  /// Stores other content for an object that is put: what a webhook has converted it to.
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
