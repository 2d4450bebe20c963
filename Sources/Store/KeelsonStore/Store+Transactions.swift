import Base
import EtcdAPI
import StoreClient

extension Store {
  /// A key or a range of keys. A string literal is a single key.
  public struct Keys: Hashable, Sendable, ExpressibleByStringInterpolation {
    fileprivate let start: Bytes
    fileprivate var end = Bytes()

    private init(start: Bytes, end: Bytes) {
      // The store has no empty key, so a range from the beginning starts at the smallest key.
      (self.start, self.end) = (start.isEmpty && !end.isEmpty ? KeyRanges.unbounded : start, end)
    }

    public init(stringLiteral key: String) { start = Bytes(key) }

    public static func key(_ key: some Sequence<UInt8>) -> Keys {
      Keys(start: Bytes(Array(key)), end: Bytes())
    }

    public static func prefix(_ prefix: String) -> Keys { .prefix(prefix.utf8) }

    public static func prefix(_ prefix: some Sequence<UInt8>) -> Keys {
      let start = Bytes(Array(prefix))
      return Keys(start: start, end: KeyRanges.end(ofPrefix: start))
    }

    /// The keys from `start` up to, but not including, `end`.
    public static func range(_ start: some Sequence<UInt8>, _ end: some Sequence<UInt8>) -> Keys {
      Keys(start: Bytes(Array(start)), end: Bytes(Array(end)))
    }
  }

  /// A condition of a transaction. For a range, it must hold for every key that exists.
  public struct Comparison: Hashable, Sendable {
    public enum Relation: Sendable { case equal, notEqual, less, greater }

    fileprivate let compare: Compare

    public init(_ condition: Condition) { compare = condition.compare }

    private init(
      _ keys: Keys, _ relation: Relation, _ target: Compare.CompareTarget,
      _ operand: Compare.TargetUnion
    ) {
      let result: Compare.CompareResult =
        switch relation {
        case .equal: .equal
        case .notEqual: .notEqual
        case .less: .less
        case .greater: .greater
        }
      compare = Compare(
        result: result, target: target, key: keys.start, rangeEnd: keys.end, targetUnion: operand)
    }

    /// Compares a value. This never holds for a key that does not exist.
    public static func value(_ keys: Keys, _ relation: Relation, _ value: [UInt8]) -> Self {
      Self(keys, relation, .value, .value(Bytes(value)))
    }

    /// Compares the number of writes since a key was created, which is 0 if it does not exist.
    public static func version(_ keys: Keys, _ relation: Relation, _ version: Int64) -> Self {
      Self(keys, relation, .version, .version(version))
    }

    public static func createRevision(_ keys: Keys, _ relation: Relation, _ revision: Int64) -> Self
    {
      Self(keys, relation, .create, .createRevision(revision))
    }

    public static func modRevision(_ keys: Keys, _ relation: Relation, _ revision: Int64) -> Self {
      Self(keys, relation, .mod, .modRevision(revision))
    }

    public static func lease(_ keys: Keys, _ relation: Relation, _ lease: Lease?) -> Self {
      Self(keys, relation, .lease, .lease(lease?.id ?? 0))
    }
  }

  /// A read, a write or a nested transaction.
  public struct Request: Hashable, Sendable {
    fileprivate let request: RequestOp.Request

    /// Reads keys in key order. A `limit` or `revision` of 0 means all keys, or the current state.
    public static func get(_ keys: Keys, limit: Int64 = 0, revision: Int64 = 0) -> Self {
      let read = RangeRequest(key: keys.start, rangeEnd: keys.end, limit: limit, revision: revision)
      return Self(request: .range(read))
    }

    public static func put(_ key: String, _ value: [UInt8], lease: Lease? = nil) -> Self {
      .put(key.utf8, value, lease: lease)
    }

    public static func put(_ key: some Sequence<UInt8>, _ value: [UInt8], lease: Lease? = nil)
      -> Self
    {
      let put = PutRequest(
        key: Bytes(Array(key)), value: Bytes(value), lease: lease?.id ?? 0, prevKv: true)
      return Self(request: .put(put))
    }

    public static func delete(_ keys: Keys) -> Self {
      let deletion = DeleteRangeRequest(key: keys.start, rangeEnd: keys.end, prevKv: true)
      return Self(request: .deleteRange(deletion))
    }

    public static func transaction(
      if comparisons: [Comparison], then: [Request], else otherwise: [Request] = []
    ) -> Self {
      Self(request: .txn(TxnRequest(comparisons, then, otherwise)))
    }
  }

  /// The result of a transaction, or of one of its requests.
  public struct Response: Hashable, Sendable {
    /// For a transaction, whether all comparisons held. Otherwise true.
    public private(set) var succeeded = true
    /// The entries that a get read, or those that a put or a delete replaced.
    public private(set) var entries: [Entry] = []
    /// For a transaction, the responses to the requests of the branch that ran.
    public private(set) var responses: [Response] = []
    /// The store's revision after the whole transaction.
    public let revision: Int64

    fileprivate init(_ response: ResponseOp.Response?, revision: Int64) {
      self.revision = revision
      switch response {
      case .range(let range): entries = range.kvs.map(Entry.init)
      case .put(let put): entries = put.prevKv.map { [Entry($0)] } ?? []
      case .deleteRange(let deletion): entries = deletion.prevKvs.map(Entry.init)
      case .txn(let nested):
        succeeded = nested.succeeded
        responses = nested.responses.map { Response($0.response, revision: revision) }
      case nil: break
      }
    }
  }

  /// Atomically runs the requests of `then` if all comparisons hold, and otherwise those of `else`.
  @discardableResult
  public func execute(
    if comparisons: [Comparison] = [], then: [Request], else otherwise: [Request] = []
  ) async throws(Failure) -> Response {
    let transaction = TxnRequest(comparisons, then, otherwise)
    let response = try await performRequest { try await $0.txn(transaction) }
    return Response(.txn(response), revision: response.header?.revision ?? 0)
  }
}

extension TxnRequest {
  fileprivate init(
    _ comparisons: [Store.Comparison], _ success: [Store.Request], _ failure: [Store.Request]
  ) {
    self.init(
      compare: comparisons.map(\.compare), success: success.map { RequestOp(request: $0.request) },
      failure: failure.map { RequestOp(request: $0.request) })
  }
}
