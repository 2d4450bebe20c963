import Base
import JSON
import ObjectRules
public import Objects
public import ReconcilerKit
public import Schemas

/// Creates or updates objects from manifests, like `kubectl apply`.
///
/// Client-side apply stores the last applied manifest with the object, so that fields removed from
/// the manifest are deleted and fields set by others are preserved. Server-side apply tracks field
/// ownership instead.
public struct ManifestApplyPlanner: Sendable {
  public let registry: ObjectRegistry
  public let mode: Mode
  public let fieldManager: String

  public enum Mode: Equatable, Sendable {
    case clientSide
    /// With `force`, fields owned by other managers are taken over.
    case serverSide(force: Bool)

    /// The field manager name that kubectl uses in this mode.
    public var defaultFieldManager: String {
      self == .clientSide ? "kubectl-client-side-apply" : "kubectl"
    }
  }

  public enum ApplyResult: String, Sendable {
    case created
    case configured
    case unchanged
    case appliedByServer = "serverside-applied"
  }

  public struct ManifestWrite {
    public let intent: WriteIntent
    /// The Txn, which has no writes if nothing changes.
    public let transaction: ObjectTransaction
    public let outcome: ApplyResult
    /// If set, an API server must admit the change, and `transaction` is only a prediction.
    public var delegated: DelegatedAdmissionRequest?
  }

  /// The annotation with the last applied manifest.
  public static let annotation = LastAppliedAnnotation.annotation

  /// The namespaces that kube-apiserver creates in every cluster.
  public static let systemNamespaces = ["default", "kube-node-lease", "kube-public", "kube-system"]

  /// A nil `fieldManager` uses kubectl's name.
  public init(registry: ObjectRegistry, mode: Mode = .clientSide, fieldManager: String? = nil) {
    self.registry = registry
    self.mode = mode
    self.fieldManager = fieldManager ?? mode.defaultFieldManager
  }

  /// Returns the distinct keys that must be read before these manifests can be applied.
  public static func keysToRead(of manifests: [Manifest]) -> [ObjectKey] {
    var keys: [ObjectKey] = []
    var seen: Set<ObjectKey> = []
    for manifest in manifests {
      var needed = [manifest.key]
      if !manifest.namespace.isEmpty {
        needed += [ObjectKey(.namespace, name: manifest.namespace), DefaultPodSecurity.key]
      }
      if let definition = manifest.kind.custom?.definition.object.objectKey {
        needed.append(definition)
      }
      for key in needed where seen.insert(key).inserted { keys.append(key) }
    }
    return keys
  }

  /// Returns the collections that admission reads in addition to `keysToRead`.
  public func admissionScopes(of manifests: [Manifest]) -> [(kind: Kind, namespace: String?)] {
    let namespaces = Set(manifests.map(\.namespace).filter { !$0.isEmpty }).sorted()
    var scopes: [(kind: Kind, namespace: String?)] = []
    for case .objects(let kind) in registry.admissionCollections
      + Self.kindSpecificCollections(manifests) where kind != .namespace
    {
      scopes += kind.isNamespaced ? namespaces.map { (kind, $0) } : [(kind, nil)]
    }
    return scopes
  }

  /// Returns the additional collections that admission reads for some kinds.
  private static func kindSpecificCollections(_ manifests: [Manifest]) -> [KeyCollection] {
    let kinds = Set(manifests.map(\.kind))
    var collections: [KeyCollection] = []
    if kinds.contains(.service) { collections.append(.objects(.serviceCIDR)) }
    if kinds.contains(.resourceClaim) { collections.append(.objects(.deviceClass)) }
    if kinds.contains(.ingress) { collections.append(.objects(IngressClasses.kind)) }
    return collections
  }

  /// Returns the default service account if a Pod needs it and its controller has not created it
  /// yet.
  func missingServiceAccount(of manifest: Manifest, in view: ClusterView) -> ObjectKey? {
    registry.missingServiceAccount(of: manifest.json, manifest.kind, in: manifest.namespace, view)
  }

  public static func missingNamespaces(
    for manifests: [Manifest], in view: ClusterView
  ) -> [String] {
    let applied = Set(manifests.filter { $0.kind == .namespace }.map(\.name))
    let needed = Set(manifests.map(\.namespace))
    return systemNamespaces.filter { name in
      needed.contains(name) && !applied.contains(name)
        && view[ObjectKey(.namespace, name: name)] == nil
    }
  }

  public static func createNamespaceStep(_ name: String) -> WriteStep {
    WriteStep([
      .create(.namespace, JSONObject([.init(name: "metadata", value: ["name": .string(name)])]))
    ])
  }

  public func computeWrite(
    for manifest: Manifest, in view: ClusterView, context: inout PlanContext
  ) throws(ManifestFailure) -> ManifestWrite {
    let (manifest, current) = try Self.resolveKindAndExistingObject(manifest, in: view)
    let manager = FieldManager(
      name: fieldManager, operation: mode == .clientSide ? .update : .apply,
      apiVersion: manifest.served.apiVersion)
    let previousManager = context.manager
    context.manager = manager
    defer { context.manager = previousManager }
    let desired: JSONObject
    switch mode {
    case .clientSide: desired = try Self.clientSideMerged(manifest, into: current?.json)
    case .serverSide(let force):
      desired = try Self.serverSideApplied(
        manifest, to: current?.json, by: manager, force: force, at: context.now)
    }
    let intent: WriteIntent =
      current.map { .update(from: $0, to: desired) } ?? .create(manifest.kind, desired)
    let transaction: ObjectTransaction
    var delegated: DelegatedAdmissionRequest?
    do throws(WriteRejection) {
      transaction = try registry.transaction(for: WriteStep([intent]), in: view, context: &context)
    } catch {
      guard case .needsAPIServer = error else { throw .rejected(error) }
      delegated = DelegatedAdmissionRequest(WriteStep([intent]), of: registry, manager: manager)
      transaction = predictTransaction(of: intent, in: view, context: &context)
    }
    let outcome: ApplyResult =
      mode != .clientSide
      ? .appliedByServer
      : current == nil ? .created : transaction.writes.isEmpty ? .unchanged : .configured
    return ManifestWrite(
      intent: intent, transaction: transaction, outcome: outcome, delegated: delegated)
  }

