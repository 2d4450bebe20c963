import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// Explains objects that are stuck terminating.
extension ObjectStatusExplainer {
  /// Keelson's own finalizers, with the reconcilers that remove them.
  private static let finalizerOwners = [
    GarbageCollector.foregroundFinalizer: "garbage-collector",
    GarbageCollector.orphanFinalizer: "garbage-collector",
    StorageProtection.claimFinalizer: "storage-protection",
    StorageProtection.volumeFinalizer: "storage-protection",
    LocalProvisioner.finalizer: "local-provisioner", ObjectIndexFields.jobFinalizer: "job",
    CRDLifecycle.finalizer: "customresourcedefinition",
    CloudBalancerPlanner.finalizer: "load-balancer",
    ServiceCIDRReconciler.finalizer: "service-cidr", ResourceClaim.finalizer: "resource-claim",
    AttributesClassProtection.finalizer: "volumeattributesclass-protection",
  ]

  /// `visited` are the objects visited so far, because owners may form a cycle.
  func explainDeletion(of object: StoredObject, visited: Set<StoreKey> = []) -> StatusExplanation {
    // The deletion timestamp is the end of the grace period.
    let start = object.meta.deletionTime?.adding(
      seconds: -max(0, object.meta.deletionGraceSeconds ?? 0))
    let state =
      formattedAge(since: start).map { "has been terminating for \($0)" } ?? "is terminating"
    return explainDeletionBlocker(on: object, visited: visited.union([object.key]))
      .prependingEffect("\(object.title) \(state)")
  }

  private func explainDeletionBlocker(on object: StoredObject, visited: Set<StoreKey>)
    -> StatusExplanation
  {
    let kind = object.objectKey?.kind
    if kind == .namespace, let content = explainRemainingContent(in: object, visited: visited) {
      return content
    }
    let finalizers = object.meta.finalizers
    if let foreign = finalizers.first(where: { Self.finalizerOwners[$0] == nil }) {
      return explainThirdPartyFinalizer(of: foreign, on: object)
    }
    if let node = object.pod?.node, !node.isEmpty, object.meta.deletionGraceSeconds != 0 {
      let grace = object.meta.deletionGraceSeconds ?? 0
      let suggestion =
        object.pod?.resourceClaims.isEmpty == false
        ? "check that the DRA drivers of its claims are running on that node" : nil
      return explainProblem(ofNode: node) ?? explainMissingLeader(of: "node-lifecycle")
        ?? StatusExplanation(
          "node/\(node) is stopping it, with a grace period of \(grace)s", suggestion: suggestion)
    }
    for finalizer in finalizers {
      if let use = explainFinalizerWait(of: object, by: finalizer, visited: visited) { return use }
    }
    let foreign = CoreV1.Namespace(object).spec.finalizers
    if kind == .namespace, let name = foreign.first(where: { $0 != "kubernetes" }) {
      return StatusExplanation(
        "no controller has removed \(name) from spec.finalizers",
        suggestion: "start its controller, or remove the entry through the finalize subresource")
    }
    let owner = finalizers.first.flatMap { Self.finalizerOwners[$0] } ?? "namespace"
    // The CRD reconciler has no leader election, and runs in the same process as the namespace
    // reconciler.
    return explainMissingLeader(
      of: finalizers.first == CRDLifecycle.finalizer ? "namespace" : owner)
      ?? StatusExplanation(
        newestWarningMessage(about: object) ?? "the \(owner) reconciler has not finished yet")
  }

  /// Explains the object in the namespace that is least likely to be deleted without intervention.
  /// Returns nil for an empty namespace.
  private func explainRemainingContent(in namespace: StoredObject, visited: Set<StoreKey>)
    -> StatusExplanation?
  {
    let kinds = (Kind.all + view.types.customKinds).filter(\.isNamespaced)
    let all = kinds.flatMap { view.objects($0, in: namespace.meta.name) }
    guard !all.isEmpty else { return nil }
    let terminating = all.filter(\.meta.isBeingDeleted)
    let blocked = terminating.first {
      $0.meta.finalizers.contains { Self.finalizerOwners[$0] == nil }
    }
    var explanation =
      (blocked ?? terminating.first { $0.pod != nil } ?? terminating.first).map {
        explainDeletion(of: $0, visited: visited)
      } ?? explainMissingLeader(of: "namespace")
      ?? StatusExplanation("it still contains \(pluralize(all.count, "object"))")
    explanation.table =
      [["REMAINS", "FINALIZERS"]]
      + all.map { [$0.title, $0.meta.finalizers.joined(separator: ",")] }
    return explanation
  }

