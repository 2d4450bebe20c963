import AddOnBundles
import Base
import ClusterCore
import EtcdAPI
import JSON
import KubeClientCore
import StoreClient

extension HostStore {
  func addOnRecords() async throws -> [AddOnRecord] {
    AddOnRecord.all(in: try await client.range(RangeRequest(prefix: AddOnRecord.keyPrefix)).kvs)
  }
}
