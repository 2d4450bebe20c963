import EventLoop
public import KeelsonStore
import StoreClient

extension Store {
  /// Creates an empty store in this process, for tests. It opens no socket and no file.
  ///
  /// It applies requests with the code of a real member, so revisions, transactions, watches and
  /// leases behave the same. Reconcilers and locks work on it.
  public static func inMemory() async throws(Failure) -> Store {
    try await Store { loop in
      try StoreClient(connector: InMemoryConnector(loop: loop), loop: loop)
    }
  }
}
