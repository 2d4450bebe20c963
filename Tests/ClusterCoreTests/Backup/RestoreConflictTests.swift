import Base
import ClusterCore
import Testing

private func time(_ seconds: Int64) -> WallTime {
  WallTime(milliseconds: 1_800_000_000_000 + seconds * 1000)
}

@Suite struct `The original cluster after its backup is restored elsewhere` {
  @Test(arguments: [(11, 10, true), (9, 10, false), (29, 3600, false), (30, 3600, true)])
  func `after a restore, the original cluster keeps running unless it has just started`(
    uptime: Int, age: Int, keepsRunning: Bool
  ) {
    var conflict = RestoreConflict()
    let restore = RestoreConflict.restoreTime(age: Int64(age), now: time(0))
    conflict.recordClusterServing(uptime: .seconds(uptime), restore: restore, now: time(0))
    #expect(RestoreConflict(conflict.json).wasClusterServing(since: restore) == keepsRunning)
  }

  @Test func `the flag --ignore-restore applies only to earlier restores`() {
    var conflict = RestoreConflict()
    conflict.ignoreRestore(now: time(0))
    #expect(
      conflict.wasClusterServing(since: time(-5)) && !conflict.wasClusterServing(since: time(5)))
  }

  @Test(arguments: [nil, -1, .min, .max] as [Int64?])
  func `the original cluster does not stop for a restore of unknown age`(age: Int64?) {
    var conflict = RestoreConflict()
    conflict.lastServingTime = time(-86_400)
    #expect(conflict.wasClusterServing(since: RestoreConflict.restoreTime(age: age, now: time(0))))
  }

  @Test func `a duplicate cluster from a restore is reported until it has stopped`() {
    var conflict = RestoreConflict()
    let address = IPv4Address(bits: 0xC000_0201)
    for second in Int64(0)...100 {
      conflict.recordOtherCluster(at: address, now: time(second))
      #expect(RestoreConflict(conflict.json).otherClusterAddress(at: time(second + 15)) == address)
    }
    #expect(conflict.otherClusterAddress(at: time(130)) == nil)
  }
}
