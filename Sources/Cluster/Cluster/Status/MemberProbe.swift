import Base
import ClusterCore
import EtcdAPI
import StoreClient

/// The result of querying one store member directly. The query needs no quorum.
struct MemberProbe: Sendable {
  var health: MemberHealth
  /// The Raft membership as the member knows it, or nil if it did not respond.
  private(set) var memberList: [Member]?

  init(_ name: String, host: String, url: String, _ access: StoreClientFactory) async {
    health = MemberHealth(name: name, host: host, url: url)
    let client: StoreClient
    do {
      client = try access.client([url], timeout: ClusterStatus.timeout)
    } catch {
      health.failure = "\(error)"
      return
    }
    async let servesReads = Self.servesReads(client)
    async let list = try? client.memberList(linearizable: false).members
    do throws(StoreError) {
      health.update(from: try await client.status())
    } catch .timedOut(let cause) {
      health.failure = cause?.reason ?? MemberHealth.slowResponse
    } catch {
      health.failure = "\(error)"
    }
    (health.servesReads, memberList) = await (servesReads, list)
    if health.failure != nil { health.servesReads = false }
    await client.close()
  }

  /// A member that receives from the leader but cannot send to it has a normal status. Only a
  /// linearizable read shows the fault.
  private static func servesReads(_ client: StoreClient) async -> Bool {
    do throws(StoreError) {
      _ = try await client.get(ClusterRecords.prefix)
      return true
    } catch {
      // A member checks alarms and permissions after it has confirmed the quorum.
      guard case .status(let status) = error else { return false }
      return ![EtcdStatus.noLeader.code, EtcdStatus.deadlineExceeded.code].contains(status.code)
    }
  }
}
