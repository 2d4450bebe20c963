import JSON
import KubeClientCore

/// The next writes for one release.
///
///     build -> test ... -> deliver -> [approve] -> [deploy] -> Succeeded
///
/// Any stage may end the release as Failed or Superseded. A plan advances by at most one stage, so
/// each stage starts from a stored status.
struct ReleasePlan {
  private(set) var writes: [APIWrite] = []
  private var release: Release
  private let snapshot: PipelineSnapshot
  /// The reason why the API server rejected this release's last writes.
  private let rejection: String?

  init(
    _ stored: Release, decision: ReleaseQueue.ReleaseDecision, rejection: String?,
    in view: PipelineSnapshot
  ) {
    release = stored
    self.snapshot = view
    self.rejection = rejection
    switch decision {
    case .expired: writes = [.delete(stored.objectReference)]
    case .waiting(let other): release.status.message = "waiting for \(other), an earlier release"
    case .superseded(let other): supersede(by: other)
    case .proceed: if stored.status.phase.isFinal { sendNotification() } else { reconcileStages() }
    }
    guard release.status != stored.status else { return }
    writes += release.statusWrites
    let phase = release.status.phase
    if phase != stored.status.phase, phase != .running {
      writes.append(view.eventWrite(phase.rawValue, release.report, isWarning: phase == .failed))
    }
  }

  // MARK: - Stages

  private mutating func reconcileStages() {
    let stages = snapshot.pipeline.stages
    release.status.stages = stages.map { release.status[$0] }
    guard let index = release.status.stages.firstIndex(where: { $0.phase != .succeeded }) else {
      let verb = stages.last == .deploy ? "deployed" : "delivered"
      return finishRelease(.succeeded, "\(verb) \(release.status.image ?? "")")
    }
    let stage = stages[index]
    var record = release.status.stages[index]
    record.startTime = record.startTime ?? snapshot.now
    switch runStage(on: stage, record: &record) {
    case .running(let blocker):
      record.phase = stage == .approve ? .awaitingApproval : .running
      release.status.phase = record.phase
      release.status.message = blocker ?? "running \(stage.name)"
    case .succeeded:
      record.phase = .succeeded
      release.status.phase = .running
    case .failed(let reason, let lastLines):
      record.phase = .failed
      release.status.lastLines = lastLines
      finishRelease(.failed, "\(stage.name) failed: \(reason)")
    }
    if record.phase.isFinal { record.endTime = snapshot.now }
    release.status.stages[index] = record
  }

  private mutating func runStage(on stage: Pipeline.Stage, record: inout ReleaseStageStatus)
    -> StepOutcome
  {
    let job: BuildStepJob
    switch stage {
    case .build: job = snapshot.buildJob(release)
    case .test(let test): job = snapshot.jobs.testJob(test, of: release)
    case .deliver: job = snapshot.jobs.imageTaggingJob(release)
    case .approve:
      let command = "keelson pipeline approve \(release.name) -n \(snapshot.pipeline.namespace)"
      return release.isApproved
        ? .succeeded : .running(waitingFor: "waiting for approval; run: \(command)")
    // Store the stage as running before deploying, because older releases become superseded only
    // when they see that stored status.
    case .deploy: return record.phase == .pending ? .running(waitingFor: nil) : deploy()
    }
    let name = release.object.jobName(for: stage.name)
    record.job = name
    if case .test = stage, snapshot.pipeline.testNamespace != snapshot.pipeline.namespace {
      record.job = "\(snapshot.pipeline.testNamespace)/\(name)"
      return run(test: job, named: name, in: snapshot.pipeline.testNamespace)
    }
    if stage == .build, let run = snapshot.jobState(ofJob: name) {
      release.status.commit = run.terminationMessage(of: "fetch").flatMap(GitCommit.init(log:))
      release.status.image = run.terminationMessage(of: "build").map { BuildResult($0).image }
    }
    return ensureJob(job, named: name)
  }

