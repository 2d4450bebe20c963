import Base
import EtcdAPI
import Objects
import ReconcilerRuntimeCore
import Testing

@Suite struct `A cold standby` {
  private func start(on stage: Stage) -> Process {
    let leaderless = Filler(name: "leaderless", electsLeader: false, prefix: "free")
    return stage.start([Filler(prefix: "n"), leaderless]) { $0.isColdStandby = true }
  }

  private func objectCount(_ process: Process) -> Int? {
    process.component.status.informers.first { $0.collection == .nodes }?.objects
  }

  @Test func `is ready, and watches only the elections`() {
    let stage = Stage()
    let (leader, standby) = (start(on: stage), start(on: stage))
    stage.want(2)
    stage.pass(.seconds(30))
    #expect(stage.podsMade == 2 && objectCount(leader) == 3)
    #expect(
      standby.component.status.isReady && standby.watchCount == 1 && objectCount(standby) == 0)
  }

  @Test func `lists everything before it takes over`() {
    let stage = Stage()
    let (leader, standby) = (start(on: stage), start(on: stage))
    stage.want(700)
    stage.pass(.seconds(20))
    leader.isAlive = false
    stage.want(701)
    stage.want(1, on: "free")
    stage.pass(.seconds(11))
    #expect(standby.component.status.reconcilers.map(\.isActing) == [true, true])
    #expect(stage.podsMade == 702)
  }

  @Test func `decodes a long list page by page, and acts only after the last one`() {
    let stage = Stage()
    let leader = start(on: stage)
    stage.want(700)
    stage.pass(.seconds(1))
    let standby = start(on: stage)
    standby.carriage = { call in
      if case .range(let request) = call, request.revision > 0 { .held } else { .prompt }
    }
    stage.pass(.seconds(1))
    leader.send(.stop)
    stage.pass(.seconds(1))
    #expect(objectCount(standby) == 500 && !standby.component.status.isReady)
    #expect(!standby.filler.isActing)
    standby.release()
    stage.pass(.seconds(1))
    #expect(objectCount(standby) == 701 && standby.filler.isActing && stage.podsMade == 700)
  }

  @Test func `acts at once if none of its reconcilers has a leader`() {
    let stage = Stage()
    _ = stage.start([Filler(electsLeader: false)]) { $0.isColdStandby = true }
    stage.want(2)
    stage.settle()
    #expect(stage.podsMade == 2)
  }
}
