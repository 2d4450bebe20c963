import Base
import EtcdAPI
import StoreClient
import StoreCommands

extension Store {
  /// A lock that this client holds. It uses the same keys as `etcdctl lock` and `etcdctl elect`.
  public struct Lock: Hashable, Sendable {
    public let key: String
    /// A number that is larger for each later holder.
    public let fencingToken: Int64

    /// A condition that holds only while the lock is held. Add it to the holder's transactions.
    public var condition: Condition { .createRevision(of: key, is: fencingToken) }
  }

  /// Waits for a lock, runs `body`, and releases the lock. Waiters get the lock in order.
  ///
  /// If the lock is lost, `body` is cancelled and this throws `leaseExpired`. That happens if the
  /// store is unreachable for `leaseSeconds`, which is also how long the lock of a crashed holder
  /// lasts. For an election, pass the candidate's address as `value` and read it with `holder`.
  public func withLock<Value: Sendable>(
    _ name: String, value: [UInt8] = [], leaseSeconds: Int64 = 10,
    _ body: @escaping @Sendable (Lock) async throws -> Value
  ) async throws -> Value {
    try await runUntilClosed { [self] () async -> Result<Value, any Error> in
      do {
        return .success(
          try await runHoldingLock(name, Bytes(value), leaseSeconds: leaseSeconds, body))
      } catch {
        return .failure(error)
      }
    }.get()
  }

  /// Returns the key and the value of a lock's holder, or nil if nobody holds the lock.
  public func holder(ofLock name: String) async throws(Failure) -> Entry? {
    var oldest = RangeRequest(prefix: LockCandidate.keyPrefix(of: name))
    (oldest.sortTarget, oldest.sortOrder, oldest.limit) = (.create, .ascend, 1)
    return try await performRequest { try await $0.range(oldest) }.kvs.first.map(Entry.init)
  }

  private func runHoldingLock<Value: Sendable>(
    _ name: String, _ value: Bytes, leaseSeconds: Int64,
    _ body: @escaping @Sendable (Lock) async throws -> Value
  ) async throws -> Value {
    let lease = try await grantLease(seconds: leaseSeconds)
    let candidate = LockCandidate(name: name, lease: lease.id, client: client)
    let result = await firstResult(
      of: {
        let held = try await self.performRequest { _ in try await candidate.acquire(value: value) }
        let lock = Lock(key: candidate.key.text, fencingToken: held.kvs.first?.createRevision ?? 0)
        return try await firstResult(of: { try await body(lock) }) {
          try await self.performRequest { _ in try await candidate.awaitLockLoss(of: held) }
        }.get()
      }, while: { try await self.performRequest { _ in try await candidate.keepLeaseAlive() } })
    // Use a new task, which does not inherit cancellation. If this fails, the lease just expires.
    await Task { try? await revoke(lease) }.value
    return try result.get()
  }
}

/// Returns the result of `work`, or fails if `supervision` ends first. Waits for both to end.
private func firstResult<Value: Sendable>(
  of work: @escaping @Sendable () async throws -> Value,
  while supervision: @escaping @Sendable () async throws -> Void
) async -> Result<Value, any Error> {
  await withThrowingTaskGroup(of: Value?.self) { group in
    group.addTask { try await work() }
    group.addTask {
      do {
        try await supervision()
      } catch {
        if !Task.isCancelled { throw error }
      }
      guard Task.isCancelled else { throw Store.Failure(.leaseExpired, "the lock was lost") }
      return nil
    }
    defer { group.cancelAll() }
    while let result = await group.nextResult() {
      switch result {
      case .success(let value?): return .success(value)
      case .success(nil): continue
      case .failure(let error): return .failure(error)
      }
    }
    preconditionFailure("the work has a result")
  }
}
