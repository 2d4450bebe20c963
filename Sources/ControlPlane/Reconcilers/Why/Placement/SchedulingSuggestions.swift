import Base
import JSON
import Objects
import ReconcilerKit

/// Finds single changes that would make a pod fit. Each is tested against all filters, so that none
/// would merely reveal the next failure.
struct SchedulingSuggestions {
  let dryRun: SchedulingDryRun
  let view: ClusterView
  let now: WallTime

  /// Testing a changed node examines all nodes, so the number of tests per kind of change is
  /// limited.
  private static let nodeTrialsMax = 20
  private static let cordon = "node.kubernetes.io/unschedulable"

  /// The suggestions, at most one of each kind. Each completes the sentence "it would fit".
  var all: [String] {
    [rollout, replicas ?? deletion, request, spreading, label, taint, uncordoning].compactMap(
      \.self)
  }

  // MARK: - Changes to the pod

  /// Suggests `nodeTaintsPolicy: Honor`. By default, a node counts as an empty topology domain even
  /// if its taint excludes the pod.
  private var spreading: String? {
    var changed = CoreV1.Pod(dryRun.pod)
    var constraints = changed.spec.topologySpreadConstraints
    guard !constraints.isEmpty else { return nil }
    for index in constraints.indices { constraints[index].nodeTaintsPolicy = "Honor" }
    changed.spec.topologySpreadConstraints = constraints
    let pod = StoredObject(
      key: dryRun.pod.key, json: changed.json, createRevision: 0, modRevision: 0)
    guard SchedulingDryRun(pod, in: view, by: dryRun.profile).fits else { return nil }
    return "with nodeTaintsPolicy: Honor in its topology spread constraints"
  }

  private var request: String? {
    var best: (resource: String, free: Int64, share: Int64)?
    for node in dryRun.nodes {
      let failures = dryRun.filters.allFailures(by: node)
      guard failures.count == 1, case .insufficient(let resource) = failures[0] else { continue }
      // The user can change only the containers' requests, not the overhead.
      let overhead = ResourceAmounts(CoreV1.Pod(dryRun.pod).spec.overhead).amount(ofAny: resource)
      let free = node.freeAmount(resource) - overhead
      let share = ScoreScale.proportionalScore(
        free, of: dryRun.signature.requirements.requests.amount(ofAny: resource))
      if free > 0, share > best?.share ?? -1 { best = (resource, free, share) }
    }
    return best.map { "with a request of \(quantityText($0.free, of: $0.resource)) \($0.resource)" }
  }

  // MARK: - Removing other pods

  /// Suggests a larger `maxUnavailable`. A rolling update that may not stop an old pod first can
  /// wait forever for the capacity that the old pods use.
  private var rollout: String? {
    guard let set = dryRun.pod.meta.controller.flatMap({ view.object(uid: $0.uid) }),
      let owner = set.meta.controller.flatMap({ view.object(uid: $0.uid) }),
      owner.objectKey?.kind == .deployment
    else { return nil }
    let old = view.pods(of: owner).filter {
      $0.isActivePod && $0.meta.controller?.uid != set.meta.uid
    }
    return requiredRemovalCount(of: sortedByDeletionOrder(old, of: owner)).map {
      "if a larger maxUnavailable allowed \(owner.title) to stop \(pluralize($0, "old pod")) first"
    }
  }

  private var replicas: String? {
    var best: (workload: StoredObject, replicas: Int, fewer: Int)?
    let scalable: [Kind] = [.deployment, .statefulSet, .replicaSet, .replicationController]
    for workload in scalable.flatMap({ view.objects($0) }) where workload.meta.controller == nil {
      let pods = view.pods(of: workload).filter(\.isActivePod)
      guard !pods.contains(where: { $0.key == dryRun.pod.key }),
        let desired = AnyKind.Workload(workload).spec.replicas.map(Int.init),
        let removed = requiredRemovalCount(of: sortedByDeletionOrder(pods, of: workload)),
        pods.count - removed < desired
      else { continue }
      let reduction = desired - (pods.count - removed)
      if reduction < best?.fewer ?? .max { best = (workload, desired, reduction) }
    }
    return best.map {
      "if you scale \($0.workload.qualifiedName) from \($0.replicas) to \($0.replicas - $0.fewer)"
    }
  }

  /// Suggests deleting a pod that has no controller.
  private var deletion: String? {
    let bare = dryRun.nodes.lazy.flatMap(\.assignedPods).map(\.pod)
    return bare.first {
      $0.meta.controller == nil && !$0.indexFields.node.isEmpty
        && requiredRemovalCount(of: [$0]) != nil
    }
    .map {
      $0.meta.isBeingDeleted
        ? "after the pod \($0.qualifiedName) has terminated"
        : "if you delete the pod \($0.qualifiedName)"
    }
  }

  private func sortedByDeletionOrder(_ pods: [StoredObject], of workload: StoredObject)
    -> [StoredObject]
  {
    if workload.objectKey?.kind == .statefulSet {
      let ordinals = pods.map { (pod: $0, ordinal: OrdinalName($0.meta.name)?.ordinal ?? 0) }
      return ordinals.sorted { $0.ordinal > $1.ordinal }.map(\.pod)
    }
    let podsPerNode = Dictionary(pods.map { ($0.indexFields.node, 1) }, uniquingKeysWith: +)
    return PodDeletionOrder(pods, related: podsPerNode, now: now).firstPodsToDelete(pods.count)
  }

