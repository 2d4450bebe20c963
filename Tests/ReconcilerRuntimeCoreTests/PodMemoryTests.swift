import Base
import EtcdAPI
import JSON
import Objects
import Reconcilers
import Testing

@testable import ReconcilerRuntimeCore

@Suite struct `Pods that are held as text` {
  /// Runs pods whose reports change at long intervals, and returns the values that were written.
  private func writtenValues(largeClusterPodCount: Int) throws -> [Bytes] {
    let harness = try ComponentHarness.withNamespaces()
    let process = harness.start([PodDispatcher(), PodStatusReconciler()]) {
      $0.largeClusterPodCount = largeClusterPodCount
    }
    harness.store.put(.heartbeat("n1"), Bytes())
    let spec = ComponentHarness.podSpec.setting("nodeName", "n1")
    for number in 0..<5 { try harness.create(.pod, "p\(number)", spec: spec) }
    harness.settle()
    var random = PRNG(seed: 1)
    for restarts in 0..<20 {
      let name = "p\(random.randomBelow(5))"
      let uid = try harness.object(.pod, name).meta.uid
      let report = """
        {"metadata":{"name":"\(name)","namespace":"team","uid":"\(uid)"},"status":{"phase":\
        "Running","containerStatuses":[{"name":"c","ready":true,"restartCount":\(restarts),\
        "image":"i","imageID":"","state":{"running":{"startedAt":"2023-01-01T00:00:00Z"}}}]}}
        """
      harness.store.put(.actualPod(node: "n1", uid: uid), Bytes(report))
      harness.settle()
      #expect(try harness.object(.pod, name).pod?.phase == .running)
      #expect((process.component.podTrees.count > 0) == (largeClusterPodCount == 0))
      harness.advance(ObjectTreeCache.reparsedRetention + ObjectTreeCache.retention)
      #expect(process.component.podTrees.count == 0)
    }
    return harness.store.history.flatMap(\.events).compactMap { $0.kv?.value }
  }

  @Test func `reconcilers write the same values as with parsed pods`() throws {
    #expect(try writtenValues(largeClusterPodCount: 0) == writtenValues(largeClusterPodCount: .max))
  }
}
