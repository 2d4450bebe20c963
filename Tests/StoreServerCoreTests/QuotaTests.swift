import Base
import EtcdAPI
import KVStore
import Testing

@testable import StoreServerCore

@Suite struct `The store quota of each Kubernetes node` {
  private static let quota = 4 << 20
  private let node = ClientIdentity(commonName: "n1", organizations: ["node"])
  private let value = Bytes([UInt8](repeating: 1, count: 30_000))
  private let cluster: TestCluster
  private let leader: NodeID

  init() throws {
    cluster = try TestCluster { configuration in
      configuration.limits.quotaBytes = UInt64(Self.quota)
      configuration.certificateRoles = """
        {"roles":[{"name":"node","permissions":[
        {"key":"/nodes/{cn}/","prefix":true,"access":"readwrite"}]}]}
        """
    }
    leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
  }

  private func put(_ request: PutRequest, as identity: ClientIdentity) -> EtcdStatus? {
    let origin = cluster.send(leader, .put, request, as: identity)
    cluster.settle()
    return cluster.responses[origin]?.end
  }

  enum Writes: CaseIterable { case newKeys, oneKey, copiedValue, nested, concurrent }

  @Test(arguments: Writes.allCases)
  func `one node cannot fill the store`(writes: Writes) throws {
    #expect(put(PutRequest(key: "/nodes/n1/k", value: value), as: node) == .ok)
    for number in 0..<200 {
      let member = cluster.ids[number % 3]
      var request = PutRequest(key: Bytes("/nodes/n1/\(number)"), value: value)
      if writes == .oneKey || writes == .copiedValue { request.key = "/nodes/n1/k" }
      if writes == .copiedValue { (request.value, request.ignoreValue) = (Bytes(), true) }
      if writes == .nested {
        let inner = TxnRequest(success: [RequestOp(request: .put(request))])
        let outer = TxnRequest(success: [RequestOp(request: .txn(inner))])
        cluster.send(member, .transaction, outer, as: node)
      } else {
        cluster.send(member, .put, request, as: node)
      }
      if writes != .concurrent { cluster.advance(.milliseconds(100)) }
    }
    cluster.advance(.seconds(1))
    #expect(try cluster.stats(leader).sizeBytes < Self.quota * 3 / 4)
    let rejection = put(PutRequest(key: "/nodes/n1/more", value: value), as: node)
    #expect(rejection?.text.hasPrefix("node quota exceeded") == true)
    let other = ClientIdentity(commonName: "n2", organizations: ["node"])
    #expect(put(PutRequest(key: "/nodes/n2/k", value: value), as: other) == .ok)
  }

  @Test func `a node can write again after it deletes keys`() {
    let requests = (0..<10).map { PutRequest(key: Bytes("/nodes/n1/\($0)"), value: value) }
    let outcomes = requests.map { put($0, as: node) == .ok }
    #expect(outcomes.last == false)
    cluster.send(leader, .deleteRange, DeleteRangeRequest(key: "/nodes/n1/0"), as: node)
    cluster.advance(.seconds(1))
    #expect(put(requests[9], as: node) == .ok)
  }

  @Test func `a node holds a bounded number of leases`() {
    func grant(_ id: Int64) -> RequestOrigin {
      cluster.send(leader, .leaseGrant, LeaseGrantRequest(ttl: 5, id: id), as: node)
    }
    let calls = (1...1030).map(grant)
    cluster.advance(.seconds(6))
    let granted = calls.filter { cluster.responses[$0]?.end == .ok }
    #expect(granted.count == 1024)
    let afterExpiry = grant(2000)
    cluster.settle()
    #expect(cluster.responses[afterExpiry]?.end == .ok)
  }

  @Test func `a node can still report when others have filled the store`() throws {
    let root = ClientIdentity(commonName: "admin", organizations: ["root"])
    for number in 0..<150 { _ = put(PutRequest(key: Bytes("\(number)"), value: value), as: root) }
    for member in cluster.ids {
      let lease: LeaseGrantResponse = try cluster.call(
        member, .leaseGrant, LeaseGrantRequest(ttl: 10, id: 0), as: node)
      #expect(put(PutRequest(key: "/nodes/n1/heartbeat", lease: lease.id), as: node) == .ok)
      #expect(try cluster.stats(member).alarms.count == 1)
    }
    #expect(put(PutRequest(key: "k", value: "v"), as: root) == .noSpace)
  }
}
