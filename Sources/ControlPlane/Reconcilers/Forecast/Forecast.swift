import Base
public import JSON
public import Objects
public import ReconcilerKit
public import Registry
import Schemas

/// The predicted effects of applying manifests, for `keelson plan`.
public struct Forecast: Sendable {
  public struct Change: Sendable {
    public let key: ObjectKey
    /// Nil for an object that is created.
    public let old: JSONObject?
    public let new: JSONObject
  }

  public struct Finding: Sendable {
    public let key: ObjectKey
    public let message: String
  }

  public private(set) var changes: [Change] = []
  public private(set) var unchangedCount = 0
  /// The manifests that admission refuses.
  public private(set) var refusals: [ManifestProblem] = []
  public private(set) var warnings: [String] = []
  public private(set) var workloads: [WorkloadForecast] = []
  /// The objects for which a reconciler's write is refused, for example by a quota.
  public private(set) var rejections: [Finding] = []
  /// The Services that have no ready endpoint at the end, and those that have none for a while.
  public private(set) var unservedServices: [ObjectKey] = []
  public private(set) var interruptedServices: [ObjectKey] = []
  /// Descriptions of the factors that are not predicted.
  public private(set) var unknowns: [String] = []

  /// Whether the forecast was stopped, because it needed too many writes.
  public private(set) var isIncomplete = false

  /// A rollout that makes no progress for this long, after `minReadySeconds`, is stuck.
  private static let idleSeconds: Int64 = 60

  /// `view` has every API object except events, the allocations and the volume orders.
  public init(
    of manifests: [Manifest], by apply: ManifestApply, in view: ClusterView, at revision: Int64,
    scheduling: SchedulerConfiguration, context: PlanContext
  ) {
    var copy = ClusterCopy(
      of: view, at: revision, registry: apply.registry, scheduling: scheduling, context: context)
    copy.removeWebhooks()
    for manifest in ManifestApply.ordered(manifests) {
      write(manifest, by: apply, to: &copy, initial: view)
      // Clients wait for a namespace's service account, and for a definition to be established.
      if [.namespace, .customResourceDefinition, .resourceQuota].contains(manifest.kind) {
        copy.settle()
      }
    }
    run(&copy, from: view)
    workloads = WorkloadForecast.all(from: view, to: copy.view)
    for case (.key(let key), let rejection) in copy.rejections.map({ ($0.key.key, $0.value) }) {
      guard let owner = copy.view[key].flatMap(copy.view.workload) else { continue }
      rejections.append(Finding(key: owner, message: rejection.message))
    }
    for claim in view.objects(.persistentVolumeClaim)
    where !claim.meta.isBeingDeleted
      && copy.view.object(uid: claim.meta.uid)?.meta.isBeingDeleted != false
    {
      warnings.append(
        "persistentvolumeclaim/\(claim.meta.name) -n \(claim.meta.namespace): is deleted")
    }
    rejections.sort { $0.message < $1.message }
    (unknowns, isIncomplete) = (unknowns(in: copy), copy.isOverLimit)
  }

  private mutating func write(
    _ manifest: Manifest, by apply: ManifestApply, to copy: inout ClusterCopy, initial: ClusterView
  ) {
    var context = copy.context()
    let isWebhook = [.mutatingWebhookConfiguration, .validatingWebhookConfiguration].contains(
      manifest.kind)
    do {
      let old = (isWebhook ? initial : copy.view)[manifest.key]?.json
      let change = try apply.change(
        for: manifest, in: isWebhook ? initial : copy.view, context: &context)
      if change.delegated != nil {
        copy.skippedAdmission.insert("the admission policies for \(manifest.key.reference)")
      }
      warnings += change.transaction.warnings
      guard let new = change.transaction.written.first(where: { $0.key == manifest.key }) else {
        return unchangedCount += 1
      }
      changes.append(Change(key: manifest.key, old: old, new: new.json))
      if !isWebhook { copy.commit(change.transaction) }
    } catch {
      refusals += error.problems(of: manifest)
    }
  }

