import Base
import EtcdAPI
import Objects
import ReconcilerRuntimeCore
import Testing

@Suite struct `A cold standby, which caches no objects until it leads` {
  private func start(on stage: ComponentHarness) -> Process {
    let leaderless = PodCountReconciler(name: "leaderless", electsLeader: false, prefix: "free")
    return stage.start([PodCountReconciler(prefix: "n"), leaderless]) { $0.isColdStandby = true }
  }

  private func objectCount(_ process: Process) -> Int? {
    process.component.status.informers.first { $0.collection == .nodes }?.objects
  }

  @Test func `a cold standby reports ready and watches only the election keys`() {
    let stage = ComponentHarness()
    let (leader, standby) = (start(on: stage), start(on: stage))
    stage.setDesiredCount(2)
    stage.advance(.seconds(30))
    #expect(stage.createdPodCount == 2 && objectCount(leader) == 3)
    #expect(
      standby.component.status.isReady && standby.watchCount == 1 && objectCount(standby) == 0)
  }

  @Test func `a cold standby lists all collections before it takes over`() {
    let stage = ComponentHarness()
    let (leader, standby) = (start(on: stage), start(on: stage))
    stage.setDesiredCount(700)
    stage.advance(.seconds(20))
    leader.isAlive = false
    stage.setDesiredCount(701)
    stage.setDesiredCount(1, on: "free")
    stage.advance(.seconds(11))
    #expect(standby.component.status.reconcilers.map(\.isActive) == [true, true])
    #expect(stage.createdPodCount == 702)
  }

  @Test func `a cold standby decodes a long list by page and acts only after the last page`() {
    let stage = ComponentHarness()
    let leader = start(on: stage)
    stage.setDesiredCount(700)
    stage.advance(.seconds(1))
    let standby = start(on: stage)
    standby.delivery = { call in
      if case .range(let request) = call, request.revision > 0 { .held } else { .immediate }
    }
    stage.advance(.seconds(1))
    leader.send(.stop)
    stage.advance(.seconds(1))
    #expect(objectCount(standby) == 500 && !standby.component.status.isReady)
    #expect(!standby.filler.isActive)
    standby.release()
    stage.advance(.seconds(1))
    #expect(objectCount(standby) == 701 && standby.filler.isActive && stage.createdPodCount == 700)
  }

  @Test func `a cold standby acts immediately if none of its reconcilers elects a leader`() {
    let stage = ComponentHarness()
    _ = stage.start([PodCountReconciler(electsLeader: false)]) { $0.isColdStandby = true }
    stage.setDesiredCount(2)
    stage.settle()
    #expect(stage.createdPodCount == 2)
  }
}
