// Calls the public API of the libraries from an outside package. The store that the environment
// names has the key `a` with the value `2`, and is compacted at revision 3.
import KeelsonStore

func failure(of body: () async throws -> Void) async -> Store.Failure.Kind? {
  do {
    try await body()
    return nil
  } catch {
    return (error as? Store.Failure)?.kind
  }
}

func check(_ condition: Bool, line: UInt = #line) { precondition(condition, line: line) }

let store = try await Store()
check(try await store.get("a")?.value == Array("2".utf8))
check(try await store.get("missing") == nil)

for batch in 0..<12 {
  let puts = (0..<100).map { Store.Operation.put("p/\(batch)/\($0)", [0xFF, 0]) }
  check(try await store.transaction(if: [], then: puts) != nil)
}
let (entries, revision) = try await store.list(prefix: "p/")
check(Set(entries.map(\.key)).count == 1200 && entries.allSatisfy { $0.value == [0xFF, 0] })

let lease = try await store.grantLease(seconds: 60)
let written = try await store.put("p/leased", [1], lease: lease)
let stale = Store.Condition.modRevision(of: "p/leased", is: 0)
check(try await store.transaction(if: [stale], then: [.deleteAll(prefix: "p/")]) == nil)
try await store.revoke(lease)
var changes: [Store.Change] = []
for try await change in store.watch(prefix: "p/", after: revision).prefix(2) {
  changes.append(change)
}
guard case .put(let put) = changes[0], case .delete(let deleted) = changes[1] else {
  preconditionFailure("a put and a deletion")
}
check(put.modRevision == written && put.value == [1] && deleted.key == "p/leased")
check(try await store.delete("a"))
check(try await !store.delete("a"))

check(await failure { try await store.keepAlive(lease) } == .leaseExpired)
check(await failure { for try await _ in store.watch(prefix: "a", after: 1) {} } == .compacted)
check(await failure { _ = try await Store(.init(endpoints: ["no port"])) } == .invalidOptions)

try await checkEmbeddedReconciler(on: store)
print("ok")
