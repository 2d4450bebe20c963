public import Base
import JSON
import Objects
public import ReconcilerKit
import Schemas

/// The lifecycle of a CustomResourceDefinition (apiextensions' naming, establishing, approval and
/// finalizing controllers).
///
///     created --names accepted--> established --DELETE--> terminating --objects deleted--> removed
///
/// The API server that writes a CRD establishes it before responding, so that it is served
/// immediately. A reconciler handles the remaining cases, and deletes the custom objects.
public enum CRDLifecycle {
  /// Retains a CRD until its objects are deleted.
  public static let finalizer = "customresourcecleanup.apiextensions.k8s.io"

  /// Kubernetes records a definition's status under this field manager.
  public static let manager = "kube-apiserver"

  private static let deletionsPerPlanMax = 500

  public static func planReconcile(_ name: String, in view: ClusterView, at now: WallTime)
    -> ReconcilePlan
  {
    guard let object = view[ObjectKey(.customResourceDefinition, name: name)] else {
      return .nothing
    }
    let resource = view.types[definition: name]
    if object.meta.isBeingDeleted { return planDeletion(object, resource, in: view, at: now) }
    return resource.map { planEstablishment($0.definition, in: view, at: now) } ?? .nothing
  }

  /// Returns the transaction for the CRD's next status update. Returns nil if the next write
  /// deletes objects, or if the registry rejects it.
  public static func statusTransaction(
    of name: String, in view: ClusterView, _ registry: ObjectRegistry, _ context: inout PlanContext
  ) -> ObjectTransaction? {
    guard let step = planReconcile(name, in: view, at: context.now).steps.first,
      case .updateStatus? = step.intents.first
    else { return nil }
    context.manager = FieldManager(name: manager, operation: .update, apiVersion: "")
    guard let transaction = try? registry.transaction(for: step, in: view, context: &context) else {
      return nil
    }
    return transaction.writes.isEmpty ? nil : transaction
  }

  // MARK: - Names

  private static func planEstablishment(
    _ definition: ParsedResourceDefinition, in view: ClusterView, at now: WallTime
  ) -> ReconcilePlan {
    let group = view.types.definitions(in: definition.group).map(\.definition)
    let outcome = CRDNameAllocator(against: definition, in: group).resolveNames(for: definition)
    let before = definition.object.json
    var updated = AnyKind.Object(before)
    for condition in approvalConditions(of: definition) + namingConditions(outcome, of: definition)
    {
      updated.status.conditions.set(condition, at: now)
    }
    updated.status.json["acceptedNames"] = outcome.accepted.json
    let json = updated.json
    guard json["status"] != before["status"] else { return .nothing }
    // Guard on the CRDs that request the same names, so that the transaction fails if one of them
    // is granted a name concurrently.
    let conflicting = group.filter {
      $0 !== definition && $0.requested.overlaps(definition.requested)
    }
    let guards = conflicting.prefix(conflictingMax).map { StepPrecondition.unchanged($0.object) }
    return ReconcilePlan([
      WriteStep([.updateStatus(from: definition.object, to: json)], guards: guards)
    ])
  }

  /// A transaction has 128 compares at most.
  private static let conflictingMax = 100

  private static func namingConditions(
    _ outcome: CRDNameAllocator.NamingResult, of definition: ParsedResourceDefinition
  ) -> [Condition] {
    let established = Condition(
      "Established", "True", "InitialNamesAccepted", "the initial names have been accepted")
    guard let conflict = outcome.conflict else {
      return [.init("NamesAccepted", "True", "NoConflicts", "no conflicts found"), established]
    }
    return [
      .init("NamesAccepted", "False", conflict.reason, conflict.message),
      definition.isEstablished
        ? established : .init("Established", "False", "NotAccepted", "not all names are accepted"),
    ]
  }

  /// Only Kubernetes' own groups need an approval.
  private static func approvalConditions(of definition: ParsedResourceDefinition) -> [Condition] {
    guard [".k8s.io", ".kubernetes.io"].contains(where: ".\(definition.group)".hasSuffix),
      let text = definition.object.meta.annotations["api-approved.kubernetes.io"]
    else { return [] }
    let type = "KubernetesAPIApprovalPolicyConformant"
    return [
      text.hasPrefix("unapproved")
        ? .init(
          type, "False", "UnapprovedAnnotation", "not approved: \(GoStringFormatting.quoted(text))")
        : .init(type, "True", "ApprovedAnnotation", "approved in \(text)")
    ]
  }

  // MARK: - Deletion

  /// Adds the finalizer and the Terminating condition to a CRD that is being deleted.
  static func setFinalizerAndTerminatingCondition(of definition: inout JSONObject, at now: WallTime)
  {
    definition.editMember("metadata") { meta in
      let others = (meta["finalizers"]?.array ?? []).filter { $0.string != finalizer }
      meta["finalizers"] = .array(others + [.string(finalizer)])
    }
    setTerminatingCondition(
      "True", "InstanceDeletionPending",
      "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon",
      in: &definition, at: now)
  }

  /// Plans the deletion of a CRD's objects, and then the removal of its finalizer. No object is
  /// missed: each write of a custom object compares its CRD, and the kind only counts as empty in a
  /// cache that has reached the CRD's deletion.
  private static func planDeletion(
    _ object: StoredObject, _ resource: CustomResource?, in view: ClusterView, at now: WallTime
  ) -> ReconcilePlan {
    guard object.meta.finalizers.contains(finalizer) else { return .nothing }
    var json = object.json
    if let kind = resource?.storageKind {
      if !view.objects(kind).isEmpty {
        setTerminatingCondition(
          "True", "InstanceDeletionInProgress", "CustomResource deletion is in progress", in: &json,
          at: now)
        guard object.isEquivalent(to: json) else {
          return ReconcilePlan([WriteStep([.updateStatus(from: object, to: json)])])
        }
        let live = view.objects(kind).lazy.filter { !$0.meta.isBeingDeleted }
        let steps = live.prefix(deletionsPerPlanMax).map {
          WriteStep([.delete($0, DeleteOptions())])
        }
        return ReconcilePlan(Array(steps), order: .independent)
      }
      if let unreadable = view.unreadableObjects(kind).first {
        return ReconcilePlan([WriteStep([.remove(unreadable)])])
      }
      guard view.syncedRevision >= object.modRevision else {
        return .waiting(for: object.modRevision)
      }
      // Wait for the dependents of the deleted objects. The garbage collector needs the CRD to
      // recognize that their owners are deleted.
      guard view.orphans(of: kind).isEmpty else {
        return ReconcilePlan(requeueAfter: .milliseconds(100))
      }
    }
    json.editMember("metadata") {
      $0["finalizers"] = .strings(object.meta.finalizers.filter { $0 != finalizer })
    }
    setTerminatingCondition(
      "False", "InstanceDeletionCompleted", "removed all instances", in: &json, at: now)
    return ReconcilePlan([WriteStep([.updateStatus(from: object, to: json)])])
  }

  private static func setTerminatingCondition(
    _ status: String, _ reason: String, _ message: String, in definition: inout JSONObject,
    at now: WallTime
  ) {
    var updated = AnyKind.Object(definition)
    updated.status.conditions.set(.init("Terminating", status, reason, message), at: now)
    definition = updated.json
  }
}
