import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
public import Registry
import StoreClient

/// Applies manifests. All are validated before the first is written.
public struct ManifestApplier {
  let access: DirectObjectClient
  public var mode = ManifestApplyPlanner.Mode.clientSide
  /// The field manager's name, or nil to use kubectl's.
  public var fieldManager: String?

  public init(access: DirectObjectClient) { self.access = access }

  /// The maximum number of attempts when a write conflicts, as in kubectl.
  private static let attemptsMax = 5
  /// The maximum number of times to check whether a new namespace has its ServiceAccount yet.
  private static let accountWaitsMax = 10

  /// Applies the manifests, and calls `onApplied` for each object in order.
  public func run(
    _ manifests: [Manifest], _ onApplied: (Manifest, ManifestApplyPlanner.ApplyResult) -> Void
  ) async throws {
    let manifests = ManifestApplyPlanner.sortedInApplyOrder(manifests)
    let apply = ManifestApplyPlanner(
      registry: try await access.clusterRegistry(), mode: mode, fieldManager: fieldManager)
    var view = try await readView(of: manifests, apply)
    let missing = ManifestApplyPlanner.missingNamespaces(for: manifests, in: view)
    var context = DirectObjectClient.makePlanContext(for: view)
    for (index, name) in missing.enumerated() {
      let transaction = try access.registry.transaction(
        for: ManifestApplyPlanner.createNamespaceStep(name), in: ClusterView(), context: &context)
      try view.apply(transaction, at: Int64.max / 4 + Int64(index))
    }
    try ManifestFiles.throwIfAnyProblems(
      apply.predictProblems(of: manifests, in: view, context: context))
    for name in missing { try await create(namespace: name) }
    var warnings = WarningPrinter()
    var pendingDefinitions: [String] = []
    for manifest in manifests {
      if manifest.kind == .customResourceDefinition {
        pendingDefinitions.append(manifest.name)
      } else {
        try await access.markEstablished(pendingDefinitions)
        pendingDefinitions = []
      }
      onApplied(manifest, try await applyManifest(manifest, apply, &warnings))
    }
    try await access.markEstablished(pendingDefinitions)
  }

  /// Reads the objects of the manifests, and the objects that admission needs for them.
  private func readView(
    of manifests: [Manifest], _ apply: ManifestApplyPlanner
  ) async throws -> ClusterView {
    try await access.readViewWithParams(
      of: ManifestApplyPlanner.keysToRead(of: manifests),
      below: apply.admissionKeyPrefixes(of: manifests))
  }

  /// Creates a system namespace if it does not exist.
  public func create(namespace name: String) async throws {
    let key = ObjectKey(.namespace, name: name)
    for _ in 0..<Self.attemptsMax {
      let view = try await access.readView(of: [key])
      guard view[key] == nil else { return }
      if try await access.commit(ManifestApplyPlanner.createNamespaceStep(name), in: view) {
        return
      }
    }
  }

  private func applyManifest(
    _ manifest: Manifest, _ apply: ManifestApplyPlanner, _ warnings: inout WarningPrinter
  ) async throws -> ManifestApplyPlanner.ApplyResult {
    var attempts = 0
    var waits = 0
    while true {
      let view = try await readView(of: [manifest], apply)
      if apply.missingServiceAccount(of: manifest, in: view) != nil, waits < Self.accountWaitsMax {
        waits += 1
        try await Task.sleep(for: ObjectRegistry.accountWait / Self.accountWaitsMax)
        continue
      }
      let change = try computeWrite(for: manifest, apply, view)
      do {
        if let transaction = try await commit(change) {
          let patched = mode == .clientSide ? view[manifest.key]?.json : nil
          warnings.print(patched.map(manifest.warnings(beforePatching:)) ?? [])
          warnings.print(
            WriteWarnings.deprecationWarnings(manifest.served)
              + WriteWarnings.contentWarnings(of: change.intent)
              + transaction.warnings + JobSidecarWarning.warnings(about: manifest))
          guard patched != nil else { return change.outcome }
          return transaction.writes.isEmpty ? .unchanged : .configured
        }
      } catch StoreError.outcomeUnknown, StoreError.timedOut {
        // The outcome is unknown. The next attempt reads the object, and writes it again if
        // necessary.
      }
      attempts += 1
      guard attempts < Self.attemptsMax else { throw ObjectCommandError.conflict(manifest.key) }
    }
  }

  /// Commits the change and returns its Txn, or nil after a conflict.
  private func commit(_ change: ManifestApplyPlanner.ManifestWrite) async throws
    -> ObjectTransaction?
  {
    var transaction = change.transaction
    if let step = change.delegated {
      guard let admitted = try await access.admittedTransaction(step) else { return nil }
      transaction = admitted
    }
    if transaction.writes.isEmpty { return transaction }
    return try await access.commit(transaction) ? transaction : nil
  }

  private func computeWrite(
    for manifest: Manifest, _ apply: ManifestApplyPlanner, _ view: ClusterView
  ) throws -> ManifestApplyPlanner.ManifestWrite {
    var context = DirectObjectClient.makePlanContext(for: view)
    do throws(ManifestFailure) {
      return try apply.computeWrite(for: manifest, in: view, context: &context)
    } catch {
      // A concurrent write since the validation has made the change invalid.
      try ManifestFiles.throwIfAnyProblems(error.problems(of: manifest))
      throw error
    }
  }
}

/// Prints warnings as kubectl does: on standard error, each once.
public struct WarningPrinter {
  private var printed: Set<String> = []

  public init() {}

  public mutating func print(_ warnings: [String]) {
    for warning in warnings where printed.insert(warning).inserted {
      printError("Warning: \(warning)")
    }
  }
}
