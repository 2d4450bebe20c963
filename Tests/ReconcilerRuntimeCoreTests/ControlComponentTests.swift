import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerRuntimeCore
import Testing

@Suite struct `A control plane component that runs reconcilers` {
  @Test func `a component lists objects, becomes the leader, plans and commits`() {
    let stage = ComponentHarness()
    stage.setDesiredCount(3)
    let process = stage.start()
    stage.settle()
    #expect(stage.pods().count == 3)
    #expect(process.component.status.isReady)
    let status = process.component.status.reconcilers[0]
    #expect(status.isLeading && status.isActive)
    #expect(status.counters.commits == 3)
    stage.setDesiredCount(1)
    stage.settle()
    #expect(stage.pods().count == 1)
    #expect(stage.createdPodCount == 3)
  }

  @Test func `a component reads nothing while nothing changes`() {
    let stage = ComponentHarness()
    stage.setDesiredCount(3)
    _ = stage.start()
    _ = stage.start()
    stage.advance(.seconds(5))
    let (ranges, revision) = (stage.store.ranges, stage.store.revision)
    stage.advance(.seconds(3600))
    #expect(stage.store.ranges == ranges)
    #expect(stage.store.revision == revision)
  }

  @Test func `a component schedules its timer again if the timer fires early`() {
    var component = ControlComponent(
      ControlComponent.Configuration(identity: "p", reconcilers: [], entropy: 1))
    var effects: [ControlComponent.Effect] = []
    func moment(_ milliseconds: Int64) -> ClockReading {
      ClockReading(
        instant: Instant(nanoseconds: milliseconds * 1_000_000),
        wall: WallTime(milliseconds: milliseconds))
    }
    component.step([.start], at: moment(0), into: &effects)
    guard case .store(.call(let list, .range))? = effects.first else {
      return #expect(Bool(false), "a list")
    }
    effects = []
    component.step(
      [.store(.completed(list, .rejected(.permissionDenied)))], at: moment(0), into: &effects)
    guard case .wake(let due)? = effects.last else { return #expect(Bool(false), "a wake") }
    effects = []
    component.step([.tick], at: moment(1), into: &effects)
    #expect(effects == [.wake(at: due)])
    effects = []
    // A step without events does not request the tick again.
    component.step([], at: moment(2), into: &effects)
    #expect(effects == [])
  }
}
