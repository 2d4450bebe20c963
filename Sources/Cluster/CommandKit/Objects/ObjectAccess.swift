public import Base
public import EtcdAPI
import JSON
import Linux
public import Objects
public import ReconcilerKit
import ReconcilerRuntimeCore
public import Registry
public import StoreClient

/// The API's objects in the store, for the administrator's commands: the same registry decides what
/// may be written. An API server is asked only for a write that a webhook has to see.
public struct ObjectAccess: Sendable {
  public let client: StoreClient
  public let registry = ObjectRegistry(writer: "keelson")
  /// Sends a write that a webhook has to see to an API server.
  public let admission: (any AdmissionClient)?

  public init(client: StoreClient, admission: (any AdmissionClient)? = nil) {
    self.client = client
    self.admission = admission
  }

  /// Keys that one Txn reads: etcd allows 128 operations.
  private static let keysMax = 128
  /// Objects of one answer of a list.
  private static let pageSize: Int64 = 500

  /// For names, uids and times of what is written now.
  public static func context() -> PlanContext {
    PlanContext(now: Machine.wallTime(), random: PRNG(seed: Machine.randomWord()))
  }

  /// These objects, and all below the prefixes, as the store has them; absent ones are not in the
  /// view. A prefix ends with a slash.
  public func view(of keys: [ObjectKey], below prefixes: [Bytes] = []) async throws -> ClusterView {
    var view = ClusterView()
    let ranges =
      prefixes.map { RangeRequest(key: $0, rangeEnd: Self.end(ofPrefix: $0)) }
      + keys.map { RangeRequest(key: StoreKey.object($0).bytes) }
    for start in stride(from: 0, to: ranges.count, by: Self.keysMax) {
      let part = ranges[start..<min(start + Self.keysMax, ranges.count)]
      let reads = part.map { RequestOp(request: .range($0)) }
      for response in try await client.txn(TxnRequest(success: reads)).responses {
        guard case .range(let range)? = response.response else { continue }
        for kv in range.kvs { _ = view.put(try Self.object(kv)) }
      }
    }
    return view
  }

  /// Returns that view with the params of the policies that it holds, see `context(for:)`.
  public func viewWithParams(of keys: [ObjectKey], below prefixes: [Bytes]) async throws
    -> ClusterView
  {
    var kinds: Set<Kind> = []
    while true {
      let params = kinds.sorted().map { Collection.objects($0).prefix }
      let view = try await view(of: keys, below: prefixes + params)
      if view.paramKinds.isSubset(of: kinds) { return view }
      kinds.formUnion(view.paramKinds)
    }
  }

  /// Returns the context for a write against a view that `viewWithParams` has read.
  public static func context(for view: ClusterView) -> PlanContext {
    var context = context()
    context.admission.cachedKinds = view.paramKinds
    return context
  }

  /// Returns those of the keys that exist, each as an empty object.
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

  /// As the registry decides in this cluster: pods run as accounts that are there, where somebody
  /// makes accounts.
  public func clusterRegistry() async throws -> ObjectRegistry {
    let accounts = Collection.objects(.serviceAccount).prefix
    let first = RangeRequest(
      key: accounts, rangeEnd: Self.end(ofPrefix: accounts), limit: 1, keysOnly: true)
    var registry = registry
    registry.hasAdmissionRules = true
    registry.hasServiceAccounts = try await !client.range(first).kvs.isEmpty
    return registry
  }

  /// Behind a slash comes a zero in the order of bytes.
  static func end(ofPrefix prefix: Bytes) -> Bytes {
    Bytes(prefix.array.dropLast() + [UInt8(ascii: "/") + 1])
  }

  public func object(_ key: ObjectKey) async throws -> StoredObject? {
    try await view(of: [key])[key]
  }

  /// Returns all objects of a kind at one revision, in one namespace if one is given. A key that
  /// cannot be decoded is an error, or only a warning with `skipsUnreadable`.
  public func list(
    _ kind: Kind, in namespace: String?, skipsUnreadable: Bool = false
  ) async throws -> (objects: [StoredObject], revision: Int64) {
    let prefix =
      namespace.map { Bytes("/registry/\(kind.directory)/\($0)/") }
      ?? Collection.objects(kind).prefix
    return try await list(prefix, skipsUnreadable: skipsUnreadable)
  }

