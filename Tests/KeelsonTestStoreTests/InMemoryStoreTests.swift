import KeelsonReconciler
import KeelsonTestStore
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(2))) struct `The in-memory store` {
  private let store: Store

  init() async throws { store = try await Store.inMemory() }

  private func firstChange(of prefix: String, after revision: Int64) async throws -> Store.Change? {
    var changes = store.watch(prefix: prefix, after: revision).makeAsyncIterator()
    return try await changes.next()
  }

  @Test func `the store numbers revisions as etcd does and can watch from a revision`() async throws
  {
    #expect(try await store.put("a", [1]) == 2)
    #expect(try await store.put("a", [2]) == 3)
    let entry = Store.Entry(key: "a", value: [2], createRevision: 2, modRevision: 3)
    #expect(try await store.get("a") == entry)
    #expect(try await firstChange(of: "a", after: 2) == .put(entry))
  }

  @Test func `a transaction runs the branch that its comparisons select`() async throws {
    try await store.execute(then: [.put("p/a", [1]), .put([0x70, 0x2F, 0xFF], [2])])
    let failed = try await store.execute(
      if: [.value(.prefix("p/"), .less, [2])], then: [.delete(.prefix("p/"))],
      else: [
        .get(.prefix("p/")),
        .transaction(if: [.version("p/a", .equal, 1)], then: [.put("p/a", [3])]),
      ])
    #expect(!failed.succeeded && failed.revision == 3)
    #expect(
      failed.responses[0].entries.map(\.keyBytes) == [Array("p/a".utf8), [0x70, 0x2F, 0xFF]])
    #expect(failed.responses[1].responses[0].entries.map(\.value) == [[1]])
    let deleted = try await store.execute(then: [.delete(.prefix(""))])
    #expect(deleted.responses[0].entries.map(\.value) == [[3], [2]])
  }

  @Test func `a lease expires if it is not renewed`() async throws {
    let revision = try await store.put("a", [], lease: store.grantLease(seconds: 2))
    guard case .delete? = try await firstChange(of: "a", after: revision) else {
      Issue.record("the key was not deleted")
      return
    }
  }

  @Test
  func `a lock is held by one task at a time, and each holder gets a different fencing token`()
    async throws
  {
    let tokens = Mutex<[Int64]>([])
    try await withThrowingTaskGroup { group in
      for _ in 0..<20 {
        group.addTask { [store] in
          try await store.withLock("l", value: [7]) { lock in
            let count = try await store.get("n")?.value.count ?? 0
            #expect(try await store.holder(ofLock: "l")?.key == lock.key)
            let put = Store.Operation.put("n", Array(repeating: 0, count: count + 1))
            #expect(try await store.transaction(if: [lock.condition], then: [put]) != nil)
            return lock.fencingToken
          }
        }
      }
      for try await token in group { tokens.withLock { $0.append(token) } }
    }
    #expect(try await store.get("n")?.value.count == 20)
    #expect(tokens.withLock { Set($0).count } == 20)
    #expect(try await store.holder(ofLock: "l") == nil)
  }

  @Test func `deleting a lock's key cancels the task that holds the lock`() async throws {
    let error = await #expect(throws: Store.Failure.self) {
      try await store.withLock("l") { [store] lock in
        try await store.delete(lock.key)
        try await Task.sleep(for: .seconds(600))
      }
    }
    #expect(error?.kind == .leaseExpired)
  }

  private struct Appender: ContextReconciler {
    func reconcile(key: String, desired: [UInt8], context: inout ReconcileContext) -> [UInt8] {
      let output = (context.previousOutput ?? []) + desired
      if output.count < 3 { context.requeueAfter = .zero }
      return output
    }

    func delete(key: String, context: ReconcileContext) {}
  }

  @Test func `a reconciler runs with its context and log, and stops when the store closes`()
    async throws
  {
    let (messages, sink) = AsyncStream.makeStream(of: String.self)
    var options = ReconcilerOptions(desired: "/d/", actual: "/a/")
    options.logHandler = { sink.yield($0.message) }
    let revision = try await store.put("/d/k", [9])
    let task = Task { [store, options] in try await Appender().run(options, on: store) }
    for try await case .put(let entry) in store.watch(prefix: "/a/", after: revision)
    where entry.value == [9, 9, 9] { break }
    await store.close()
    try await task.value
    sink.finish()
    #expect(await messages.contains("became leader"))
    let error = await #expect(throws: Store.Failure.self) { try await store.get("a") }
    #expect(error?.kind == .cancelled)
  }
}
