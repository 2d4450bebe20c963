import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux
import StoreClient

/// Creates this host's store clients, with administrator credentials, or with node credentials on a
/// worker node.
struct StoreClientFactory {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  /// The client URLs to use instead of the cluster's members.
  var endpoints: [String]?

  func client(_ endpoints: [String]? = nil, timeout: Duration = .seconds(5)) throws -> StoreClient {
    var connection = StoreConnection(plan, in: directory)
    (connection.endpoints, connection.timeout) = (
      endpoints ?? self.endpoints ?? connection.endpoints, timeout
    )
    return try StoreClient(connection, loop: loop)
  }

  /// Runs `body` with a new client, and closes the client afterward.
  func withStore<Value>(
    _ endpoints: [String]? = nil, timeout: Duration = .seconds(5),
    _ body: (HostStore) async throws -> Value
  ) async throws -> Value {
    let store = HostStore(try client(endpoints, timeout: timeout))
    return try await store.runAndClose { try await body(store) }
  }
}