  /// Returns the Txn without webhooks and policies, so that later manifests can be checked against
  /// it. An invalid object is not rejected here, because a webhook may fix it.
  private func predictTransaction(
    of intent: WriteIntent, in view: ClusterView, context: inout PlanContext
  ) -> ObjectTransaction {
    context.admission.isExempt = true
    defer { context.admission.isExempt = false }
    return (try? registry.transaction(for: WriteStep([intent]), in: view, context: &context))
      ?? ObjectTransaction()
  }

  /// Returns the state after applying the manifests, and the failure of each, if any.
  func simulateApply(
    _ manifests: [Manifest], in view: ClusterView, _ context: PlanContext
  ) -> (view: ClusterView, failures: [ManifestFailure?]) {
    var failures: [ManifestFailure?] = []
    var view = view
    var context = context
    // Start above every revision in `view`, as the store's next revisions would.
    var revision = Int64.max / 2
    for manifest in manifests {
      if let account = missingServiceAccount(of: manifest, in: view) {
        // The account is created automatically, and the writer of the Pod waits for it.
        revision += 1
        _ = view.put(Self.makeServiceAccount(account, at: revision))
      }
      let transaction: ObjectTransaction
      do throws(ManifestFailure) {
        transaction = try computeWrite(for: manifest, in: view, context: &context).transaction
      } catch {
        failures.append(error)
        continue
      }
      failures.append(nil)
      revision += 1
      // A comparison can fail on a key that the API does not serve, such as an allocation.
      try? view.apply(transaction, at: revision)
      if manifest.kind == .customResourceDefinition {
        revision += 1
        Self.establishCRD(manifest.name, in: &view, at: revision, context)
      }
    }
    return (view, failures)
  }

  private static func makeServiceAccount(_ key: ObjectKey, at revision: Int64) -> StoredObject {
    let json: JSONValue = [
      "apiVersion": "v1", "kind": "ServiceAccount",
      "metadata": ["name": .string(key.name), "namespace": .string(key.namespace)],
    ]
    return StoredObject(
      key: .object(key), json: json.object ?? JSONObject(), createRevision: revision,
      modRevision: revision)
  }

  // MARK: - Merging

  private static func serverSideApplied(
    _ manifest: Manifest, to current: JSONObject?, by manager: FieldManager, force: Bool,
    at now: WallTime
  ) throws(ManifestFailure) -> JSONObject {
    do throws(ApplyFailure) {
      var json = manifest.json
      if current == nil { json.editMember("metadata") { $0["resourceVersion"] = nil } }
      return try ManagedFields.apply(
        KindVersionConverter.convertForStorage(json, of: manifest.kind),
        to: current.map { ManagedFields.upgradedToServerSideApply($0, to: manager) },
        of: manifest.kind,
        by: manager, force: force, at: now)
    } catch {
      throw .notApplied(error)
    }
  }

  private static func clientSideMerged(
    _ manifest: Manifest, into current: JSONObject?
  ) throws(ManifestFailure) -> JSONObject {
    let type = Schema.kubernetes.type(of: manifest.served)
    guard let current else {
      let desired = manifest.newObject
      return KindVersionConverter.convertForStorage(
        type?.roundTripped(desired, dropsNullEntries: true) ?? desired, of: manifest.kind)
    }
    let shown = KindVersionConverter.convertForServing(current, as: manifest.served)
    let patch = manifest.makePatch(for: shown)
    do throws(StrategicMergeError) {
      let merged = try StrategicMerge.apply(patch, to: shown, type: type)
      return KindVersionConverter.convertForStorage(
        type?.roundTripped(merged, dropsNullEntries: true) ?? merged, of: manifest.kind)
    } catch {
      throw .rejected(.badRequest("\(error)"))
    }
  }
}

/// The reason why a manifest was not applied.
public enum ManifestFailure: Error, Equatable, Sendable {
  case rejected(WriteRejection)
  case notApplied(ApplyFailure)
}

extension ManifestFailure {
  /// Returns the problems, with their lines in the manifest.
  public func problems(of manifest: Manifest) -> [ManifestProblem] {
    switch self {
    case .rejected(let rejection): rejection.problems(of: manifest)
    case .notApplied(.conflicts(let conflicts)):
      [
        ManifestProblem(
          file: manifest.source.file,
          position: manifest.source.positions.position(
            of: String(conflicts.first?.field.dropFirst() ?? "")),
          text: "\(ApplyFailure.conflicts(conflicts).message)\nUse --force-conflicts to take "
            + "ownership of these fields, or remove them from the manifest.")
      ]
    case .notApplied(let failure): [ManifestProblem(manifest.source, failure.message)]
    }
  }
}
