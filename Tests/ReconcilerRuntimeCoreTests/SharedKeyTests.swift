import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Reconcilers
import Testing

@Suite struct `Concurrent writes that update the same key` {
  /// Runs a process with one round trip to the store per millisecond, and counts the round trips.
  private func roundTrips(of process: Process, until isDone: () -> Bool) -> Int {
    var count = 0
    while !isDone(), count < 100 {
      process.harness.now = process.harness.now + .milliseconds(1)
      _ = process.runOnce()
      count += 1
    }
    return count
  }

  @Test func `a quota slows the creation of 30 Deployments of 10 pods by at most 50%`() throws {
    let counts = try [false, true].map { hasQuota in
      let harness = try ComponentHarness.withNamespaces()
      if hasQuota {
        try harness.create(.resourceQuota, "q", spec: ["hard": ["pods": "999", "cpu": "999"]])
      }
      let process = harness.start([
        DeploymentReconciler(), ReplicaSetReconciler(), QuotaReconciler(),
      ])
      harness.settle()
      for number in 0..<30 { try harness.create(.deployment, "d\(number)", replicas: 10) }
      return roundTrips(of: process) { harness.store.keys(under: "/registry/pods/").count == 300 }
    }
    #expect(counts[0] < 20)
    #expect(2 * counts[1] <= 3 * counts[0])
  }

  @Test(arguments: UInt64(0)..<8)
  func `quotas are never exceeded when transactions are reordered, lost or concurrent`(seed: UInt64)
    throws
  {
    var random = PRNG(seed: seed)
    let harness = try ComponentHarness.withNamespaces()
    try harness.create(.resourceQuota, "count", spec: ["hard": ["pods": "20"]])
    try harness.create(.resourceQuota, "cpu", spec: ["hard": ["cpu": "17"]])
    _ = harness.start([QuotaReconciler()])
    let process = harness.start([ReplicaSetReconciler()])
    harness.settle()
    process.delivery = { call in
      guard case .txn = call, random.randomBool(Probability(1, in: 12)) else { return .immediate }
      return [.held, .held, .requestLost, .responseLost][random.randomBelow(4)]
    }
    for number in 0..<4 { try harness.create(.replicaSet, "s\(number)", replicas: 6) }
    for round in 0..<6 {
      _ = process.runOnce()
      try? harness.create(.pod, "direct\(round)", spec: ComponentHarness.podSpec)
      process.release()
      let pods = harness.objects(.pod).count
      #expect(pods <= 17)
      let used = try harness.object(.resourceQuota, "cpu").json["status"]?["used"]
      #expect(used == ["cpu": .string("\(pods)")])
    }
    process.delivery = { _ in .immediate }
    harness.advance(.seconds(1))
    #expect(harness.objects(.pod).count == 17)
  }

  @Test func `pods that share a node and a Secret are sent to the node in one round trip`() throws {
    let harness = try ComponentHarness.withNamespaces()
    let process = harness.start([PodDispatcher()])
    harness.settle()
    let spec = ComponentHarness.podSpec.setting("nodeName", "n1").setting(
      "imagePullSecrets", [["name": "s"]])
    for number in 0..<40 { try harness.create(.pod, "p\(number)", spec: spec) }
    let count = roundTrips(of: process) { harness.pods().count == 40 }
    #expect(count == 1)
    let grant = try #require(harness.store.keys(under: "/nodes/n1/grants/").first)
    #expect(try StoredObject(decoding: grant).json["pods"]?.array?.count == 40)
  }
}
