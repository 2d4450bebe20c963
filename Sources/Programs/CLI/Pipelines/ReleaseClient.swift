import Base
import ClusterCore
import CommandKit
import Delivery
import DeliveryCore
import HTTP
import JSON
import KubeClient
import KubeClientCore

/// Finds, updates and prints the releases of one namespace, for `keelson pipeline`.
struct ReleaseClient {
  let client: APIClient
  let namespace: String

  /// Returns the releases of the pipeline with this name, or otherwise the release with this name.
  func findReleases(_ name: String) async throws -> [Release] {
    if let pipeline = try await get(name, of: Pipeline.collection) {
      return try await releases(of: Pipeline(pipeline))
    }
    guard let release = try await get(name, of: Release.collection) else {
      throw notFoundError("pipeline or release \(name)")
    }
    return [Release(release)]
  }

  /// Returns the last release from `findReleases`. Waits for a new pipeline to poll its repository
  /// for the first time.
  func newestRelease(_ name: String) async throws -> Release {
    if let release = try await findReleases(name).last { return release }
    let address = Pipeline.collection.objectReference(of: name, in: namespace)
    let found = try await client.wait(for: address.watchPath, within: .seconds(30)) {
      $0.allSatisfy { Pipeline($0).pollSeconds == 0 || !$0.at("status", "message").isNull }
    }
    if let release = try await findReleases(name).last { return release }
    let problem = found?.first?.at("status", "message").string
    throw CommandError(
      "pipeline \(name) has no releases (pipeline runs) yet",
      advice: problem ?? "start one with: keelson pipeline run \(name)")
  }

  func startRelease(_ name: String, revision: String?) async throws -> Release {
    guard let pipeline = try await get(name, of: Pipeline.collection).map(Pipeline.init) else {
      throw notFoundError("pipeline \(name)")
    }
    for _ in 1...20 {
      let write = pipeline.releaseCreationWrite(
        of: revision, after: try await releases(of: pipeline))
      do {
        return Release(try await client.create(write.body, in: write.path))
      } catch {
        guard error.status == 409 else { throw error }
      }
    }
    throw CommandError(
      "cannot start pipeline \(name): each run creates a Release object, and a Release with "
        + "the generated name already exists",
      advice: "list existing releases with: kubectl get releases")
  }

  func approveRelease(_ name: String) async throws -> Release {
    let releases = try await findReleases(name)
    guard let release = releases.last(where: { $0.status.phase == .awaitingApproval }) else {
      throw CommandError(
        "nothing to approve: \(name) is not waiting for approval",
        advice: releases.last?.status.message
          ?? "check its progress with: keelson pipeline logs \(name)")
    }
    try await client.patch(release.objectReference.path, merging: ["spec": ["approved": true]])
    return release
  }

  /// Prints the stages as they progress, until the release finishes or needs manual action. Returns
  /// the command's exit code.
  func followProgress(_ release: Release, withLogs: Bool = true) async throws -> Int32 {
    var printed: Set<String> = []
    func printOnce(_ line: String) { if printed.insert(line).inserted { printOutput(line) } }
    for try await objects in client.watchSnapshots(of: [release.objectReference.watchPath]) {
      guard let release = objects[0].first.map(Release.init) else { break }
      let status = release.status
      for stage in status.stages {
        if withLogs, let job = stage.job, printed.insert(job).inserted {
          let parts = job.split(byte: "/").map(String.init)
          let (jobNamespace, name) = parts.count == 2 ? (parts[0], parts[1]) : (namespace, job)
          let address = APIObjectReference("batch/v1", "Job", namespace: jobNamespace, name: name)
          try await client.followStepJob(address) { printLogLine("  \(stage.name) | \($0)") }
        }
        guard let duration = stage.duration else { continue }
        printOnce("\(stage.name): \(stage.phase.rawValue) after \(formatSeconds(duration)) s")
      }
      let needsApproval = status.phase == .awaitingApproval && !release.isApproved
      if status.phase.isFinal || needsApproval || RolloutSummary.needsPromotion(status.message) {
        printOutput("\n" + release.report)
        return [.failed, .superseded].contains(status.phase) ? 1 : 0
      }
      // A stage with a Job has already printed its progress in the Job's log.
      let hasStageWithoutJob = status.stages.contains { $0.phase == .running && $0.job == nil }
      if hasStageWithoutJob || status.phase == .pending, let text = status.message {
        printOnce("  " + text)
      }
    }
    throw CommandError("release \(release.name) was deleted before it finished")
  }

  private func releases(of pipeline: Pipeline) async throws -> [Release] {
    let path = Release.collection.objectReference(of: "", in: namespace).collectionPath
    return pipeline.releases(among: try await client.list(path))
  }

  private func get(_ name: String, of collection: WatchedCollection) async throws -> JSONValue? {
    try await client.get(
      collection.objectReference(of: PercentEncoding.encoded(name), in: namespace).path)
  }

  private func notFoundError(_ subject: String) -> CommandError {
    CommandError(
      "\(subject) not found in namespace \(namespace)",
      advice: "list all pipelines with: kubectl get pipelines -A")
  }
}
