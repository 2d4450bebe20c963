import KeelsonReconciler

private struct Reverser: Reconciler {
  func reconcile(key: String, desired: [UInt8]) async throws -> [UInt8] {
    if key == "slow" { try await Task.sleep(for: .seconds(600)) }
    return desired.reversed()
  }

  func delete(key: String) {}
}

/// Runs a reconciler in a task, and cancels it while a key is in progress.
func checkEmbeddedReconciler(on store: Store) async throws {
  try await store.put("/d/slow", [])
  let revision = try await store.put("/d/k", [1, 2])
  let task = Task { try await Reverser().run(.init(desired: "/d/", actual: "/a/"), on: store) }
  var changes = store.watch(prefix: "/a/", after: revision).makeAsyncIterator()
  guard case .put(let entry) = try await changes.next() else { preconditionFailure("a put") }
  precondition(entry.key == "/a/k" && entry.value == [2, 1])
  task.cancel()
  try await task.value
  let candidates = try await store.list(prefix: "/reconcilers/%2Fa%2F/election/").entries
  precondition(candidates.isEmpty)
}
