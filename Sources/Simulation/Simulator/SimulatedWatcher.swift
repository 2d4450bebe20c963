import Base
import EtcdAPI
import StoreClientCore

/// A simulated watcher that uses the real client, which resumes the watch after a lost connection.
struct SimulatedWatcher {
  let request: WatchCreateRequest
  var random: PRNG
  var client: SimulatedClient?
  var nextWatch: UInt64 = 0

}

extension SimulationWorld {
  func openWatch(_ number: Int) {
    let hosts = Array(hosts.indices)
    watchers[number].client = SimulatedClient(
      world: self, SimulatedClient.Options(hosts: hosts, first: random.randomBelow(hosts.count)),
      random: random.fork()
    ) { [unowned self] report in
      guard case .delivered(_, let result) = report else { return }
      recordDelivery(result, to: number)
    }
    startWatch(number, from: 1)
    queue.schedule(.moveWatch(watcher: number), after: .milliseconds(500))
  }

  private func startWatch(_ number: Int, from revision: Int64) {
    watchers[number].nextWatch += 1
    var request = watchers[number].request
    request.startRevision = revision
    watchers[number].client?.handle(.watch(StoreWatchID(watchers[number].nextWatch), request))
  }

  /// Periodically breaks a watcher's connections, so that every member serves part of each watch.
  func forceWatchReconnect(_ number: Int) {
    guard !isFaultFree else { return }
    watchers[number].client?.breakConnections()
    queue.schedule(
      .moveWatch(watcher: number),
      after: .milliseconds(200 + watchers[number].random.randomBelow(6_000)))
  }

  private func recordDelivery(_ result: Result<WatchBatch, StoreError>, to number: Int) {
    switch result {
    case .success(let batch):
      counters.events += batch.events.count
      let run = history.watches[number].runs.count - 1
      history.watches[number].runs[run].deliveries.append(
        WatchRecord.WatchDelivery(
          at: queue.now, events: batch.events,
          progress: batch.isProgress ? batch.header.revision : nil))
    case .failure(.compacted(let oldest)):
      history.watches[number].runs.append(WatchRecord.ContiguousDeliveries(start: oldest))
      startWatch(number, from: oldest)
    case .failure(let error):
      violations.append("watcher \(number) is cancelled: \(error)")
    }
  }
}
