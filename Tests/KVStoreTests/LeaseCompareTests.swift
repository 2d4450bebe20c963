import Base
import EtcdAPI
import KVStore
import Testing

/// Compares on a key's lease (etcd applyCompare). The fences of lease holders depend on them.
@Suite struct `Compares of leases` {
  @Test(arguments: ["", "x"])
  func `a lease compare holds only for the key's own lease`(value: String) throws {
    let store = Store()
    let id: Int64 = 0x3466_a89e_1ef2_c3e7
    let grant: LeaseGrantResponse = try store.apply(
      .leaseGrant, LeaseGrantRequest(ttl: 10, id: id))
    #expect(grant.id == id)
    let _: PutResponse = try store.apply(
      .put, PutRequest(key: "k", value: Bytes(value), lease: id))
    for (compared, holds) in [(id, true), (0, false), (id + 1, false)] {
      let response: TxnResponse = try store.apply(
        .transaction,
        TxnRequest(
          compare: [Compare(target: .lease, key: "k", targetUnion: .lease(compared))],
          success: [RequestOp(request: .put(PutRequest(key: "other", value: "1")))]))
      #expect(response.succeeded == holds)
    }
  }
}