  private mutating func ensureJob(_ job: BuildStepJob, named name: String) -> StepOutcome {
    snapshot.jobState(ofJob: name)?.outcome
      ?? submitWrite(snapshot.jobCreationWrite(job, named: name, owner: release.object))
  }

  private mutating func run(test job: BuildStepJob, named name: String, in namespace: String)
    -> StepOutcome
  {
    // The test namespace must opt in. Otherwise the author of a pipeline could read the Secrets of
    // any namespace.
    guard snapshot.cache.allowedPipelineNamespace(in: namespace) == snapshot.pipeline.namespace
    else {
      return .failed(
        reason: "the namespace \(namespace) must exist and have the annotation "
          + "\(Pipeline.testsAnnotation)=\(snapshot.pipeline.namespace)")
    }
    // An object cannot have an owner in another namespace, so the Job expires instead.
    let fields = job.jobFields(with: snapshot.buildToolsImage).merging([
      "spec": ["ttlSecondsAfterFinished": 86_400]
    ])
    return snapshot.jobState(ofJob: name, in: namespace)?.outcome
      ?? submitWrite(
        .create(WatchedCollection.jobs.objectReference(of: name, in: namespace), fields))
  }

  private mutating func submitWrite(_ write: APIWrite) -> StepOutcome {
    if let rejection { return .failed(reason: rejection) }
    writes.append(write)
    return .running(waitingFor: nil)
  }

  private mutating func deploy() -> StepOutcome {
    let target = snapshot.pipeline.spec.at("deploy")
    let collection: WatchedCollection =
      target["kind"] == "Rollout" ? .rollouts.optional : .deployments
    let address = collection.objectReference(
      of: target["name"]?.string ?? "", in: snapshot.pipeline.namespace)
    guard let object = snapshot.object(of: collection, named: address.name) else {
      return .running(waitingFor: "waiting for \(address) to be created")
    }
    let workload = DeployTarget(
      object, rollout: snapshot.object(of: .rollouts.optional, named: address.name))
    if let kind = workload.primaryKind {
      return .failed(reason: "\(address) is managed by a \(kind); set deploy.kind to \(kind)")
    }
    let names = workload.containerNames
    let container = target["container"]?.string ?? (names.count == 1 ? names[0] : "")
    guard let present = workload.image(of: container), let image = release.status.image else {
      return .failed(reason: "set deploy.container to one of: \(names.joined(separator: ", "))")
    }
    if present == image { release.status.isImageSet = true }
    guard release.status.isImageSet else {
      let cause = "\(release.name), \(release.status.commit?.description ?? image)"
      return submitWrite(
        .patch(address, workload.patch(setting: image, of: container, cause: cause)))
    }
    return workload.rolloutOutcome(of: image, in: container)
  }

  // MARK: - Completion

  private mutating func supersede(by successor: String) {
    let open = release.status.stages.firstIndex { $0.startTime != nil && $0.endTime == nil }
    if let open {
      release.status.stages[open].phase = .superseded
      release.status.stages[open].endTime = snapshot.now
    }
    finishRelease(.superseded, "superseded by \(successor)")
  }

  private mutating func finishRelease(_ phase: ReleasePhase, _ message: String) {
    release.status.phase = phase
    release.status.message = message
    if snapshot.pipeline.spec.at("notify", "phases").elements.contains(.string(phase.rawValue)) {
      release.status.notification = .running
    }
  }

  private mutating func sendNotification() {
    guard release.status.notification == .running else { return }
    switch ensureJob(
      snapshot.jobs.notificationJob(of: release), named: release.object.jobName(for: "notify"))
    {
    case .running: break
    case .succeeded: release.status.notification = .succeeded
    case .failed(let reason, let lastLines):
      release.status.notification = .failed
      let message = "\(release.name): \(lastLines ?? reason)"
      writes.append(snapshot.eventWrite("WebhookFailed", message, isWarning: true))
    }
  }
}
