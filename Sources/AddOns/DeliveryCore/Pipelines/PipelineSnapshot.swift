import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore

/// One pipeline and its related objects, at the time of a reconciliation.
struct PipelineSnapshot {
  let pipeline: Pipeline
  let buildToolsImage: BuildToolsImage
  let cache: ControllerCache
  let now: WallTime

  var jobs: PipelineJobs { PipelineJobs(pipeline: pipeline, buildToolsImage: buildToolsImage) }

  func object(of collection: WatchedCollection, named name: String) -> JSONValue? {
    cache.object(of: collection, named: name, in: pipeline.namespace)
  }

  func jobState(ofJob name: String, in namespace: String? = nil) -> BuildStepJobState? {
    cache.object(of: .jobs, named: name, in: namespace ?? pipeline.namespace).map {
      BuildStepJobState(job: $0, pods: cache.objects(of: .pods, in: $0.namespace))
    }
  }

  var cacheClaim: JSONValue? {
    object(of: .caches, named: buildToolsImage.cacheClaim(in: pipeline.namespace).name)
  }

  func buildJob(_ release: Release) -> BuildStepJob {
    var job = jobs.buildJob(release)
    job.cacheClaim = cacheClaim.flatMap { $0.isBeingDeleted ? nil : $0.name }
    job.buildSecret = pipeline.spec.at("build", "secretName").string
    let secrets = object(of: .accounts, named: "default")?.at("imagePullSecrets").elements ?? []
    job.pullSecrets = secrets.compactMap { $0["name"]?.string }
    return job
  }

  func jobCreationWrite(_ job: BuildStepJob, named name: String, owner: JSONValue) -> APIWrite {
    .create(
      WatchedCollection.jobs.objectReference(of: name, in: pipeline.namespace),
      job.jobFields(with: buildToolsImage).merging(owner.ownerMetadata))
  }

  /// Returns an Event about the pipeline. All Events refer to it, so that `kubectl describe` shows
  /// the full history.
  func eventWrite(_ reason: String, _ message: String, isWarning: Bool) -> APIWrite {
    .createEvent(
      about: pipeline.object, reason: reason, message: message, isWarning: isWarning, at: now)
  }
}

extension WatchedCollection {
  static let buildToolsConfigMaps = Self("v1", "ConfigMap", namespace: BuildToolsImage.namespace)
  static let jobs = Self("batch/v1", "Job", label: BuildToolsImage.label)
  // These collections are optional, because after an upgrade the add-on cannot access them until it
  // is enabled again.
  static let caches = Self("v1", "PersistentVolumeClaim", label: BuildToolsImage.label).optional
  static let accounts = Self("v1", "ServiceAccount").optional
  static let namespaces = Self("v1", "Namespace").optional
  static let pods = Self("v1", "Pod", label: BuildToolsImage.label)
}

extension ControllerCache {
  /// Returns the namespace whose pipelines may run their tests in `namespace`, if any.
  func allowedPipelineNamespace(in namespace: String) -> String? {
    object(of: .namespaces, named: namespace)?.annotation(Pipeline.testsAnnotation)
  }
}
