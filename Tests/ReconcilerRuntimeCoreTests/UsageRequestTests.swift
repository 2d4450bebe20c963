import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

/// Asks for usage whenever it is planned without an answer. With one, it writes a key that is named
/// after the number of answers that it remembers.
private struct Asker: Reconciler {
  let name = "asker"
  let electsLeader = true
  let collections: [Objects.Collection] = [.nodes]

  func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    [.everything]
  }

  func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    guard context.usage != nil else {
      return .asking(UsageRequest(namespace: "a", selector: .everything))
    }
    let count = (context.memory as? Int ?? 0) + 1
    context.memory = count
    return Plan([Step([.put(.desiredPod(node: "n1", uid: "\(count)"), JSONObject(), from: nil)])])
  }
}

@Suite struct `A plan that asks for usage` {
  private let stage = Stage()
  private let process: Process

  init() {
    process = stage.start([Asker()])
    stage.settle()
  }

  private var counts: [Character] { stage.pods().compactMap(\.key.text.last) }

  private func answer(_ number: Int) {
    process.send(.usage(process.tickets[number], .measured([])))
    stage.settle()
  }

  @Test func `asks once, gets each answer once, and finds its memory again`() {
    stage.want(1)
    stage.settle()
    #expect(process.tickets.count == 1)
    answer(0)
    #expect(counts == ["1"])
    answer(1)
    #expect(counts == ["1", "2"])
  }

  @Test func `keeps the answer and not the memory when its write is refused`() {
    process.refusals = { if case .txn = $0 { .permissionDenied } else { nil } }
    answer(0)
    process.refusals = { _ in nil }
    stage.pass(.seconds(1))
    #expect(counts == ["1"])
  }

  @Test func `gets no answer of an earlier term`() {
    process.isPaused = true
    stage.pass(.seconds(30))
    process.isPaused = false
    stage.pass(.seconds(5))
    answer(0)
    #expect(counts.isEmpty)
    answer(1)
    #expect(counts == ["1"])
  }
}
