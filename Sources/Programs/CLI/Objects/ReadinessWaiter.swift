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

/// Implements `keelson apply --wait`: polls the objects, and prints each change of readiness.
struct ReadinessWaiter {
  let client: ObjectClient
  let loop: EventLoop

  private static let pollIntervalMin = Duration.milliseconds(200)
  /// The maximum number of unready objects to diagnose. Each diagnosis reads much of the cluster.
  private static let explanationsMax = 10

  /// Returns 0 if all objects became ready. Returns 1 as soon as one fails, or after the timeout.
  func waitUntilReady(for keys: [ObjectKey], timeout: Duration) async throws -> Int32 {
    let start = Machine.now()
    var seen: Set<ObjectKey> = []
    var pending = keys.filter { seen.insert($0).inserted }
    let applied = try await readObjects(pending)
    var printed: [ObjectKey: ObjectReadiness] = [:]
    var view = applied
    while true {
      var failed: [ObjectKey] = []
      let classes = try await waitForFirstConsumerClasses(of: view.values)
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
        return try await reportFailure(
          "an applied object failed to become ready", explaining: failed, in: view)
      }
      if timeout > .zero, Machine.now() - start >= timeout {
        let problem = "timed out with \(pending.count) of \(seen.count) objects not ready"
        return try await reportFailure(problem, explaining: pending, in: view)
      }
      try await loop.sleep(for: max((Machine.now() - start).pollInterval, Self.pollIntervalMin))
      view = try await readObjects(pending)
    }
  }

  private func readObjects(_ keys: [ObjectKey]) async throws -> [ObjectKey: StoredObject] {
    var objects: [ObjectKey: StoredObject] = [:]
    for key in keys { objects[key] = try await client.object(key) }
    return objects
  }

  /// Returns the storage classes that bind a claim only when a pod uses it.
  private func waitForFirstConsumerClasses(of objects: some Sequence<StoredObject>) async throws
    -> Set<String>
  {
    let claims = objects.filter { $0.objectKey?.kind == .persistentVolumeClaim }
    guard !claims.isEmpty else { return [] }
    let mode = "WaitForFirstConsumer"
    do {
      let classes = try await client.objects(.storageClass, in: nil)
      return Set(classes.filter { $0.json["volumeBindingMode"]?.string == mode }.map(\.meta.name))
    } catch let rejection as WriteRejection where rejection.code == 403 {
      // A user with access only to a namespace cannot read storage classes. Use the claims' events
      // instead, which have the binding mode as their reason.
      var waiting: Set<String> = []
      for namespace in Set(claims.map(\.meta.namespace)) {
        let events = try await client.objects(.event, in: namespace).map { CoreV1.Event($0) }
        waiting.formUnion(events.filter { $0.reason == mode }.map(\.involvedObject.uid))
      }
      return Set(
        claims.filter { waiting.contains($0.meta.uid) }
          .compactMap { CoreV1.PersistentVolumeClaim($0).spec.storageClassName })
    }
  }

  private func reportFailure(
    _ problem: String, explaining keys: [ObjectKey], in view: [ObjectKey: StoredObject]
  ) async throws -> Int32 {
    printError("error: \(problem); the changes were not rolled back")
    for key in keys.prefix(Self.explanationsMax) {
      guard let object = view[key]?.withKindName(as: key.kind) else { continue }
      printError(try await client.diagnose(object).sentence)
    }
    return 1
  }
}

extension Duration {
  /// The polling interval after waiting for this long: a tenth of it, from 20 ms to 1 s.
  var pollInterval: Duration { min(max(self / 10, .milliseconds(20)), .seconds(1)) }
}
