import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit

extension ObjectRegistry {
  /// Handles a DELETE (apiserver rest.BeforeDelete and registry.Store.Delete). The object is
  /// removed, or marked for deletion while it has finalizers or a grace period.
  func delete(
    _ old: StoredObject, _ options: DeleteOptions, in view: ClusterView, context: PlanContext,
    into transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    let key = Self.objectKey(of: old)
    if key.kind == .namespace, Self.immortalNamespaces.contains(key.name) {
      throw .forbidden(key.kind, name: key.name, reason: "this namespace may not be deleted")
    }
    if key.kind == .priorityClass,
      PriorityAndRuntimeClassAdmission.system.contains(where: { $0.name == key.name })
    {
      throw .forbidden(
        key.kind, name: key.name,
        reason: "this is a system priority class and cannot be deleted")
    }
    // Deletion protection does not apply when an eviction or a reconciler deletes a pod, because
    // they must be able to replace any pod. Reconcilers are recognized by their field manager.
    if key.kind != .pod || options.disruption == nil && context.manager == nil {
      try DeletionProtection.checkDeletionAllowed(old, at: key, in: view)
    }
    var object = old.json
    Self.setDeletionTimestamp(of: old, in: &object, options, now: context.now)
    if !old.meta.isBeingDeleted { options.disruption?.setCondition(&object, at: context.now) }
    let remainingFinalizers = Self.deletionFinalizers(of: old, options).filter {
      $0 != options.finalizerToRemove
    }
    if remainingFinalizers != old.meta.finalizers {
      object.metadata.finalizers = remainingFinalizers
    }
    if key.kind == .namespace { object[as: CoreV1.Namespace.self].status.phase = "Terminating" }
    if key.kind == .customResourceDefinition, !old.meta.isBeingDeleted {
      CRDLifecycle.setFinalizerAndTerminatingCondition(of: &object, at: context.now)
    }
    let remainingGrace = object.metadata.deletionGracePeriodSeconds ?? 0
    var isRetained = !object.metadata.finalizers.isEmpty || remainingGrace > 0
    if key.kind == .namespace {
      isRetained = isRetained || !CoreV1.Namespace(object).spec.finalizers.isEmpty
    }
    if plantedBug.is(.droppedFinalizer) { isRetained = remainingGrace > 0 }
    let isNoOp = isRetained && object == old.json
    if !isNoOp || context.admission.admitsNoOpWrites {
      try admitDeletion(
        of: old, options, in: view, context.admission, &transaction.warningsAndAnnotations)
    }
    if isNoOp { return }
    transaction.addCompare(old.key, modRevision: old.modRevision)
    if isRetained {
      transaction.put(key, object)
    } else {
      // The final state of a pod includes its deletion timestamp. Other objects are removed
      // unchanged.
      transaction.remove(key, finalState: key.kind == .pod ? object : old.json)
      releaseAddressesAndPorts(old.json, at: key, in: view, into: &transaction)
    }
  }

  private static let immortalNamespaces = ["default", "kube-public", "kube-system"]

  /// A second DELETE can only shorten the grace period.
  private static func setDeletionTimestamp(
    of old: StoredObject, in object: inout JSONObject, _ options: DeleteOptions, now: WallTime
  ) {
    let requested = gracePeriodSeconds(of: old, options)
    guard let deletion = old.meta.deletionTime else {
      object.metadata.deletionTimestamp = now.adding(seconds: requested)
      // Kubernetes has separate code for these two kinds, which sets only the timestamp.
      if [.namespace, .customResourceDefinition].contains(old.objectKey?.kind) { return }
      object.metadata.deletionGracePeriodSeconds = requested
      if old.meta.generation > 0 { object.metadata.generation = old.meta.generation &+ 1 }
      return
    }
    let before = min(max(old.meta.deletionGraceSeconds ?? 0, 0), graceSecondsMax)
    // Without an explicit grace period, the grace period of the first DELETE still applies.
    let isForced = options.gracePeriodSeconds != nil || requested == 0
    guard isForced, requested < before else { return }
    object.metadata.deletionTimestamp = deletion.adding(seconds: -before).adding(seconds: requested)
    object.metadata.deletionGracePeriodSeconds = requested
  }

  /// Returns the grace period. Only pods have one, and only while they are bound and not terminal
  /// (pod strategy CheckGracefulDelete).
  private static func gracePeriodSeconds(of old: StoredObject, _ options: DeleteOptions) -> Int64 {
    guard old.objectKey?.kind == .pod, let pod = old.pod, !pod.node.isEmpty, !pod.isTerminal
    else { return 0 }
    let requested =
      options.gracePeriodSeconds ?? CoreV1.Pod(old).spec.terminationGracePeriodSeconds ?? 30
    // A negative grace period means the shortest one, as in Kubernetes.
    return requested < 0 ? 1 : min(requested, graceSecondsMax)
  }

  /// The maximum grace period: ten years, so that deletion timestamps remain representable.
  private static let graceSecondsMax: Int64 = 10 * 366 * 86_400

  private static let foreground = "foregroundDeletion"
  private static let orphan = "orphan"

  /// Returns the object's finalizers, with the one for the propagation policy.
  private static func deletionFinalizers(of old: StoredObject, _ options: DeleteOptions) -> [String]
  {
    guard let propagation = options.propagation else { return old.meta.finalizers }
    let others = old.meta.finalizers.filter { $0 != foreground && $0 != orphan }
    switch propagation {
    case .background: return others
    case .foreground: return others + [foreground]
    case .orphan: return others + [orphan]
    }
  }
}
