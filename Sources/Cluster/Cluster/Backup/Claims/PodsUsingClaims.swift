import Base
import ClusterCore
import CommandKit
import EventLoop
import JSON
import Linux
import Objects
import ReconcilerKit
import Registry

/// The pods that use, or are about to use, a set of claims.
struct PodsUsingClaims {
  let claims: [ClaimName]
  let store: HostStore

  static func displayName(of pod: StoredObject) -> String {
    "\(pod.meta.namespace)/\(pod.meta.name)"
  }

  func list() async throws -> [StoredObject] {
    var pods: [StoredObject] = []
    for namespace in Set(claims.map(\.namespace)).sorted() {
      pods += try await store.objects.list(.pod, in: namespace).objects.filter { pod in
        pod.pod?.isTerminal == false && Self.node(of: pod) != nil
          && Self.claims(of: pod).contains(where: claims.contains)
      }
    }
    return pods
  }

  static func claims(of pod: StoredObject) -> [ClaimName] {
    (pod.pod?.claims ?? []).map { ClaimName(namespace: pod.meta.namespace, name: $0) }
  }

  /// Deletes the pods and waits until their nodes have stopped them, except for pods on
  /// `lostNodes`. The caller must have blocked the scheduling of new pods that use the volumes.
  func stopPods(lostNodes: Set<String>, loop: EventLoop, steps: StepPrinter) async throws {
    var deadline = Machine.now()
    var deleted: Set<String> = []
    while case let pods = try await list(), let first = pods.first {
      for pod in pods where deleted.insert(pod.meta.uid).inserted {
        // Fail if pods keep being recreated. A pod that sets `nodeName` bypasses the scheduler, so
        // blocking the scheduling does not keep it from starting.
        guard deleted.count <= 3 * pods.count + 10, pod.meta.controller != nil else {
          throw CommandError(
            "new pods such as \(Self.displayName(of: pod)) are using the volume",
            advice: "scale their workload to 0, then run the command again")
        }
        let isLost = Self.node(of: pod).map(lostNodes.contains) == true
        try await store.objects.delete(pod: pod, graceSeconds: isLost ? 0 : nil)
        steps.printStep("pod", "deleting \(Self.displayName(of: pod))")
        let grace = pod.json["spec"]?["terminationGracePeriodSeconds"]?.int64 ?? 30
        deadline = max(deadline, Machine.now() + .seconds(min(max(grace, 0), 86_400) + 60))
      }
      guard Machine.now() < deadline else {
        throw CommandError(
          "the pod \(Self.displayName(of: first)) has not stopped",
          advice: "see 'keelson why pod/\(first.meta.name) -n \(first.meta.namespace)'")
      }
      try await loop.sleep(for: .milliseconds(200))
    }
  }

  private static func node(of pod: StoredObject) -> String? {
    pod.json["spec"]?["nodeName"]?.string.flatMap { $0.isEmpty ? nil : $0 }
  }
}
