import Base
import EtcdAPI

extension Store {
  /// A key with its value.
  public struct Entry: Hashable, Sendable {
    /// The exact bytes of the key, which another client may have written in any encoding.
    public let keyBytes: [UInt8]
    public let value: [UInt8]
    /// The revision at which the key was created.
    public let createRevision: Int64
    /// The revision of the key's last change.
    public let modRevision: Int64

    /// The key as a string. Bytes that are not UTF-8 become U+FFFD.
    public var key: String { String(decoding: keyBytes, as: UTF8.self) }

    /// Creates an entry, for tests of code that takes entries.
    public init(key: String, value: [UInt8], createRevision: Int64 = 1, modRevision: Int64 = 1) {
      (keyBytes, self.value) = (Array(key.utf8), value)
      (self.createRevision, self.modRevision) = (createRevision, modRevision)
    }

    init(_ pair: KeyValue) {
      (keyBytes, value) = (pair.key.array, pair.value.array)
      (createRevision, modRevision) = (pair.createRevision, pair.modRevision)
    }
  }

  /// A lease, which deletes its keys when it expires.
  public struct Lease: Hashable, Sendable {
    public let id: Int64

    public init(id: Int64) {
      self.id = id
    }
  }

  /// A condition of a transaction. Both revisions are 0 for a key that does not exist.
  public enum Condition: Hashable, Sendable {
    case modRevision(of: String, is: Int64)
    case createRevision(of: String, is: Int64)
    case value(of: String, is: [UInt8])

    var compare: Compare {
      switch self {
      case .modRevision(let key, let revision):
        Compare(target: .mod, key: Bytes(key), targetUnion: .modRevision(revision))
      case .createRevision(let key, let revision):
        Compare(target: .create, key: Bytes(key), targetUnion: .createRevision(revision))
      case .value(let key, let value):
        Compare(target: .value, key: Bytes(key), targetUnion: .value(Bytes(value)))
      }
    }
  }

  /// A write in a transaction.
  public enum Operation: Hashable, Sendable {
    case put(String, [UInt8], lease: Lease? = nil)
    case delete(String)
    /// Deletes all keys that start with the prefix.
    case deleteAll(prefix: String)

    var request: RequestOp {
      switch self {
      case .put(let key, let value, let lease):
        RequestOp(
          request: .put(PutRequest(key: Bytes(key), value: Bytes(value), lease: lease?.id ?? 0)))
      case .delete(let key): RequestOp(request: .deleteRange(DeleteRangeRequest(key: Bytes(key))))
      case .deleteAll(let prefix):
        RequestOp(request: .deleteRange(DeleteRangeRequest(prefix: Bytes(prefix))))
      }
    }
  }

  /// An error of the client or the store.
  public struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Kind: Sendable {
      /// An option is invalid, or a certificate file cannot be used.
      case invalidOptions
      /// No member responded in time. A write may have been applied, or may still be.
      case unavailable
      /// The credentials are wrong or do not allow the request.
      case permissionDenied
      /// The revision has been compacted. List again, and watch from there.
      case compacted
      case leaseExpired
      /// The store rejected the request for another reason, and did not apply it.
      case rejected
      /// The task was cancelled. A write may have been applied.
      case cancelled
    }

    public let kind: Kind
    public let description: String

    public init(_ kind: Kind, _ description: String) {
      self.kind = kind
      self.description = description
    }
  }
}
