import Base
import CLICore
import CommandKit
import EventLoop
import JSON
import Linux
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// The wait of `keelson apply --wait`. It prints each object's state whenever that changes.
struct ReadinessWait {
  let access: ObjectAccess
  let loop: EventLoop

  private static let pollInterval = Duration.milliseconds(200)
  /// Each explanation reads much of the cluster, so only this many are printed.
  private static let explanationsMax = 10

  /// Returns 0 if all objects became ready. Returns 1 as soon as one fails, or after the timeout.
  func run(for manifests: [Manifest], timeout: Duration) async throws -> Int32 {
    let start = Machine.now()
    var seen: Set<ObjectKey> = []
    var pending = manifests.map(\.key).filter { seen.insert($0).inserted }
    let applied = try await access.view(of: pending)
    let classes = try await lateBindingClasses()
    var printed: [ObjectKey: ObjectReadiness] = [:]
    var view = applied
    while true {
      var failed: [ObjectKey] = []
      pending.removeAll { key in
        let readiness =
          view[key].map { object in
            ObjectReadiness(
              key.kind, .object(object.json), applied: .object((applied[key] ?? object).json),
              lateBindingClasses: classes)
          } ?? .failed("deleted")
        if printed.updateValue(readiness, forKey: key) != readiness {
          printOutput("\(key.kind.printedName)/\(key.name) \(readiness.description)")
        }
        if case .failed = readiness { failed.append(key) }
        if case .done = readiness { return true }
        return false
      }
      if pending.isEmpty { return 0 }
      if !failed.isEmpty {
        return try await fail(
          "an applied object failed to become ready", explaining: failed, in: view)
      }
      if timeout > .zero, Machine.now() - start >= timeout {
        let problem = "timed out with \(pending.count) of \(seen.count) objects not ready"
        return try await fail(problem, explaining: pending, in: view)
      }
      try await loop.sleep(for: Self.pollInterval)
      view = try await access.view(of: pending)
    }
  }

  private func lateBindingClasses() async throws -> Set<String> {
    let classes = try await access.list(.storageClass, in: nil, skipsUnreadable: true).objects
    return Set(
      classes.filter { $0.json["volumeBindingMode"] == "WaitForFirstConsumer" }.map(\.meta.name))
  }

  private func fail(_ problem: String, explaining keys: [ObjectKey], in view: ClusterView)
    async throws -> Int32
  {
    printError("error: \(problem); the changes were not rolled back")
    for key in keys.prefix(Self.explanationsMax) {
      guard let object = view[key]?.named(as: key.kind) else { continue }
      printError(try await access.explanation(of: object).sentence)
    }
    return 1
  }
}
