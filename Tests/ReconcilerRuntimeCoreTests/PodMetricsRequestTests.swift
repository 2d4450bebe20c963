import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

/// Requests usage whenever it is reconciled without it. With usage, it writes a key that is named
/// after the number of responses that it remembers.
private struct UsageRequester: Reconciler {
  let name = "asker"
  let electsLeader = true
  let collections: [Objects.KeyCollection] = [.nodes]

  func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    [.everything]
  }

  func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> ReconcilePlan
  {
    guard context.podMetrics != nil else {
      return .requestingPodMetrics(PodMetricsRequest(namespace: "a", selector: .everything))
    }
    let count = (context.savedState as? Int ?? 0) + 1
    context.savedState = count
    return ReconcilePlan([
      WriteStep([.put(.desiredPod(node: "n1", uid: "\(count)"), JSONObject(), from: nil)])
    ])
  }
}

@Suite struct `Reconcilers that request pod metrics` {
  private let harness = ComponentHarness()
  private let process: Process

  init() {
    process = harness.start([UsageRequester()])
    harness.settle()
  }

  private var counts: [Character] { harness.pods().compactMap(\.key.text.last) }

  private func respond(_ number: Int) {
    process.send(.usage(process.tickets[number], .measured([])))
    harness.settle()
  }

  @Test func `each metrics response is delivered once, with the reconciler's saved state`() {
    harness.setDesiredCount(1)
    harness.settle()
    #expect(process.tickets.count == 1)
    respond(0)
    #expect(counts == ["1"])
    respond(1)
    #expect(counts == ["1", "2"])
  }

  @Test func `a rejected write is retried with the same metrics and the earlier saved state`() {
    process.rejection = { if case .txn = $0 { .permissionDenied } else { nil } }
    respond(0)
    process.rejection = { _ in nil }
    harness.advance(.seconds(1))
    #expect(counts == ["1"])
  }

  @Test func `a metrics response from an earlier leadership term is not delivered`() {
    process.isPaused = true
    harness.advance(.seconds(30))
    process.isPaused = false
    harness.advance(.seconds(5))
    respond(0)
    #expect(counts.isEmpty)
    respond(1)
    #expect(counts == ["1"])
  }
}
