public import Base
public import ControllerRuntimeCore
import JSON
public import KubeClientCore
public import Objects
public import ReconcilerKit

/// Watches each pipeline's repository, and moves its releases through their stages.
public struct PipelineController: Controller, Sendable {
  public let collections: [WatchedCollection] = [
    Pipeline.collection, Release.collection, .buildToolsConfigMaps, .jobs, .pods, .deployments,
    .rollouts.optional, .caches, .accounts, .namespaces,
  ]
  /// The reasons why the API server rejected the last writes, by work key and object path.
  private var rejections: [WorkKey: [String: String]] = [:]

  public init() {}

  /// Returns the keys of the affected pipelines, and of releases that have no status yet.
  public func keysToReconcile(old: StoredObject?, new: StoredObject?, in cache: ControllerCache)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    let (pipelines, releases) = (Pipeline.collection.storeKind, Release.collection.storeKind)
    if key.kind == pipelines {
      let unprocessed = cache.view.objects(releases, in: key.namespace).filter {
        $0.json["status"] == nil
      }
      return [.object(key)] + unprocessed.map { .key($0.key) }
    }
    if key.kind == .configMap {
      return (cache.view.objects(pipelines) + cache.view.objects(releases)).map { .key($0.key) }
    }
    let namespaces = [key.namespace, cache.allowedPipelineNamespace(in: key.namespace)]
      .compactMap(\.self)
    return namespaces.flatMap { cache.view.objects(pipelines, in: $0) }.map { .key($0.key) }
      + (key.kind == releases ? [.object(key)] : [])
  }

  public mutating func writesFinished(for subject: String, of key: WorkKey, failure: APIFailure?) {
    if let failure, [400, 403, 422].contains(failure.status) {
      rejections[key, default: [:]][subject] = failure.description
    } else {
      rejections[key]?[subject] = nil
    }
  }

  public mutating func reconcile(_ key: WorkKey, in cache: ControllerCache, now: WallTime)
    -> ReconcileResult
  {
    var step = ReconcileResult()
    defer {
      let remaining = (rejections[key] ?? [:]).filter { step.plans[$0.key] != nil }
      rejections[key] = remaining.isEmpty ? nil : remaining
    }
    let published = cache.object(
      of: .buildToolsConfigMaps, named: BuildToolsImage.objectReference.name)
    guard case .key(.object(let objectKey)) = key, let stored = cache.view[objectKey],
      !stored.meta.isBeingDeleted, let toolbox = published.flatMap(BuildToolsImage.init)
    else { return step }
    let object = JSONValue.object(stored.json)
    if objectKey.kind == Pipeline.collection.storeKind {
      let view = PipelineSnapshot(
        pipeline: Pipeline(object), buildToolsImage: toolbox, cache: cache, now: now)
      planWrites(view, rejections: rejections[key] ?? [:], into: &step)
    } else if object.at("status").isNull {
      var orphan = Release(object)
      let pipeline = cache.object(
        of: Pipeline.collection, named: orphan.pipelineName, in: objectKey.namespace)
      guard pipeline?.isBeingDeleted != false else { return step }
      orphan.status.message = "Pipeline \(orphan.pipelineName) not found in this namespace"
      step.plans[orphan.objectReference.path] = orphan.statusWrites
    }
    return step
  }

  private func planWrites(
    _ view: PipelineSnapshot, rejections: [String: String], into step: inout ReconcileResult
  ) {
    let pipeline = view.pipeline
    let releases = pipeline.releases(
      among: view.cache.objects(of: Release.collection, in: pipeline.namespace))
    let queue = ReleaseQueue(releases, keeping: Int(pipeline.spec["historyLimit"]?.int64 ?? .max))
    for (index, release) in releases.enumerated() where !release.object.isBeingDeleted {
      let subject = release.objectReference.path
      let plan = ReleasePlan(
        release, decision: queue.decision(at: index), rejection: rejections[subject], in: view)
      step.plans[subject] = plan.writes
    }
    if view.cacheClaim == nil {
      step.plans["cache"] = [view.buildToolsImage.cacheCreationWrite(in: pipeline.namespace)]
    }
    let plan = PipelinePlan(
      view, releases: releases, rejection: rejections[pipeline.objectReference.path])
    step.plans[pipeline.objectReference.path] = plan.writes
    if let time = plan.wakeTime { step.requeue(at: time) }
  }
}