  /// Returns the objects under a prefix at a revision, by default the current one.
  public func list(_ prefix: Bytes, at revision: Int64 = 0, skipsUnreadable: Bool) async throws
    -> (objects: [StoredObject], revision: Int64)
  {
    let end = Self.end(ofPrefix: prefix)
    var objects: [StoredObject] = []
    var request = RangeRequest(
      key: prefix, rangeEnd: end, limit: Self.pageSize, revision: revision)
    while true {
      let page = try await client.range(request)
      if request.revision == 0 { request.revision = page.header?.revision ?? 0 }
      objects +=
        skipsUnreadable ? page.kvs.compactMap(Self.objectOrWarning) : try page.kvs.map(Self.object)
      guard page.more, let last = page.kvs.last else { return (objects, request.revision) }
      request.key = Bytes(last.key.array + [0])
    }
  }

  /// The changes of what `list` gave, from behind its revision on.
  public func watch(_ kind: Kind, in namespace: String?, after revision: Int64) -> StoreWatch {
    let prefix =
      namespace.map { Bytes("/registry/\(kind.directory)/\($0)/") }
      ?? Collection.objects(kind).prefix
    var request = WatchCreateRequest(
      key: prefix, rangeEnd: Self.end(ofPrefix: prefix), startRevision: revision + 1, prevKv: true)
    // Where its start moves with the store, a quiet watch outlives compactions and lost members.
    request.progressNotify = true
    return client.watch(request)
  }

  /// Returns the Txn that an API server makes of a step, or nil if the step is outdated.
  public func admitted(_ step: DelegatedStep) async throws -> ObjectTransaction? {
    guard let admission else {
      throw ObjectFailure(
        "error: an admission webhook or policy must check this change, but this command "
          + "bypasses the API server; use kubectl instead")
    }
    switch try await admission.admit(step) {
    case .admitted(let transaction): return transaction
    case .outdated: return nil
    case .rejected(let rejection): throw rejection
    }
  }

  /// Whether the store has taken it: false where something that it compares is no longer so. Events
  /// that a Txn records stay without a lease: an administrator's commands record none.
  public func commit(_ transaction: ObjectTransaction) async throws -> Bool {
    var request = transaction.request(eventLease: 0)
    request.client = "keelson"
    return try await client.txn(request).succeeded
  }

  /// Deletes the key if it cannot be decoded. Returns whether it did.
  public func deleteIfUnreadable(_ key: ObjectKey) async throws -> Bool {
    let stored = StoreKey.object(key)
    guard let kv = try await client.range(RangeRequest(key: stored.bytes)).kvs.first else {
      return false
    }
    do throws(UndecodableObject) {
      _ = try StoredObject(decoding: kv)
      return false
    } catch {
      return try await commit(
        ObjectTransaction(
          compares: [.init(key: kv.key, modRevision: kv.modRevision)],
          writes: [.delete(key: stored)]))
    }
  }

  public static func object(_ kv: KeyValue) throws -> StoredObject {
    do throws(UndecodableObject) {
      return try StoredObject(decoding: kv)
    } catch {
      throw ObjectFailure("error: " + message(about: kv, error))
    }
  }

  /// Returns nil, after printing a warning, if the value cannot be decoded.
  public static func objectOrWarning(_ kv: KeyValue) -> StoredObject? {
    do throws(UndecodableObject) {
      return try StoredObject(decoding: kv)
    } catch {
      printError("Warning: " + message(about: kv, error))
      return nil
    }
  }

  private static func message(about kv: KeyValue, _ error: UndecodableObject) -> String {
    let reason =
      switch error {
      case .unknownKey: "the key does not have the format of a Kubernetes object key"
      case .notJSON(_, let line, let column):
        "its value is not valid JSON (line \(line), column \(column))"
      case .notAnObject: "its value is not a JSON object"
      case .wrongIdentity:
        "its metadata does not match the name in the key, or lacks a required uid"
      }
    return "cannot read the key \(GoText.quoted(kv.key)): \(reason); "
      + "restore it, or remove it with 'keelson store del'"
  }
}

/// What a command about objects says before it ends with 1.
public struct ObjectFailure: Error, CustomStringConvertible {
  public let message: String

  public init(_ message: String) {
    self.message = message
  }

  public var description: String { message }
}

/// A client that has an API server admit a write.
public protocol AdmissionClient: Sendable {
  /// The directory of the cluster that the command uses, if it is known.
  var directory: String? { get }

  func admit(_ step: DelegatedStep) async throws -> DelegatedStep.Outcome
}
