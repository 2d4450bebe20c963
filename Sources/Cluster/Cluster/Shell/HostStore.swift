import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import Objects
import StoreClient

/// A store client with the reads that several commands share.
struct HostStore {
  let client: StoreClient

  init(_ client: StoreClient) {
    self.client = client
  }

  var objects: DirectObjectClient { DirectObjectClient(client: client) }

  /// Runs `body`, and closes the client even if it throws.
  func runAndClose<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      let value = try await body()
      await client.close()
      return value
    } catch {
      await client.close()
      throw error
    }
  }

  func records() async throws(StoreError) -> ClusterRecords {
    ClusterRecords(try await client.range(RangeRequest(prefix: ClusterRecords.prefix)))
  }
}
