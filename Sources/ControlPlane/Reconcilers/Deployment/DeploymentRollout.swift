import Base
import JSON
import Objects
import ReconcilerKit

/// A snapshot of a Deployment and its ReplicaSets, from which the next rollout steps are computed.
struct DeploymentRollout {
  let deployment: StoredObject
  let key: ObjectKey
  let status: AppsV1.DeploymentStatus
  let spec: DeploymentSpec
  /// The Deployment's ReplicaSets, oldest first.
  let sets: [OwnedReplicaSet]
  /// The index of the ReplicaSet that has the Deployment's template. If several do, the oldest.
  let newSetIndex: Int?
  let copies: [ImmutableConfigCopy]
  let view: ClusterView
  let now: WallTime

  init(
    _ deployment: StoredObject, _ key: ObjectKey, _ spec: DeploymentSpec, sets: [StoredObject],
    in view: ClusterView, now: WallTime
  ) {
    self.deployment = deployment
    self.key = key
    status = AppsV1.Deployment(deployment).status
    self.spec = spec
    self.view = view
    self.now = now
    let sets = sets.compactMap(OwnedReplicaSet.init).sorted(by: OwnedReplicaSet.isOlder)
    self.sets = sets
    copies = ImmutableConfigCopy.ownedCopies(of: deployment, in: view)
    // A Deployment that was written directly to the store lacks the defaults that its ReplicaSet
    // has. Without the second search, every plan would create another ReplicaSet.
    newSetIndex =
      sets.isEmpty
      ? nil
      : sets.firstIndex(withTemplate: spec.template)
        ?? sets.firstIndex(withTemplate: TemplateHash.withDefaults(spec.template))
  }

  var newSet: OwnedReplicaSet? { newSetIndex.map { sets[$0] } }
  var oldSets: [OwnedReplicaSet] { sets.indices.filter { $0 != newSetIndex }.map { sets[$0] } }

  /// The revision number for the newest template: higher than those of all other ReplicaSets.
  var nextRevision: Int64 { saturatingSum(oldSets.map(\.revision).max() ?? 0, 1) }

  // MARK: - Existing pods

  /// Returns an upper bound for a ReplicaSet's pod count while it is not modified. Nil if its
  /// controller has not observed the current spec, and may still create pods for an earlier spec.
  ///
  /// An up-to-date status counts every pod created before it, and `ReplicaSetReconciler` creates
  /// later pods only up to `spec.replicas`. The pods in the cache are less reliable, because they
  /// may be older than the status.
  private func podCountUpperBound(_ set: OwnedReplicaSet) -> Int64? {
    let counted = max(set.replicas, set.status.replicas)
    if set.isBeingDeleted {
      // No more pods are created for a ReplicaSet that is being deleted, so a synced cache contains
      // all of its pods.
      guard view.syncedRevision >= set.object.modRevision else { return counted }
      let pods = view.controlledObjects(.pod, by: set.object)
      return Int64(pods.count(where: \.isActivePod))
    }
    return set.isObserved ? counted : nil
  }

  /// The revision that the cache must reach to contain all pods of the sets being deleted, or nil
  /// if it has reached it.
  var awaitedRevision: Int64? {
    let revision = sets.filter(\.isBeingDeleted).map(\.object.modRevision).max() ?? 0
    return revision > view.syncedRevision ? revision : nil
  }

  /// Returns the maximum replica count of a ReplicaSet (a new one for nil) that keeps the
  /// Deployment within `replicas` plus `maxSurge` pods. Nil if that is not known yet.
  ///
  /// Kubernetes counts the sets' desired replicas, so pods that a set has not deleted yet can
  /// exceed the surge. Here they count until they are terminating.
  func maxAllowedReplicas(for setIndex: Int?) -> Int64? {
    var capacity = spec.podsMax
    for index in sets.indices {
      guard let podCountBound = podCountUpperBound(sets[index]) else { return nil }
      if index != setIndex { capacity -= podCountBound }
    }
    return max(0, capacity - orphanedPodCount)
  }

  private var orphanedPodCount: Int64 {
    let count = view.objects(.pod, in: key.namespace, matching: spec.selector).count { pod in
      guard let controller = pod.meta.controller, controller.kind == Kind.replicaSet.name,
        pod.isActivePod
      else { return false }
      return view.object(uid: controller.uid) == nil
    }
    return Int64(count)
  }

  /// Returns conservative bounds for a set's pods from its status and the cache, because either may
  /// be stale. Nothing is certain until its controller has observed the spec: the set may have been
  /// scaled down and up again.
  func podCountBounds(_ set: OwnedReplicaSet) -> PodCountBounds {
    let counts = PodCounts(
      of: view.controlledObjects(.pod, by: set.object), minReadySeconds: set.minReadySeconds,
      now: now)
    guard set.isObserved else { return PodCountBounds(available: 0, ready: set.replicas) }
    return PodCountBounds(
      available: min(Int64(counts.available), set.status.available),
      ready: max(Int64(counts.ready), set.status.ready))
  }

  struct PodCountBounds {
    /// A lower bound on the number of available pods.
    let available: Int64
    /// An upper bound on the number of ready pods.
    let ready: Int64

    /// Returns how many available pods are certain to remain after scaling to `replicas`. Unready
    /// pods are deleted first, but available pods may be deleted before those that are only ready.
    func minAvailablePods(at replicas: Int64) -> Int64 {
      max(0, available - max(0, ready - replicas))
    }
  }

  /// Whether old sets may still have non-terminal pods, including terminating ones.
  var oldPodsRemain: Bool {
    oldSets.contains { set in
      !set.isObserved || set.status.replicas > 0
        || view.controlledObjects(.pod, by: set.object).contains { $0.pod?.isTerminal == false }
    }
  }

  // MARK: - Steps

  /// Returns the step that scales a ReplicaSet and updates its replica annotations, if needed.
  func scaleStep(_ set: OwnedReplicaSet, to replicas: Int64, guards: [StepPrecondition] = [])
    -> WriteStep?
  {
    let hasSize = set.replicas == replicas
    guard !hasSize || set.desired != spec.replicas || set.maxAtDesired != spec.podsMax else {
      return nil
    }
    var updated = AppsV1.ReplicaSet(set.object)
    updated.spec.replicas = replicas
    updated.annotate(sizeAnnotations)
    let direction = set.replicas < replicas ? "up" : "down"
    let message = "Scaled \(direction) replica set \(set.name) from \(set.replicas) to \(replicas)"
    return WriteStep(
      [.update(from: set.object, to: updated.json)], guards: [.unchanged(deployment)] + guards,
      event: hasSize ? nil : PlannedEvent.normal(deployment, "ScalingReplicaSet", message))
  }

  var sizeAnnotations: [(name: String, value: String)] {
    [
      (DeploymentAnnotation.desiredReplicas, String(spec.replicas)),
      (DeploymentAnnotation.maxReplicas, String(spec.podsMax)),
    ]
  }
}

extension AppsV1.ReplicaSet {
  mutating func annotate(_ annotations: [(name: String, value: String)]) {
    for (name, value) in annotations { metadata.annotations[name] = value }
  }
}

extension [OwnedReplicaSet] {
  fileprivate func firstIndex(withTemplate template: CoreV1.PodTemplateSpec) -> Int? {
    firstIndex { TemplateHash.equalIgnoringHash($0.template, template) }
  }
}