  /// Returns how many of these pods must be removed, in this order, or nil if removing all is not
  /// enough.
  private func requiredRemovalCount(of pods: [StoredObject]) -> Int? {
    var (filters, changed, view) = (dryRun.filters, [String: NodeState](), view)
    for (count, pod) in zip(1..., pods) {
      let name = pod.indexFields.node
      guard var node = changed[name] ?? dryRun.snapshot.node(named: name),
        let assigned = node.remove(pod.key)
      else { continue }
      changed[node.name] = node
      filters.topology.adjustCounts(assigned.podClass, on: node, by: -1)
      if filters.devices != nil, Self.releaseClaims(of: pod, in: &view) {
        let tracker = DeviceAllocationTracker(view)
        do { filters.devices = try tracker.makeDeviceFilter(for: dryRun.pod) } catch { return nil }
      }
      if filters.isFeasible(node) { return count }
    }
    return nil
  }

  /// Releases the ResourceClaims that are reserved for a pod. Returns false if there are none.
  private static func releaseClaims(of pod: StoredObject, in view: inout ClusterView) -> Bool {
    let claims = pod.objectKey.map { view.members(of: .reservedClaims(pod: $0)) } ?? []
    for claim in claims {
      let json = ResourceClaim(claim).released(by: pod.meta.uid).json
      _ = view.put(StoredObject(key: claim.key, json: json, createRevision: 0, modRevision: 0))
    }
    return !claims.isEmpty
  }

  // MARK: - Changes to a node

  private var label: String? {
    let desired = requiredLabels
    for node in nodes(failingOnly: { $0 == .affinity || $0 == .volumeAffinity }) {
      for (name, value) in desired where node.meta.labels[name] != value {
        let fits = fitsAfterChange(on: node) { $0.metadata.labels[name] = value }
        if fits { return "if you add the label \(name)=\(value) to \(node.name)" }
      }
    }
    return nil
  }

  /// The labels that the pod's selector, required affinity and volumes need, except those that
  /// describe the host itself.
  private var requiredLabels: [(name: String, value: String)] {
    let affinity = CoreV1.Pod(dryRun.pod).spec.affinity?.nodeAffinity
    let selectors =
      [affinity?.requiredDuringSchedulingIgnoredDuringExecution]
      + (dryRun.filters.volumes?.volumes ?? []).map { $0.spec.nodeAffinity?.required }
    let required = selectors.flatMap { $0?.nodeSelectorTerms ?? [] }.flatMap(\.matchExpressions)
      .map { (name: $0.key, value: $0.values.first ?? "true") }
    return (dryRun.signature.requirements.nodeSelector.map { ($0.name, $0.value) } + required)
      .filter { !$0.name.hasPrefix("kubernetes.io/") && !$0.name.hasPrefix("beta.kubernetes.io/") }
  }

  /// Suggests removing a taint. Node condition taints are skipped: they are restored immediately.
  private var taint: String? {
    for node in nodes(failingOnly: { if case .taint = $0 { true } else { false } }) {
      guard case .taint(let key, _)? = dryRun.filters.firstFilterFailures(by: node).first,
        !key.hasPrefix("node.kubernetes.io/"),
        fitsAfterChange(on: node, { Self.removeTaint(key, from: &$0) })
      else { continue }
      return "if you tolerate the taint \(key) or remove it from \(node.name)"
    }
    return nil
  }

  private var uncordoning: String? {
    nodes { $0 == .unschedulable || $0 == .taint(key: Self.cordon, value: "") }.first { node in
      fitsAfterChange(on: node) { node in
        Self.removeTaint(Self.cordon, from: &node)
        node.spec.unschedulable = false
      }
    }
    .map { node in
      let claims = (dryRun.filters.volumes?.volumes ?? []).filter { $0.spec.nodeAffinity != nil }
        .compactMap(\.spec.claimRef).map { "\($0.namespace)/\($0.name)" }
      let move = "'keelson hosts move-claim \(claims.joined(separator: " ")) --node NODE'"
      return "if you uncordon \(node.name)"
        + (claims.isEmpty ? "" : " or move its data with \(move)")
    }
  }

  private static func removeTaint(_ key: String, from node: inout CoreV1.Node) {
    node.spec.taints.removeAll { $0.key == key }
  }

  private func nodes(failingOnly matches: (FilterFailure) -> Bool) -> [NodeState] {
    let found = dryRun.nodes.filter { dryRun.filters.allFailures(by: $0).allSatisfy(matches) }
    return Array(found.prefix(Self.nodeTrialsMax))
  }

  /// Tests a changed node. Labels and taints also affect topology spreading, so the counts are
  /// rebuilt.
  private func fitsAfterChange(on node: NodeState, _ change: (inout CoreV1.Node) -> Void) -> Bool {
    var fields = CoreV1.Node(node.object)
    change(&fields)
    let changed = StoredObject(
      key: node.object.key, json: fields.json, createRevision: 0, modRevision: 0)
    var (snapshot, filters) = (dryRun.snapshot, dryRun.filters)
    snapshot.update(old: node.object, new: changed, in: view)
    // Add the assumed pods again, because `view` does not contain them.
    for assigned in node.assignedPods where assigned.node.isEmpty {
      guard let nodeIndex = snapshot.nodeIndexes[node.name] else { break }
      snapshot.remove(assigned.pod.key, at: nodeIndex)
      snapshot.add(assigned, at: nodeIndex)
    }
    filters.topology = TopologyCounts(of: dryRun.signature, in: snapshot)
    return snapshot.node(named: node.name).map(filters.isFeasible) ?? false
  }
}
