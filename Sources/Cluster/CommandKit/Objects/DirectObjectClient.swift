public import Base
public import EtcdAPI
import JSON
import Linux
public import Objects
public import ReconcilerKit
import ReconcilerRuntimeCore
public import Registry
public import StoreClient

/// Direct access to API objects in the store, for the commands that manage hosts and for diagnosis.
/// It validates writes with the same registry as the API server.
public struct DirectObjectClient: Sendable {
  public let client: StoreClient
  public let registry = ObjectRegistry(writer: "keelson")

  public init(client: StoreClient) {
    self.client = client
  }

  /// The maximum number of keys that one Txn reads. etcd allows 128 operations.
  private static let keysMax = 128
  private static let pageSize: Int64 = 500

  /// Returns a context that provides names, UIDs and timestamps for a write.
  public static func makePlanContext() -> PlanContext {
    PlanContext(now: Machine.wallTime(), random: PRNG(seed: Machine.randomUInt64()))
  }

  /// Reads the given objects, and all objects under the prefixes. Missing objects are omitted. Each
  /// prefix must end with a slash.
  public func readView(of keys: [ObjectKey], below prefixes: [Bytes] = []) async throws
    -> ClusterView
  {
    var view = ClusterView()
    let ranges =
      prefixes.map { RangeRequest(key: $0, rangeEnd: Self.rangeEnd(ofPrefix: $0)) }
      + keys.map { RangeRequest(key: StoreKey.object($0).bytes) }
    for start in stride(from: 0, to: ranges.count, by: Self.keysMax) {
      let part = ranges[start..<min(start + Self.keysMax, ranges.count)]
      let reads = part.map { RequestOp(request: .range($0)) }
      for response in try await client.txn(TxnRequest(success: reads)).responses {
        guard case .range(let range)? = response.response else { continue }
        for kv in range.kvs { _ = view.put(try Self.decodeObject(kv)) }
      }
    }
    return view
  }

  /// Returns the keys that exist, each as an empty object.
  func existingKeys(of keys: [StoreKey]) async throws -> [StoredObject] {
    var found: [StoredObject] = []
    for start in stride(from: 0, to: keys.count, by: Self.keysMax) {
      let part = keys[start...].prefix(Self.keysMax)
      let reads = part.map {
        RequestOp(request: .range(RangeRequest(key: $0.bytes, keysOnly: true)))
      }
      for (key, result) in zip(part, try await client.txn(TxnRequest(success: reads)).responses) {
        guard case .range(let range)? = result.response, let kv = range.kvs.first else { continue }
        found.append(
          StoredObject(
            key: key, json: JSONObject(), createRevision: kv.createRevision,
            modRevision: kv.modRevision))
      }
    }
    return found
  }

  /// Returns the registry as configured for this cluster. If the cluster has ServiceAccounts, a
  /// pod's account must exist.
  public func clusterRegistry() async throws -> ObjectRegistry {
    let accounts = KeyCollection.objects(.serviceAccount).prefix
    let first = RangeRequest(
      key: accounts, rangeEnd: Self.rangeEnd(ofPrefix: accounts), limit: 1, keysOnly: true)
    var registry = registry
    registry.hasAdmissionRules = true
    registry.hasServiceAccounts = try await !client.range(first).kvs.isEmpty
    return registry
  }

  /// Returns the range end for a prefix that ends with a slash. `0` is the next byte after `/`.
  static func rangeEnd(ofPrefix prefix: Bytes) -> Bytes {
    Bytes(prefix.array.dropLast() + [UInt8(ascii: "/") + 1])
  }

  public func object(_ key: ObjectKey) async throws -> StoredObject? {
    try await readView(of: [key])[key]
  }

  /// Returns all objects of a kind at one revision, in one namespace if one is given. A key that
  /// cannot be decoded is an error, or only a warning with `skipsUnreadable`.
  public func list(
    _ kind: Kind, in namespace: String?, skipsUnreadable: Bool = false
  ) async throws -> (objects: [StoredObject], revision: Int64) {
    try await list(Self.keyPrefix(of: kind, in: namespace), skipsUnreadable: skipsUnreadable)
  }

  public static func keyPrefix(of kind: Kind, in namespace: String?) -> Bytes {
    namespace.map { Bytes("/registry/\(kind.directory)/\($0)/") }
      ?? KeyCollection.objects(kind).prefix
  }

  /// Returns the objects under a prefix at a revision, by default the current one.
  public func list(_ prefix: Bytes, at revision: Int64 = 0, skipsUnreadable: Bool) async throws
    -> (objects: [StoredObject], revision: Int64)
  {
    let end = Self.rangeEnd(ofPrefix: prefix)
    var objects: [StoredObject] = []
    var request = RangeRequest(key: prefix, rangeEnd: end, limit: Self.pageSize, revision: revision)
    while true {
      let page = try await client.range(request)
      if request.revision == 0 { request.revision = page.header?.revision ?? 0 }
      objects +=
        skipsUnreadable
        ? page.kvs.compactMap(Self.decodeObjectOrWarn) : try page.kvs.map(Self.decodeObject)
      guard page.more, let last = page.kvs.last else { return (objects, request.revision) }
      request.key = Bytes(last.key.array + [0])
    }
  }

  /// Returns false if a comparison fails. No Event lease is needed, because administrator commands
  /// record no Events.
  public func commit(_ transaction: ObjectTransaction) async throws -> Bool {
    var request = transaction.txnRequest(eventLease: 0)
    request.client = "keelson"
    return try await client.txn(request).succeeded
  }

  /// Validates and commits writes that are based on the objects in `view`. Returns false on a
  /// conflict.
  public func commit(_ step: WriteStep, in view: ClusterView) async throws -> Bool {
    var context = Self.makePlanContext()
    return try await commit(registry.transaction(for: step, in: view, context: &context))
  }

  /// Creates a namespace if it does not exist.
  public func createNamespace(_ name: String) async throws {
    guard try await object(ObjectKey(.namespace, name: name)) == nil else { return }
    // A conflict means that another client has created it.
    _ = try await commit(ManifestApplyPlanner.createNamespaceStep(name), in: ClusterView())
  }

  public static func decodeObject(_ kv: KeyValue) throws -> StoredObject {
    do throws(UndecodableObjectError) { return try StoredObject(decoding: kv) } catch {
      throw ObjectCommandError("error: " + decodingErrorMessage(about: kv, error))
    }
  }

  /// Returns nil, after printing a warning, if the value cannot be decoded.
  private static func decodeObjectOrWarn(_ kv: KeyValue) -> StoredObject? {
    do throws(UndecodableObjectError) { return try StoredObject(decoding: kv) } catch {
      printError("Warning: " + decodingErrorMessage(about: kv, error))
      return nil
    }
  }

  private static func decodingErrorMessage(about kv: KeyValue, _ error: UndecodableObjectError)
    -> String
  {
    let reason =
      switch error {
      case .unknownKey: "the key does not have the format of a Kubernetes object key"
      case .notJSON(_, let line, let column):
        "its value is not valid JSON (line \(line), column \(column))"
      case .notAnObject: "its value is not a JSON object"
      case .wrongIdentity:
        "its metadata does not match the name in the key, or lacks a required uid"
      }
    return "cannot read the key \(GoStringFormatting.quoted(kv.key)): \(reason); "
      + "restore it, or remove it with 'keelson store del'"
  }
}

/// An error of an object command, which prints the message and exits with code 1.
public struct ObjectCommandError: Error, CustomStringConvertible {
  public let message: String

  public init(_ message: String) {
    self.message = message
  }

  public var description: String { message }
}
