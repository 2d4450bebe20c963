import Base
import JSON
import KubeClientCore
import Testing

@testable import MesosCore

@Suite struct `The history of deployments` {
  private let retainedCount = 3
  private let ids = ["/a", "/b", "/g/c", "/g/d", "/g/h/e"].compactMap { PathID($0) }

  @Test(arguments: 0..<UInt64(10))
  func `deleting any obsolete deployments preserves the retained history`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    var stored: [Deployment] = []
    var trees = [AppTree()]
    for number in 1...60 {
      let draft = try edit(DeploymentHistory(stored), &random)
      var deployment = try Deployment(
        object: Deployment(number: number, of: draft).createWrite.body)
      if number != 20 { deployment.phase = .succeeded }
      trees.append(draft.tree)
      stored.append(deployment)
      let deleted = DeploymentHistory(stored, limit: retainedCount).obsolete.filter { _ in
        random.randomBelow(2) == 0
      }
      stored.removeAll(where: deleted.contains)

      let history = DeploymentHistory(stored, limit: retainedCount)
      for past in max(number - retainedCount, 0)...number {
        #expect(history.historyUpToDeployment(past).tree == trees[past])
      }
      for id in history.running.flatMap(\.changedIDs) {
        #expect(history.historyUpToDeployment(19).tree.apps[id] == trees[19].apps[id])
      }
    }
    #expect(stored.count < 20)
  }

  private func edit(_ history: DeploymentHistory, _ random: inout PRNG) throws -> AppTreeDraft {
    var draft = history.makeAppTreeDraft(at: WallTime(milliseconds: 1000))
    for _ in 0...random.randomBelow(2) {
      let id = ids[random.randomBelow(ids.count)]
      switch random.randomBelow(6) {
      case 0: draft.removeAppOrGroup(id.parent)
      case 1: draft.removeAppOrGroup(id)
      default:
        try draft.putApp(id, ["cmd": .optionalString(random.randomBelow(3))], isPartial: false)
      }
    }
    return draft
  }
}
