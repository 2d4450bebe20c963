public import Base
public import ControllerRuntimeCore
import JSON
public import KubeClientCore
public import Objects
public import ReconcilerKit

/// Executes the strategies of Rollouts and annotated Deployments.
///
///     Rollout status --> traffic weights of Services --> replica counts of ReplicaSets
///
/// Each is written only after the previous one is stored. A version therefore has the traffic
/// weight 0 before its first pod starts, and again before its last pod stops.
///
/// A Rollout and its Deployment share one work queue key. A Service has its own key, because it may
/// select the pods of several rollouts.
public struct RolloutController: Controller, Sendable {
  public let collections = WatchedCollection.ofRollouts
  private var replies: [WorkKey: RolloutAPIResponses] = [:]

  public init() {}

  public func keysToReconcile(old: StoredObject?, new: StoredObject?, in cache: ControllerCache)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    func deploymentWorkKey(_ name: String) -> WorkKey {
      .object(WatchedCollection.deployments.key(of: name, in: key.namespace))
    }
    let versions = [old, new].compactMap(\.self)
    if key.kind == .service {
      let rollouts = cache.view.objects(WatchedCollection.rollouts.storeKind, in: key.namespace)
      return [.object(key)]
        + rollouts.filter(RolloutAndDeployment.isInProgress).map { deploymentWorkKey($0.meta.name) }
        + versions.flatMap { RolloutAndDeployment.deploymentNames(selectedBy: $0, in: cache) }.map(
          deploymentWorkKey)
    }
    let isDependent = key.kind == .replicaSet || key.kind == .job
    let names = isDependent ? versions.compactMap(\.meta.controller?.name) : [key.name]
    // Also use the changed object itself, because a deleted ReplicaSet and its labels are no longer
    // in the cache.
    let sets =
      names.flatMap { RolloutAndDeployment.replicaSets(ofDeployment: $0, in: key.namespace, cache) }
      + versions.filter { _ in key.kind == .replicaSet || key.kind == .deployment }
    return names.map(deploymentWorkKey)
      + RolloutAndDeployment.services(selecting: sets, in: cache).map { .key($0.key) }
  }

  public mutating func reconcile(_ key: WorkKey, in cache: ControllerCache, now: WallTime)
    -> ReconcileResult
  {
    guard case .key(.object(let object)) = key else { return ReconcileResult() }
    var step = ReconcileResult()
    if object.kind == .service {
      step.plans = ServiceWeights(of: [cache.view[object]].compactMap(\.self), in: cache).plans
    } else {
      step = reconcile(pairAt: object, in: cache, now: now)
    }
    step.plans = step.plans.filter { !$0.value.isEmpty }
    replies[key] = replies[key]?.responsesStillNeeded(for: step)
    step.queries.removeAll { replies[key]?.responses[$0] != nil }
    return step
  }

  private func reconcile(pairAt key: ObjectKey, in cache: ControllerCache, now: WallTime)
    -> ReconcileResult
  {
    var step = ReconcileResult()
    let rolloutPath = WatchedCollection.rollouts.objectReference(of: key.name, in: key.namespace)
      .path
    let deploymentPath = WatchedCollection.deployments.objectReference(
      of: key.name, in: key.namespace
    )
    .path
    if let deployment = cache.object(of: .deployments, named: key.name, in: key.namespace) {
      step.plans[rolloutPath] = RolloutAndDeployment.rolloutCreationWrites(
        of: deployment, in: cache)
    }
    guard let pair = RolloutAndDeployment(named: key.name, in: key.namespace, cache) else {
      return step
    }
    let replies = replies[.object(key)] ?? RolloutAPIResponses()
    let weights = ServiceWeights(for: pair, in: cache)
    let services = weights.pendingServices[pair.rollout.uid] ?? []
    let blocker = weights.blockers[pair.rollout.uid]
    // Include the generation in the key of these writes, so that a corrected spec does not inherit
    // the rejection and the backoff of the previous spec.
    let spec = "\(deploymentPath)#\(pair.rollout.generation)"
    step.plans[spec] = pair.deploymentUpdate
    if services.isEmpty, blocker == nil { step.plans[deploymentPath] = pair.replicaOverrideWrites }
    let checks = RolloutGateChecks(for: pair, in: cache, replies: replies, now: now)
    step.plans.merge(checks.plans, uniquingKeysWith: +)
    step.queries = checks.queries

    let rejections =
      [replies.rejections[spec], replies.rejections[deploymentPath]]
      + services.map { self.replies[.object($0)]?.rejections.values.first }
    // Check again in a second while Services still need updates. A rejected write to a Service
    // changes no object, so nothing else would queue this key.
    if !services.isEmpty { step.requeue(at: now.adding(seconds: 1)) }
    let update = RolloutStatusUpdate(
      of: pair, measurements: checks.measurements,
      blocker: pair.blocker ?? blocker ?? rejections.compactMap(\.self).first, now: now)
    step.plans[rolloutPath + "/status"] = update.writes
    for time in update.deadlines { step.requeue(at: time) }
    return step
  }

  public mutating func handle(
    _ response: Result<Bytes, APIFailure>, to query: APIQuery, of key: WorkKey
  ) {
    replies[key, default: RolloutAPIResponses()].responses[query] = response
  }

  public mutating func writesFinished(for subject: String, of key: WorkKey, failure: APIFailure?) {
    // Record only permanent failures. A server-side apply with an unknown field fails with status
    // 500 and no reason, so it is recognized by its message.
    let isMisspelled = failure?.description.contains("failed to create typed patch") == true
    if let failure, isMisspelled || [400, 403, 422].contains(failure.status) {
      replies[key, default: RolloutAPIResponses()].rejections[subject] = failure.description
    } else {
      replies[key]?.rejections[subject] = nil
    }
  }

  /// Returns the writes that revert all of the controller's changes to user objects. A rollout in
  /// progress then finishes as a rolling update, unless it was being rolled back.
  public static func cleanupWrites(from cache: ControllerCache) -> [APIWrite] {
    var writes = cache.objects(of: .rollouts)
      .compactMap { RolloutAndDeployment(named: $0.name, in: $0.namespace, cache) }.flatMap(
        \.templateRevertWrites)
    writes += cache.objects(of: .deployments).flatMap {
      RolloutAndDeployment.rolloutRemovalWrites(of: $0, in: cache)
    }
    writes += cache.objects(of: .gateJobs).compactMap(APIObjectReference.init).map(APIWrite.delete)
    return writes + cache.objects(of: .services).flatMap(ServiceWeights.weightRemovalWrites)
  }
}

/// The query responses and write rejections that are kept only in memory. After a restart, the
/// requests are sent again.
struct RolloutAPIResponses {
  var responses: [APIQuery: Result<Bytes, APIFailure>] = [:]
  /// The reason why the API server rejected writes, by their key in `ReconcileResult.plans`.
  var rejections: [String: String] = [:]

  func responsesStillNeeded(for step: ReconcileResult) -> RolloutAPIResponses? {
    let retained = RolloutAPIResponses(
      responses: responses.filter { step.queries.contains($0.key) },
      rejections: rejections.filter { step.plans[$0.key] != nil })
    return retained.responses.isEmpty && retained.rejections.isEmpty ? nil : retained
  }
}
