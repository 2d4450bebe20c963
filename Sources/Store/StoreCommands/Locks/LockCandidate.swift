package import Base
package import EtcdAPI
package import StoreClient

/// One client's key in a lock or an election.
///
/// The key is `NAME/LEASE`, with the lease ID in hexadecimal, and the key with the lowest create
/// revision holds the lock. etcd's `concurrency` package and its Lock service use the same keys.
package struct LockCandidate: Sendable {
  let client: StoreClient
  let lease: Int64
  package let key: Bytes
  private let prefix: Bytes
  /// A stream without elements that finishes when the lease is first renewed. `acquire` waits for
  /// it.
  private let firstRenewal = AsyncStream<Void>.makeStream()

  package init(name: String, lease: Int64, client: StoreClient) {
    self.client = client
    self.lease = lease
    prefix = Self.keyPrefix(of: name)
    key = Bytes(joining: [prefix, Bytes(String(lease, radix: 16))])
  }

  package static func keyPrefix(of name: String) -> Bytes { ArgumentEncoding.decode(name + "/") }

  /// Renews the lease until a renewal fails or the task is cancelled. It must run concurrently with
  /// `acquire`.
  package func keepLeaseAlive() async throws(StoreError) {
    for try await _ in client.keepAlive(id: lease) { firstRenewal.continuation.finish() }
  }

  /// Creates this candidate's key and waits until no older key exists. Returns the key as read when
  /// the lock was acquired. Fails with `leaseExpired` if the key is deleted first.
  package func acquire(value: Bytes) async throws(StoreError) -> RangeResponse {
    // The client knows when the lease expires only after its first renewal.
    for await _ in firstRenewal.stream {}
    guard !Task.isCancelled else { throw .cancelled }
    let created = try await createKey(value: value)
    var older = RangeRequest(prefix: prefix)
    (older.maxCreateRevision, older.limit, older.keysOnly) = (created - 1, 1, true)
    (older.sortTarget, older.sortOrder) = (.create, .descend)
    while true {
      let response = try await retryingWhileUnavailable { () async throws(StoreError) in
        try await client.txn(
          TxnRequest(success: [rangeOperation(RangeRequest(key: key)), rangeOperation(older)]))
      }
      guard var own = response.rangeResponse(at: 0), own.kvs.first?.createRevision == created,
        let others = response.rangeResponse(at: 1)
      else { throw .leaseExpired }
      own.header = response.header
      guard let predecessor = others.kvs.first else { return own }
      try await awaitDeletion(of: predecessor.key, after: response.header?.revision ?? 0)
    }
  }

  /// Returns when the key that `acquire` returned no longer exists.
  package func awaitLockLoss(of held: RangeResponse) async throws(StoreError) {
    var current = held
    while current.kvs.first?.createRevision == held.kvs.first?.createRevision {
      try await awaitDeletion(of: key, after: current.header?.revision ?? 0)
      current = try await retryingWhileUnavailable { () async throws(StoreError) in
        try await client.range(RangeRequest(key: key))
      }
    }
  }

  /// Returns the create revision of the key. The comparison makes the request safe to repeat.
  private func createKey(value: Bytes) async throws(StoreError) -> Int64 {
    let request = TxnRequest(
      compare: [
        Compare(result: .equal, target: .create, key: key, targetUnion: .createRevision(0))
      ],
      success: [RequestOp(request: .put(PutRequest(key: key, value: value, lease: lease)))],
      failure: [rangeOperation(RangeRequest(key: key))])
    let response = try await retryingWhileUnavailable { () async throws(StoreError) in
      try await client.txn(request)
    }
    let existing = response.succeeded ? nil : response.rangeResponse(at: 0)?.kvs.first
    return existing?.createRevision ?? response.header?.revision ?? 0
  }

  /// Waits for the deletion of `key` after `revision`. Also returns if the history was compacted,
  /// so the caller must read the key again.
  private func awaitDeletion(of key: Bytes, after revision: Int64) async throws(StoreError) {
    do throws(StoreError) {
      for try await batch in client.watch(WatchCreateRequest(key: key, startRevision: revision + 1))
      where batch.events.contains(where: { $0.type == .delete }) {
        return
      }
    } catch .compacted {
      return
    }
    throw .cancelled
  }

  /// Repeats a request while the store is unavailable. The caller stops when the lease expires.
  private func retryingWhileUnavailable<Response>(
    _ request: () async throws(StoreError) -> Response
  ) async throws(StoreError) -> Response {
    while true {
      do {
        return try await request()
      } catch {
        guard error.isTransient else { throw error }
        guard (try? await Task.sleep(for: .milliseconds(100))) != nil else { throw .cancelled }
      }
    }
  }

  private func rangeOperation(_ request: RangeRequest) -> RequestOp {
    RequestOp(request: .range(request))
  }
}

extension TxnResponse {
  fileprivate func rangeResponse(at index: Int) -> RangeResponse? {
    guard index < responses.count, case .range(let range) = responses[index].response else {
      return nil
    }
    return range
  }
}

extension StoreError {
  fileprivate var isTransient: Bool {
    switch self {
    case .timedOut, .outcomeUnknown: true
    case .status(let status): status.code == EtcdStatus.noLeader.code
    case .compacted, .watchCanceled, .leaseExpired, .malformedResponse, .endpoint, .credentials,
      .cancelled:
      false
    }
  }
}
