import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Testing

@Suite struct `Writes that share a key` {
  /// Runs a process with one round trip to the store per millisecond, and counts the round trips.
  private func roundTrips(of process: Process, until isDone: () -> Bool) -> Int {
    var count = 0
    while !isDone(), count < 100 {
      process.stage.now = process.stage.now + .milliseconds(1)
      _ = process.turn()
      count += 1
    }
    return count
  }

  @Test func `30 Deployments of 10 take at most one and a half times as long under a quota`() throws
  {
    let counts = try [false, true].map { hasQuota in
      let stage = try Stage.withNamespaces()
      if hasQuota {
        try stage.create(.resourceQuota, "q", spec: ["hard": ["pods": "999", "cpu": "999"]])
      }
      let process = stage.start([DeploymentReconciler(), ReplicaSetReconciler(), QuotaReconciler()])
      stage.settle()
      for number in 0..<30 { try stage.create(.deployment, "d\(number)", replicas: 10) }
      return roundTrips(of: process) { stage.store.keys(under: "/registry/pods/").count == 300 }
    }
    #expect(counts[0] < 20)
    #expect(2 * counts[1] <= 3 * counts[0])
  }

  @Test(arguments: UInt64(0)..<8)
  func `quotas hold when transactions are reordered, lost and raced`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    let stage = try Stage.withNamespaces()
    try stage.create(.resourceQuota, "count", spec: ["hard": ["pods": "20"]])
    try stage.create(.resourceQuota, "cpu", spec: ["hard": ["cpu": "17"]])
    _ = stage.start([QuotaReconciler()])
    let process = stage.start([ReplicaSetReconciler()])
    stage.settle()
    process.carriage = { call in
      guard case .txn = call, random.chance(Ratio(1, in: 12)) else { return .prompt }
      return [.held, .held, .requestLost, .answerLost][random.below(4)]
    }
    for number in 0..<4 { try stage.create(.replicaSet, "s\(number)", replicas: 6) }
    for round in 0..<6 {
      _ = process.turn()
      try? stage.create(.pod, "direct\(round)", spec: Stage.podSpec)
      process.release()
      let pods = stage.objects(.pod).count
      #expect(pods <= 17)
      let used = try stage.object(.resourceQuota, "cpu").json["status"]?["used"]
      #expect(used == ["cpu": .string("\(pods)")])
    }
    process.carriage = { _ in .prompt }
    stage.pass(.seconds(1))
    #expect(stage.objects(.pod).count == 17)
  }

  @Test func `pods of one node that name the same Secret are dispatched together`() throws {
    let stage = try Stage.withNamespaces()
    let process = stage.start([Dispatcher()])
    stage.settle()
    let spec = Stage.podSpec.setting("nodeName", "n1").setting("imagePullSecrets", [["name": "s"]])
    for number in 0..<40 { try stage.create(.pod, "p\(number)", spec: spec) }
    let count = roundTrips(of: process) { stage.pods().count == 40 }
    #expect(count == 1)
    let grant = try #require(stage.store.keys(under: "/nodes/n1/grants/").first)
    #expect(try StoredObject(decoding: grant).json["pods"]?.array?.count == 40)
  }
}
