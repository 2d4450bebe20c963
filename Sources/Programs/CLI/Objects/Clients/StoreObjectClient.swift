import Base
import CommandKit
import Daemons
import EtcdAPI
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import Schemas
import StoreClient

/// Runs object commands directly on the store.
struct StoreObjectClient: ObjectClient {
  let access: DirectObjectClient
  let values: FlagValues
  /// Set if `$KUBECONFIG` selects another cluster.
  let mismatch: KubeconfigClusterMismatch?

  private static let attemptsMax = 5

  /// The value of `--namespace`. The kubeconfig context is ignored, as in earlier releases, so that
  /// existing scripts keep their target.
  var namespace: String {
    let name = values.text("namespace")
    if case let other = contextNamespace, other != name {
      printError("Note: using the namespace \(name), not \(other) of the kubeconfig; pass -n.")
    }
    return name
  }

  var contextNamespace: String {
    guard !values.isGiven("namespace"), values.text("endpoints").isEmpty,
      let context = try? values.kubeconfigContext(fallsBackToUserFile: false)
    else { return values.text("namespace") }
    return context.namespace
  }

  func customResourceDefinitions() async throws -> ClusterView { try await access.readCRDs() }

  func read(_ key: ObjectKey) async throws -> (object: StoredObject?, revision: Int64) {
    let read = try await access.client.range(RangeRequest(key: StoreKey.object(key).bytes))
    return (try read.kvs.first.map(DirectObjectClient.decodeObject), read.header?.revision ?? 0)
  }

  func list(_ kind: Kind, in namespace: String?, skipsUnreadable: Bool) async throws -> (
    objects: [StoredObject], revision: Int64
  ) {
    try await access.list(kind, in: namespace, skipsUnreadable: skipsUnreadable)
  }

  func watch(
    _ kind: Kind, in namespace: String?, after revision: Int64, onChange: (StoredObject) -> Void
  ) async throws {
    for try await batch in access.watch(kind, in: namespace, after: revision) {
      for event in batch.events {
        let kv = event.type == .put ? event.kv : event.prevKv
        if let object = kv.flatMap(DirectObjectClient.decodeObjectOrWarn) { onChange(object) }
      }
    }
  }

  func apply(
    _ manifests: [Manifest], mode: ManifestApplyPlanner.Mode, fieldManager: String?,
    onApplied: (Manifest, ManifestApplyPlanner.ApplyResult) -> Void
  ) async throws {
    mismatch?.confirmOrExit()
    var applier = ManifestApplier(access: access)
    (applier.mode, applier.fieldManager) = (mode, fieldManager)
    try await applier.run(manifests, onApplied)
  }

  func diagnose(_ object: StoredObject) async throws -> ObjectDiagnosis {
    let explanation = try await access.explainStatus(
      of: object, scheduling: values.loadSchedulerConfiguration())
    return ObjectDiagnosis(
      sentence: explanation.sentence, details: explanation.details,
      hasCause: explanation.chain.count > 1 || explanation.suggestion != nil)
  }

  func plan(_ request: ForecastRequest) async throws -> JSONValue {
    try await request.evaluate(on: access, scheduling: values.loadSchedulerConfiguration())
  }

  // MARK: - Deleting

  func delete(_ key: ObjectKey, options: DeleteOptions) async throws -> String? {
    mismatch?.confirmOrExit()
    if try await access.deleteIfUnreadable(key) { return "" }
    for _ in 0..<Self.attemptsMax {
      let namespace = key.namespace.isEmpty ? [] : [ObjectKey(.namespace, name: key.namespace)]
      var view = try await access.readViewWithParams(
        of: [key] + namespace + [key.kind.custom?.definition.object.objectKey].compactMap { $0 },
        below: ObjectRegistry.ruleCollections.map(\.prefix))
      guard let object = view[key] else { return nil }
      try await readContainedObjects(of: key, into: &view)
      guard
        let transaction = try await transaction(
          for: WriteStep([.delete(object, options)]), in: view)
      else { continue }
      for warning in transaction.warnings { printError("Warning: \(warning)") }
      // The object is already being deleted.
      if transaction.writes.isEmpty { return object.meta.uid }
      if try await access.commit(transaction) { return object.meta.uid }
    }
    throw ObjectCommandError.conflict(key)
  }

  /// Reads the objects that would be deleted with a namespace or CRD, to check their protection.
  private func readContainedObjects(of key: ObjectKey, into view: inout ClusterView) async throws {
    if key.kind == .namespace {
      let found = try await access.list(.customResourceDefinition, in: nil, skipsUnreadable: true)
      for definition in found.objects { _ = view.put(definition) }
    }
    for (kind, namespace) in DeletionProtection.dependentCollections(of: key, in: view) {
      for object in try await access.list(kind, in: namespace, skipsUnreadable: true).objects {
        _ = view.put(object)
      }
    }
  }

  /// Builds the transaction for a write. Returns nil if the write was sent to an API server for
  /// admission, and that server found that it was based on outdated objects.
  private func transaction(for step: WriteStep, in view: ClusterView) async throws
    -> ObjectTransaction?
  {
    var context = DirectObjectClient.makePlanContext(for: view)
    do {
      return try access.registry.transaction(for: step, in: view, context: &context)
    } catch .needsAPIServer {
      return try await access.admittedTransaction(
        DelegatedAdmissionRequest(step, of: access.registry, manager: nil))
    }
  }
}