  /// Alternates between the control plane and the nodes, until no pod changes any more.
  private mutating func run(_ copy: inout ClusterCopy, from initial: ClusterView) {
    var nodes = AssumedNodes(initial: initial)
    var interrupted: Set<ObjectKey> = []
    let waits = [Kind.deployment, .statefulSet, .daemonSet].flatMap { copy.view.objects($0) }.map {
      max(
        $0.json["spec"]?["minReadySeconds"]?.int64 ?? 0,
        $0.meta[.canarySeconds].flatMap { Int64($0) } ?? 0)
    }
    let idleSeconds = Self.idleSeconds + min(waits.max() ?? 0, 86_400)
    var limit = copy.now.adding(seconds: idleSeconds)
    while !copy.isOverLimit {
      copy.settle()
      let written = exchange(&copy.written, with: [])
      for key in written where key.collection == .objects(.endpointSlice) {
        guard let service = (copy.view[key] ?? initial[key]).flatMap(copy.view.workload),
          !copy.view.isServed(service), initial.isServed(service)
        else { continue }
        interrupted.insert(service)
      }
      let revision = copy.revision
      nodes.act(on: written, in: &copy)
      if copy.revision > revision { limit = copy.now.adding(seconds: idleSeconds) }
      guard !written.isEmpty || copy.fireTimers(by: limit) else { break }
    }
    for service in interrupted.sorted(by: { ($0.namespace, $0.name) < ($1.namespace, $1.name) })
    where copy.view[service].flatMap(ServicePods.init) != nil {
      if copy.view.isServed(service) {
        interruptedServices.append(service)
      } else {
        unservedServices.append(service)
      }
    }
  }

  private func unknowns(in copy: ClusterCopy) -> [String] {
    guard !changes.isEmpty else { return [] }
    var unknowns = Set(copy.skippedAdmission.map { "the decisions of \($0)" })
    for workload in workloads where workload.startedCount > 0 {
      unknowns.insert(
        "whether new containers start and pass their probes; the plan assumes that they do")
      let scalers = copy.view.objects(.horizontalPodAutoscaler, in: workload.key.namespace)
      if scalers.contains(where: {
        $0.json["spec"]?["scaleTargetRef"]?["name"]?.string == workload.key.name
      }) {
        unknowns.insert("how the autoscaler changes the replicas of \(workload.key.reference)")
      }
    }
    for workload in workloads where workload.dependsOnOthers && !copy.isOverLimit {
      unknowns.insert(
        "the outside scheduler or volume provisioner that \(workload.key.reference) waits for")
    }
    for change in changes { unknowns.formUnion(Self.unknown(about: change).map { [$0] } ?? []) }
    return unknowns.sorted()
  }

  private static func unknown(about change: Change) -> String? {
    let (name, meta) = (change.key.reference, ObjectMeta(of: change.new))
    if change.key.kind.isCustom { return "what an operator does with \(name)" }
    if let owner = meta.controller { return "whether \(owner.kind) \(owner.name) reverts \(name)" }
    if meta.annotations[SteeringOrder.annotation] != nil {
      return "how the rollouts add-on proceeds with \(name)"
    }
    return switch change.key.kind {
    case .cronJob: "the Jobs that \(name) creates later"
    case .job: "when the pods of \(name) finish; the plan assumes that they keep running"
    case .horizontalPodAutoscaler: "the scaling decisions of \(name)"
    case .node: "the evictions that the taints of \(name) cause"
    case .networkPolicy, .ingress: "the effect of \(name) on connections"
    case .mutatingWebhookConfiguration, .validatingWebhookConfiguration: "the decisions of \(name)"
    default: nil
    }
  }
}

extension ObjectKey {
  /// The object as kubectl prints it, such as `deployment.apps/web`.
  public var reference: String {
    "\(kind.name.isEmpty ? kind.qualifiedPlural : kind.printedName)/\(name)"
  }
}

extension ClusterView {
  /// Whether a Service has a ready endpoint with a port, if it needs one.
  fileprivate func isServed(_ key: ObjectKey) -> Bool {
    guard let service = self[key] else { return false }
    let needsPort = !CoreV1.Service(service).spec.ports.isEmpty
    return dependents(of: service.meta.uid).contains { object in
      let slice = DiscoveryV1.EndpointSlice(object)
      return (!needsPort || !slice.ports.isEmpty)
        && slice.endpoints.contains { $0.conditions.ready != false }
    }
  }
}
