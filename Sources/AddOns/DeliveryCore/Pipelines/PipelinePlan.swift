import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore

/// The next writes for one pipeline: its watcher Job, a Release of each new commit, and its status.
///
/// The watcher is a Job that exits when it sees a new commit, so it needs no API permissions to
/// report it. A new watcher then replaces it.
struct PipelinePlan {
  private(set) var writes: [APIWrite] = []
  private(set) var wakeTime: WallTime?
  private let snapshot: PipelineSnapshot
  private let releases: [Release]
  private var pollingStatus: GitPollingStatus

  /// The part of the status that persists from one Job that polls the repository to the next.
  private struct GitPollingStatus {
    /// The sequence number of the current polling Job, which is part of its name.
    var round: Int64
    var commit: String?
    var failure: String?
  }

  /// The minimum interval between the starts of polling Jobs that fail in a row.
  private static let retryMilliseconds: Int64 = 10_000

  private var pipeline: Pipeline { snapshot.pipeline }
  private var pollingJobName: String {
    pipeline.object.jobName(for: "watch-\(pollingStatus.round)")
  }

  init(_ view: PipelineSnapshot, releases: [Release], rejection: String?) {
    let (object, stored) = (view.pipeline.object, view.pipeline.object.at("status", "watch"))
    self.snapshot = view
    self.releases = releases
    pollingStatus = GitPollingStatus(
      round: stored["round"]?.int64 ?? 0, commit: stored["commit"]?.string,
      failure: stored["failure"]?.string)
    var blocker = rejection
    if object.at("status", "observedGeneration") != object.at("metadata", "generation") {
      startNextPollingRound(failure: nil)
    } else if let run = view.jobState(ofJob: pollingJobName) {
      handlePollingJobOutcome(run)
      if case .running(let text?) = run.outcome { blocker = text }
    }
    let status = pipelineStatus(problem: blocker ?? pollingStatus.failure)
    if status != object.at("status") {
      writes.append(.replaceStatus(pipeline.objectReference, status, observed: object))
    }
    replacePollingJobs()
  }

  private mutating func handlePollingJobOutcome(_ run: BuildStepJobState) {
    switch run.outcome {
    case .running: break
    case .succeeded:
      let (commit, newest) = (run.terminationMessage(of: "watch"), releases.last)
      // Skip a commit that already has a release. A webhook may have created the release, or an
      // earlier reconciliation may have been interrupted after creating it.
      if ![pollingStatus.commit, newest?.revision, newest?.status.commit?.id].contains(commit) {
        writes.append(pipeline.releaseCreationWrite(of: commit, after: releases))
      }
      pollingStatus.commit = commit
      startNextPollingRound(failure: nil)
    case .failed(let reason, let lastLines):
      let failure = (lastLines ?? reason).split(byte: "\n").joined(separator: " ")
      if pollingStatus.failure == nil {
        writes.append(snapshot.eventWrite("WatchFailed", failure, isWarning: true))
      } else if snapshot.now < retryTime {
        wakeTime = retryTime
        return
      }
      startNextPollingRound(failure: failure)
    }
  }

  private var retryTime: WallTime {
    let watcher = snapshot.object(of: .jobs, named: pollingJobName)
    let createdAt = watcher?.at("metadata", "creationTimestamp").time?.milliseconds ?? 0
    return WallTime(milliseconds: createdAt + Self.retryMilliseconds)
  }

  private mutating func startNextPollingRound(failure: String?) {
    pollingStatus.round += 1
    pollingStatus.failure = failure
  }

  private mutating func replacePollingJobs() {
    let watchers = snapshot.cache.objects(of: .jobs, in: pipeline.namespace)
      .filter { $0.label(PipelineJobs.pollingJobLabel) == pipeline.name }
      .compactMap(APIObjectReference.init(of:))
    writes += watchers.filter { $0.name != pollingJobName }.map(APIWrite.delete)
    guard pipeline.pollSeconds > 0, !watchers.contains(where: { $0.name == pollingJobName }) else {
      return
    }
    // Normally the watcher exits at its first failure, so that the failure is reported immediately.
    // The watcher after a failure retries errors, and exits as soon as it reads any commit.
    let job =
      pollingStatus.failure == nil
      ? snapshot.jobs.gitPollingJob(known: pollingStatus.commit, tries: 1)
      : snapshot.jobs.gitPollingJob(known: nil, tries: 10)
    writes.append(snapshot.jobCreationWrite(job, named: pollingJobName, owner: pipeline.object))
  }

  /// Returns the pipeline's status, which mirrors that of the newest started release.
  private func pipelineStatus(problem: String?) -> JSONValue {
    let shown = releases.last { $0.status.phase != .pending }
    let message = problem.map { "cannot watch the repository: \($0)" } ?? shown?.status.message
    return (shown?.status.json ?? .null).merging([
      "observedGeneration": pipeline.object.at("metadata", "generation"),
      "release": .optionalString(shown?.name), "message": .optionalString(message),
      "lastNumber": .integer(pipeline.highestReleaseNumber(of: releases)),
      "watch": [
        "round": .integer(pollingStatus.round), "commit": .optionalString(pollingStatus.commit),
        "failure": .optionalString(pollingStatus.failure),
      ],
    ])
  }
}
