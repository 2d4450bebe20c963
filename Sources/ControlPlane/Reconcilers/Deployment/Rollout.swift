import Base
import JSON
import Objects
import ReconcilerKit

/// A Deployment and its ReplicaSets as one view shows them.
struct Rollout {
  let deployment: StoredObject
  let key: ObjectKey
  let status: AppsV1.DeploymentStatus
  let spec: DeploymentSpec
  /// Oldest first.
  let sets: [OwnedReplicaSet]
  /// The place of the set whose template is the Deployment's: of several the oldest.
  let newSetIndex: Int?
  let copies: [ConfigurationCopy]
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
    self.sets = sets.compactMap(OwnedReplicaSet.init).sorted(by: OwnedReplicaSet.isOlder)
    copies = ConfigurationCopy.all(of: deployment, in: view)
    // A Deployment that was written directly to the store lacks the defaults that its ReplicaSet
    // got. Without the second search, every plan would create another ReplicaSet for it.
    newSetIndex =
      self.sets.firstIndex(withTemplate: spec.template)
      ?? self.sets.firstIndex(withTemplate: TemplateHash.withDefaults(spec.template))
  }

  var newSet: OwnedReplicaSet? { newSetIndex.map { sets[$0] } }
  var oldSets: [OwnedReplicaSet] { sets.indices.filter { $0 != newSetIndex }.map { sets[$0] } }

  /// The revision that the newest template has or gets: above those of all others.
  var nextRevision: Int64 {
    let highest = oldSets.map(\.revision).max() ?? 0
    return highest == .max ? highest : highest + 1
  }

  // MARK: - Pods that are there

  /// The most pods that a set has or can come to have as long as nobody writes it; nil while its
  /// controller does not know what it asks for, and may still make pods for an older number.
  ///
  /// A status that knows the set's present size counts every pod made before it, and later ones are
  /// made up to that size only: `ReplicaSetReconciler`. The pods in the view would tell less,
  /// because they may be older than the status.
  private func podCountBound(_ set: OwnedReplicaSet) -> Int64? {
    let counted = max(set.replicas, set.status.replicas)
    if set.isBeingDeleted {
      // Its controller does nothing any more: what the view has is all that there is.
      guard view.syncedRevision >= set.object.modRevision else { return counted }
      let pods = ControllerRefManager.controlled(.pod, by: set.object, in: view)
      return Int64(pods.count(where: \.isActivePod))
    }
    return set.isObserved ? counted : nil
  }

  /// The revision that the view must reach before it tells all pods of a set being deleted; nil
  /// where it has.
  var awaitedRevision: Int64? {
    let revision = sets.filter(\.isBeingDeleted).map(\.object.modRevision).max() ?? 0
    return revision > view.syncedRevision ? revision : nil
  }

  /// What a set, or a new one for nil, may at most ask for without more pods than the Deployment
  /// may have; nil while nobody can say.
  ///
  /// Kubernetes counts what the sets ask for, so that pods which a set has not yet deleted come on
  /// top of the surge. Here they count until they are being deleted.
  func capacity(for setIndex: Int?) -> Int64? {
    var capacity = spec.podsMax
    for index in sets.indices {
      guard let podCountBound = podCountBound(sets[index]) else { return nil }
      if index != setIndex { capacity -= podCountBound }
    }
    return max(0, capacity - orphanedPodCount)
  }

  /// Pods of ReplicaSets that are gone, until they go too.
  private var orphanedPodCount: Int64 {
    let count = view.objects(.pod, in: key.namespace, matching: spec.selector).count { pod in
      guard let controller = pod.meta.controller, controller.kind == Kind.replicaSet.name,
        pod.isActivePod
      else { return false }
      return view.object(uid: controller.uid) == nil
    }
    return Int64(count)
  }

  /// What is sure of a set's pods: the least of what its status and the view say, because either
  /// may be older than the other. While its controller does not know its size nothing is: it may
  /// have shrunk and grown again since.
  func podBounds(_ set: OwnedReplicaSet) -> PodBounds {
    let counts = PodCounts(
      of: ControllerRefManager.controlled(.pod, by: set.object, in: view),
      minReadySeconds: set.minReadySeconds,
      now: now)
    guard set.isObserved else { return PodBounds(available: 0, ready: set.replicas) }
    return PodBounds(
      available: min(Int64(counts.available), set.status.available),
      ready: max(Int64(counts.ready), set.status.ready))
  }

  struct PodBounds {
    /// At least.
    let available: Int64
    /// At most.
    let ready: Int64

    /// The available pods that stay for sure when the set comes to ask for so many: it deletes
    /// those that are not ready first, and of the ready ones perhaps available ones.
    func remainingAvailable(at replicas: Int64) -> Int64 {
      max(0, available - max(0, ready - replicas))
    }
  }

  /// Pods of old sets that have not ended, those being deleted too.
  var oldPodsRemain: Bool {
    oldSets.contains { set in
      !set.isObserved || set.status.replicas > 0
        || ControllerRefManager.controlled(.pod, by: set.object, in: view).contains {
          $0.pod?.isTerminal == false
        }
    }
  }

  // MARK: - Steps

  /// Sets a set's size, and notes what it was sized for; nil if both are so already.
  func scaleStep(
    _ set: OwnedReplicaSet, to replicas: Int64, guards: [Guard] = []
  ) -> Step? {
    let hasSize = set.replicas == replicas
    guard !hasSize || set.desired != spec.replicas || set.maxAtDesired != spec.podsMax else {
      return nil
    }
    var updated = AppsV1.ReplicaSet(set.object)
    updated.spec.replicas = replicas
    updated.annotate(sizeAnnotations)
    let direction = set.replicas < replicas ? "up" : "down"
    let message =
      "Scaled \(direction) replica set \(set.name) from \(set.replicas) to \(replicas)"
    return Step(
      [.update(from: set.object, to: updated.json)], guards: [.unchanged(deployment)] + guards,
      event: hasSize
        ? nil : PlannedEvent(regarding: deployment, reason: "ScalingReplicaSet", message: message))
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
