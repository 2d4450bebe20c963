import Base
import EtcdAPI
import Testing

@testable import ClusterCore

@Suite struct `Restarts and upgrades after failures` {

  @Test(arguments: ["store.readRoles", "store.read"])
  func `a restart continues if a store request fails`(name: String) throws {
    let host = try JobTestHost()
    host.script = { effect, _ in
      guard effect.name == name else { return false }
      throw StoreError.timedOut(cause: nil)
    }
    try host.run(HostUpgrade(host.plan).restartComponents)
  }

  @Test func `a repeated upgrade waits for the component that failed in the first one`() throws {
    let host = try JobTestHost()
    host.installNewVersion()
    host.script = { effect, _ in effect.name == "peer.probeAPIServer" }
    _ = try host.failure(of: HostUpgrade(host.plan).apply)
    _ = try? host.run(HostUpgrade(host.plan).apply)
    #expect(host.stopped == [])
  }

  @Test func `repeated triggers do not postpone a job forever`() {
    let job = HostJob("x", []).with {
      ($0.triggers, $0.firstDelay, $0.triggerDelay) = ([.keys], .seconds(2), .seconds(2))
    }
    var (core, clock) = (HostCore([job], state: JobTestHost.emptyState), JobTestHost.start)
    var effects: [HostCore.Effect] = []
    for _ in 0..<100 {
      clock.instant = clock.instant + .seconds(1)
      core.step([.triggered(.keys)], at: clock, into: &effects)
    }
    let runs = effects.count { if case .run = $0 { true } else { false } }
    #expect(runs > 0)
  }
}
