import Base
import EtcdAPI
import Protobuf
import Raft
import StoreServerCore

/// A disk fault in an otherwise healthy cluster, with a time limit for the store's reaction.
enum DiskFaultScenario {
  /// Every log sync takes 1.2 s. A lease that is not renewed must expire within its TTL plus 10 s.
  case allSlow
  /// One disk of three hangs. Within 5 s only that member is unready, and another one leads.
  case oneHung
}

extension SimulationWorld {
  func run(_ scenario: DiskFaultScenario) {
    switch scenario {
    case .allSlow: runWithSlowDisks()
    case .oneHung: runWithHungDisk(of: random.pick(hosts))
    }
  }

  private func runWithSlowDisks() {
    nextLease += 1
    let (lease, seconds) = (nextLease, Int64(3))
    call(.leaseGrant(LeaseGrantRequest(ttl: seconds, id: lease)), at: 0)
    for host in hosts { host.logSyncDelay = .milliseconds(1_200) }
    sendWrites(for: .seconds(seconds + 10))
    let response = call(.leaseTimeToLive(LeaseTimeToLiveRequest(id: lease)), at: 0)
    if case .leaseTimeToLive(let timeToLive)? = response, timeToLive.ttl >= 0 {
      violations.append("on slow disks, a lease of \(seconds) s still exists 10 s after its TTL")
    }
  }

  private func runWithHungDisk(of hung: SimulatedHost) {
    setDiskHung(true, of: hung)
    sendWrites(for: .seconds(5))
    for host in hosts {
      guard let stats = host.member?.stats else { continue }
      let isReady = stats.isReady && stats.stall == nil
      if isReady == (host === hung) || (host === hung && stats.role == .leader) {
        violations.append(
          "5 s after the disk of \(hung.name) hung, \(host.name) is a "
            + "\(stats.role) and \(isReady ? "ready" : "not ready")")
      }
      if host !== hung { call(.put(PutRequest(key: "disk", value: "hung")), at: host.number) }
    }
    setDiskHung(false, of: hung)
    sendWrites(for: .seconds(2))
    call(.put(PutRequest(key: "disk", value: "back")), at: hung.number)
  }

  /// Sends five small writes per second, and does not wait for the responses.
  private func sendWrites(for duration: Duration) {
    let end = queue.now + duration
    let body = PutRequest(key: "disk", value: "v").encoded
    while queue.now < end, violations.isEmpty {
      sendRequest(.put, body, from: .unowned)
      runUntil(min(end, queue.now + .milliseconds(200)))
    }
  }
}
