import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore

/// One pipeline and the objects around it, at the time of a decision.
struct PipelineView {
  let pipeline: Pipeline
  let toolbox: Toolbox
  let cache: ObjectCache
  let now: WallTime

  var jobs: PipelineJobs { PipelineJobs(pipeline: pipeline, toolbox: toolbox) }

  func object(of collection: FollowedCollection, named name: String) -> JSONValue? {
    cache.object(of: collection, named: name, in: pipeline.namespace)
  }

  /// Returns nil while there is no such Job.
  func run(ofJob name: String) -> StepRun? {
    object(of: .jobs, named: name).map {
      StepRun(job: $0, pods: cache.objects(of: .pods, in: pipeline.namespace))
    }
  }

  func create(_ job: StepJob, named name: String, owner: JSONValue) -> APIWrite {
    .create(
      FollowedCollection.jobs.address(of: name, in: pipeline.namespace),
      job.fields(with: toolbox).merging(owner.ownership))
  }

  /// All Events are about the pipeline, so that `kubectl describe` tells its whole story.
  func event(_ reason: String, _ message: String, isWarning: Bool) -> APIWrite {
    .event(about: pipeline.object, reason: reason, message: message, isWarning: isWarning, at: now)
  }
}

extension FollowedCollection {
  static let toolboxes = Self("v1", "ConfigMap", namespace: Toolbox.namespace)
  static let jobs = Self("batch/v1", "Job", label: Toolbox.label)
  static let pods = Self("v1", "Pod", label: Toolbox.label)
}