  /// Explains what one of Keelson's own finalizers is waiting for, or returns nil if it is not
  /// waiting.
  private func explainFinalizerWait(
    of object: StoredObject, by finalizer: String, visited: Set<StoreKey>
  ) -> StatusExplanation? {
    let others: [StoredObject]
    switch finalizer {
    case GarbageCollector.foregroundFinalizer:
      others = view.dependents(of: object.meta.uid).filter { dependent in
        dependent.meta.owners.contains { $0.uid == object.meta.uid && $0.blocksOwnerDeletion }
      }
    case StorageProtection.claimFinalizer:
      let users = object.objectKey.map { view.members(of: .users(ofClaim: $0)) } ?? []
      others = users.filter { $0.pod?.node.isEmpty == false }
    case StorageProtection.volumeFinalizer:
      others = Array(view.members(of: .claims(referencing: object.meta.name)))
    case CRDLifecycle.finalizer:
      others = object.customResourceKind(in: view.types).map { Array(view.objects($0)) } ?? []
    case ResourceClaim.finalizer:
      others = ResourceClaim(object).consumers.compactMap {
        PodConfigSources.key(.pod, $0.name, in: object.meta.namespace).flatMap { view[$0] }
      }
    case ServiceCIDRReconciler.finalizer:
      return NetworkingV1.ServiceCIDR(object).status.conditions.first { $0.reason == "Terminating" }
        .map { StatusExplanation($0.message, suggestion: "delete that Service first") }
    case AttributesClassProtection.finalizer:
      others = [Kind.persistentVolumeClaim, .persistentVolume].flatMap { view.objects($0) }.filter {
        $0.json["spec"]?["volumeAttributesClassName"]?.string == object.meta.name
      }
    case CloudBalancerPlanner.finalizer:
      return LoadBalancerService(object).flatMap(explainReportedProblem)
    default: return nil
    }
    guard let other = others.first(where: { !visited.contains($0.key) }) else { return nil }
    if other.meta.isBeingDeleted { return explainDeletion(of: other, visited: visited) }
    guard finalizer != GarbageCollector.foregroundFinalizer else { return nil }
    return StatusExplanation(
      "\(other.title) still uses it (finalizer \(finalizer))",
      suggestion: "delete \(other.title) first")
  }

  /// Explains a third-party finalizer. Kubernetes does not record its owner, but the field manager
  /// that wrote it is usually its controller, whose pods usually have the same name.
  private func explainThirdPartyFinalizer(of finalizer: String, on object: StoredObject)
    -> StatusExplanation
  {
    let index = object.meta.finalizers.firstIndex(of: finalizer) ?? 0
    let patch = #"[{"op":"remove","path":"/metadata/finalizers/\#(index)"}]"#
    let command = "kubectl patch\(object.namespaceFlag) \(object.title) --type=json -p '\(patch)'"
    let cause = "the finalizer \(finalizer) is still set"
    let writer = AnyKind.Object(object).metadata.managedFields.first {
      $0.fieldsV1?["f:metadata"]?["f:finalizers"]?["v:\"\(finalizer)\""] != nil
    }?.manager
    let skipping = "skip the cleanup with: \(command)"
    guard let writer, !writer.hasPrefix("kubectl"), writer != "keelson" else {
      let domain = finalizer.prefix { $0 != "/" }
      return StatusExplanation(
        cause, "no controller for \(domain) has removed it",
        suggestion: "start that controller, or \(skipping)")
    }
    let pods = view.objects(.pod).filter { $0.isActivePod && $0.meta.name.contains(writer) }
    guard let pod = pods.first(where: isServing) ?? pods.first else {
      let absent =
        isPartial
        ? "none of the pods that you are allowed to list has that name"
        : "no pod with that name is running"
      return StatusExplanation(
        cause, "its controller \(writer) has not removed it, and \(absent)",
        suggestion: "start that controller, or \(skipping)")
    }
    return StatusExplanation(
      cause, "its controller \(writer) has not removed it",
      suggestion: "check the pod \(pod.qualifiedName), or \(skipping)")
  }
}

extension StoredObject {
  func customResourceKind(in types: APIResourceRegistry) -> Kind? {
    objectKey?.kind == .customResourceDefinition ? types[definition: meta.name]?.storageKind : nil
  }
}
