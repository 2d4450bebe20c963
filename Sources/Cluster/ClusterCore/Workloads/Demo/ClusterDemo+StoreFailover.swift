import Base
import EtcdAPI

extension ClusterDemo {
  /// Kills the store's leader during writes, and checks that none is lost.
  var killStoreLeader: HostStep {
    let observe: HostStep = [
      .heading("Killing the store's leader during writes:"), .store(.readStatus),
      .store(.readMembers), .process(.read(plan.members.map(\.name))),
    ]
    return observe.then { host in
      guard let leader = host.store.members.first(where: { $0.id == host.store.status.leader }),
        let process = host.processes[leader.name]
      else {
        throw CommandError(
          "cannot run the leader failover demo: the store has no leader",
          advice: "run 'keelson status' for details")
      }
      let failover = timing([killLeader(process, "member \(leader.name)"), write(20)]) { gap in
        [
          .forEach(21..<40, write),
          .report("writes", "resumed after \(formatSeconds(gap)) s; 40 acknowledged"),
          record(gap, as: "writes resumed after the store's leader was killed"),
        ]
      }
      let recovery: HostStep = [
        failover, .forEach(0..<40, verifyWrite), .report("reads", "no acknowledged write was lost"),
        HostReadiness(plan).awaitProcess(leader.name),
        .report("member \(leader.name)", "restarted by the cluster supervisor"),
      ]
      let timed = timing(recovery) { record($0, as: "killed member rejoined the cluster") }
      return .withStore(of: plan, timeout: .seconds(1), [.forEach(0..<20, write), timed])
    }
  }

  /// Retrying is safe, because the same key gets the same value.
  private func write(_ number: Int) -> HostStep {
    let put = PutRequest(key: Bytes("/demo/\(number)"), value: Bytes("\(number)"))
    return .store(.commit(TxnRequest(success: [RequestOp(request: .put(put))])))
      .retrying(within: .seconds(10), every: .milliseconds(20))
      .withContext("the store is not accepting writes", advice: "run 'keelson status' for details")
  }

  private func verifyWrite(_ number: Int) -> HostStep {
    .read(key: Bytes("/demo/\(number)")).check {
      guard $0.store.range.kvs.first?.value == Bytes("\(number)") else {
        throw CommandError(
          "the leader failover demo failed: the store acknowledged test write \(number), "
            + "but the value is missing or different")
      }
    }
  }
}
