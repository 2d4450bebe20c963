import Base
import JSON
public import Objects
public import ReconcilerKit

/// Converts `WriteIntent`s to a Txn: applies defaults, admission and validation, sets the uid and
/// generation, handles owner references and finalizers, and preserves unknown fields. Reconcilers,
/// CLI commands and the API server share this code, so a ReplicaSet's pod follows the same rules as
/// a user's.
///
///     WriteStep --> objects --> compares and writes of one Txn
///                   ^ view: namespaces for admission, and existing objects
public struct ObjectRegistry: Sendable {
  /// The component name in Events (`source.component`).
  public var writer: String
  public var serviceRanges = Self.defaultServiceRanges
  /// Whether ServiceAccount admission runs for new pods. Must be false if no controller creates
  /// service accounts.
  public var hasServiceAccounts = false
  /// Whether webhooks and policies are read. The simulator has none, and omits their collections.
  public var hasAdmissionRules = false
  public var plantedBug: PlantedBug?

  /// Parsed once, because the API server creates a registry for each request.
  private static let defaultServiceRanges = ServiceRanges()

  public init(writer: String) {
    self.writer = writer
  }

  /// The collections that admission reads. A component that writes API objects must watch them too.
  public static let collections: [KeyCollection] = [
    .objects(.limitRange), .objects(.namespace), .objects(.priorityClass),
    .objects(.resourceQuota), .objects(.runtimeClass), .objects(.storageClass),
  ]

  public static let ruleCollections = AdmissionRules.kinds.map(KeyCollection.objects)

  /// The collections that admission reads with this registry's settings.
  public var admissionCollections: [KeyCollection] {
    Self.collections + (hasServiceAccounts ? [.objects(.serviceAccount)] : [])
      + (hasAdmissionRules ? Self.ruleCollections : [])
  }

  /// Returns the Txn for a group of writes, without the compare that checks a component's
  /// leadership. The Txn has no writes if `step` changes nothing.
  ///
  /// `view` provides namespaces and detects existing objects early. Replaced objects are compared
  /// at the revisions in the intents. Throws the rejection that kube-apiserver would return. `step`
  /// must not write two objects of one API collection.
  public func transaction(
    for step: WriteStep, in view: ClusterView, context: inout PlanContext
  ) throws(WriteRejection) -> ObjectTransaction {
    precondition(
      plantedBug.is(.twoPodsInOneTxn) || Self.hasNoDuplicateWrites(step),
      "a step writes one object of a collection")
    var transaction = step.admittedTransaction ?? ObjectTransaction()
    defer { context.admission.warningsAndAnnotations.add(transaction.warningsAndAnnotations) }
    for intent in step.intents where step.admittedTransaction == nil || intent.objectKind == nil {
      let intent = try Self.resolvingCRD(intent, in: view, into: &transaction)
      try addWrites(intent, in: view, context: &context, into: &transaction)
    }
    if let event = step.event, step.intents.isEmpty || !transaction.writes.isEmpty {
      recordEvent(event, in: view, context: &context, into: &transaction)
    }
    for guarded in step.preconditions {
      transaction.addCompare(.init(key: guarded.key.bytes, revision: guarded.revision))
    }
    try TransactionValidator.validateWrites(
      transaction, in: view, changesSpec: step.intents.contains { $0.changesSpec })
    return transaction
  }

  private func addWrites(
    _ intent: WriteIntent, in view: ClusterView, context: inout PlanContext,
    into transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    switch intent {
    case .create(let kind, let json):
      try create(kind, json, in: view, context: &context, into: &transaction)
    case .update(let old, let json):
      try update(old, to: json, in: view, context: &context, into: &transaction)
    case .updateStatus(let old, let json):
      try updateStatus(old, to: json, in: view, context: context, into: &transaction)
    case .updateSubresource(let old, let json, let subresource):
      try updateSubresource(
        subresource, of: old, to: json, in: view, context: context, into: &transaction)
    case .bind(let pod, let node):
      try bind(pod, to: node, in: view, context: context, into: &transaction)
    case .delete(let object, let options):
      try delete(object, options, in: view, context: context, into: &transaction)
    case .put(let key, let json, let old):
      precondition(key.isWrittenDirectly, "API objects are created and updated")
      if let old, old.json == json { return }
      transaction.addCompare(key, modRevision: old?.modRevision ?? 0)
      transaction.writes.append(.put(key: key, value: json.isEmpty ? Bytes() : json.bytes))
      if case .grant = key, !json.isEmpty {
        transaction.sharedUpdates.append(
          SharedKeyUpdate(key: key, old: old?.json ?? JSONObject(), new: json))
      }
    case .putMarker(let key):
      precondition(key.isWrittenDirectly, "API objects have values")
      transaction.writes.append(.put(key: key, value: Bytes()))
    case .putRecord(let key, let value, let old):
      transaction.addCompare(.record(key), modRevision: old?.modRevision ?? 0)
      transaction.writes.append(.put(key: .record(key), value: value))
    case .remove(let old):
      precondition(old.key.isWrittenDirectly || old.json.isEmpty, "readable objects are deleted")
      transaction.addCompare(old.key, modRevision: old.modRevision)
      transaction.writes.append(.delete(key: old.key))
    }
  }

  /// Whether `step` writes each API collection and each key at most once.
  private static func hasNoDuplicateWrites(_ step: WriteStep) -> Bool {
    var kinds: Set<Kind> = []
    var keys: Set<StoreKey> = []
    return step.intents.allSatisfy { intent in
      switch intent {
      case .create(let kind, _): kinds.insert(kind).inserted
      case .update(let old, _), .updateStatus(let old, _), .updateSubresource(let old, _, _),
        .bind(let old, _), .delete(let old, _):
        old.objectKey.map { kinds.insert($0.kind).inserted } ?? false
      case .put(let key, _, _), .putMarker(let key): keys.insert(key).inserted
      case .putRecord(let key, _, _): keys.insert(.record(key)).inserted
      case .remove(let old): keys.insert(old.key).inserted
      }
    } && !(step.event != nil && kinds.contains(.event))
  }
}

extension StoreKey {
  /// Whether reconcilers write the key directly, without defaults or admission.
  fileprivate var isWrittenDirectly: Bool {
    collection == .allocations || collection == .nodes || collection == .network
  }
}
