import Base
import EtcdAPI
package import EventLoop
import Linux
package import StoreClient
import StoreCommands

/// A client of a Keelson store or of etcd.
///
///     let store = try await Store()
///     try await store.put("greeting", Array("hello".utf8))
///
/// Any number of tasks may share one client. It connects at the first request, moves to another
/// member when one fails, and disconnects when it is closed or released. Reads are linearizable.
public final class Store: Sendable {
  /// The address of the store and the credentials. Unset options are looked up as `keelson store`
  /// does: in `KEELSON_` and `ETCDCTL_` variables, and then in the local cluster's directory.
  public struct Options: Sendable {
    /// The members' client addresses, such as `https://10.0.0.1:2379`.
    public var endpoints: [String]
    /// The PEM file of the CAs to trust.
    public var caFile: String?
    /// The PEM files of the client certificate and its key.
    public var certificateFile: String?
    public var keyFile: String?
    /// The user name and password, for a store that has authentication enabled.
    public var user: String?
    public var password: String?
    /// The timeout of one request, including retries. The default is 5 seconds.
    public var requestTimeout: Duration?

    public init(endpoints: [String] = []) {
      self.endpoints = endpoints
    }
  }

  package let client: StoreClient
  /// The event loop of the connections. It runs on a thread of its own.
  package let loop: EventLoop
  let activities = BackgroundTasks()

  private static let pageKeysMax: Int64 = 500

  /// Creates a client. Throws if the options are invalid, but not if the store is down.
  public convenience init(_ options: Options = Options()) async throws(Failure) {
    let configuration = try options.resolvedConfiguration()
    try await self.init { loop in
      try StoreClient(
        endpoints: configuration.endpoints, credentials: configuration.credentials,
        options: configuration.options, loop: loop)
    }
  }

  package init(makeClient: (EventLoop) throws -> StoreClient) async throws(Failure) {
    let loop = try await Self.startEventLoop()
    do {
      client = try makeClient(loop)
    } catch {
      loop.stop()
      throw Failure(converting: error)
    }
    self.loop = loop
  }

  deinit {
    Task { [client, loop] in
      await client.close()
      loop.stop()
    }
  }

  /// Stops the reconcilers and releases the locks that use this client, waits for them, and closes
  /// the connections. Requests that are in progress or made later fail with `cancelled`. Do not
  /// call this while the same task holds a lock, because it would wait for itself.
  public func close() async {
    await activities.cancelAll()
    await client.close()
  }

  private static func startEventLoop() async throws(Failure) -> EventLoop {
    let result: Result<EventLoop, Errno> = await withCheckedContinuation { continuation in
      do throws(Errno) {
        try Thread.start(name: "store-client") {
          let result = Result(catching: EventLoop.init)
          continuation.resume(returning: result)
          if case .success(let loop) = result { loop.run() }
        }
      } catch {
        continuation.resume(returning: .failure(error))
      }
    }
    return try result.mapError { Failure(.unavailable, "cannot start a thread: \($0)") }.get()
  }

  // MARK: - Keys

  /// Returns the key's entry, or nil if the key does not exist.
  public func get(_ key: String) async throws(Failure) -> Entry? {
    try await performRequest { try await $0.get(Bytes(key)) }.map(Entry.init)
  }

  /// Returns all entries whose keys start with `prefix`, in key order, as of one revision. A watch
  /// after that revision misses no change.
  public func list(prefix: String) async throws(Failure) -> (entries: [Entry], revision: Int64) {
    var range = RangeRequest(prefix: Bytes(prefix))
    range.limit = Self.pageKeysMax
    var entries: [Entry] = []
    while true {
      let page = try await performRequest { try await $0.range(range) }
      if range.revision == 0 { range.revision = page.header?.revision ?? 0 }
      entries += page.kvs.map(Entry.init)
      guard page.more, let last = page.kvs.last else { return (entries, range.revision) }
      range.key = Bytes(last.key.array + [0])
    }
  }

  /// Sets the key's value and returns the new revision. A key with a lease expires with it.
  @discardableResult
  public func put(_ key: String, _ value: [UInt8], lease: Lease? = nil) async throws(Failure)
    -> Int64
  {
    let put = PutRequest(key: Bytes(key), value: Bytes(value), lease: lease?.id ?? 0)
    return try await performRequest { try await $0.put(put) }.header?.revision ?? 0
  }

  /// Deletes the key and returns whether it existed.
  @discardableResult
  public func delete(_ key: String) async throws(Failure) -> Bool {
    try await performRequest { try await $0.deleteRange(DeleteRangeRequest(key: Bytes(key))) }
      .deleted > 0
  }

  /// Applies all operations atomically if all conditions hold. Returns the store's revision
  /// afterwards, or nil if a condition did not hold.
  public func transaction(if conditions: [Condition], then operations: [Operation])
    async throws(Failure) -> Int64?
  {
    let txn = TxnRequest(compare: conditions.map(\.compare), success: operations.map(\.request))
    let response = try await performRequest { try await $0.txn(txn) }
    return response.succeeded ? response.header?.revision ?? 0 : nil
  }

  /// Returns the changes after `revision` of the keys that start with `prefix`.
  public func watch(prefix: String, after revision: Int64) -> Watch {
    let start = min(max(revision, 0), .max - 1) + 1
    var request = WatchCreateRequest(prefix: Bytes(prefix), startRevision: start)
    // Progress notifications let an idle watch resume after a compaction.
    request.progressNotify = true
    return Watch(store: self, request: request)
  }

  // MARK: - Leases

  /// Creates a lease that expires unless it is renewed within `seconds`.
  public func grantLease(seconds: Int64) async throws(Failure) -> Lease {
    Lease(id: try await performRequest { try await $0.leaseGrant(ttl: seconds) }.id)
  }

  /// Renews the lease until the task is cancelled. Throws `leaseExpired` if the lease expires.
  public func keepAlive(_ lease: Lease) async throws(Failure) {
    try await performRequest { for try await _ in $0.keepAlive(id: lease.id) {} }
  }

  /// Revokes the lease, which deletes its keys.
  public func revoke(_ lease: Lease) async throws(Failure) {
    _ = try await performRequest { try await $0.leaseRevoke(id: lease.id) }
  }

  func performRequest<Value>(_ body: (StoreClient) async throws -> Value) async throws(Failure)
    -> Value
  {
    // Keep the store alive, because deallocating it would cancel the request.
    defer { withExtendedLifetime(self) {} }
    do { return try await body(client) } catch { throw Failure(converting: error) }
  }
}
