import Base
import DockerCore
import JSON
import KubeClient
import KubeClientCore

// Preserves the files of stopped containers. A node deletes container files that no pod refers to,
// so a command creates a placeholder pod that refers to a service's files before it deletes the
// service's other pods.
extension ProjectClient {
  /// Deletes a workload that is about to be recreated, and preserves its containers' files. If the
  /// command is interrupted before it recreates the workload, the next command finds a stopped
  /// service that still has its files.
  func removeKeepingFiles(_ workload: ServiceWorkload) async throws {
    do {
      if let pod = workload.placeholderWithCopy {
        try await ensurePlaceholderPod(pod, waitsForQuota: true)
      }
    } catch let failure as APIFailure {
      throw workload.fileLossError(if: "started", failure)
    }
    try await remove([workload.objectReference])
  }

  /// Creates the placeholder pod that preserves a running service's files. Does nothing if a quota
  /// allows that pod only after the service's pods are deleted.
  func preserveContainerFiles(ofActive workload: ServiceWorkload, before change: String)
    async throws
  {
    guard !workload.containers.isEmpty, let pod = workload.placeholder else { return }
    do {
      try await ensurePlaceholderPod(pod, waitsForQuota: false)
    } catch let failure as APIFailure {
      if !failure.isQuotaFull { throw workload.fileLossError(if: change, failure) }
    }
  }

  /// Creates the placeholder pod that preserves a stopped service's files, if it does not exist.
  func preserveContainerFiles(ofStopped workload: ServiceWorkload) async throws {
    guard let pod = workload.placeholder, try await !updatePlaceholder(pod) else { return }
    if workload.isStopped {
      report(
        "warning: \(workload.name) has lost its files outside of volumes "
          + "if pod \(pod.name) has been missing for five minutes")
    }
    do {
      try await ensurePlaceholderPod(pod, waitsForQuota: true)
    } catch let failure as APIFailure {
      throw ComposeFinding(
        at: workload.name,
        "stopped, and loses its files outside of volumes unless `start` or another `stop` "
          + "succeeds within five minutes: \(failure)")
    }
  }

  private func ensurePlaceholderPod(_ pod: JSONValue, waitsForQuota: Bool) async throws {
    if try await updatePlaceholder(pod) { return }
    do {
      try await createHelperPod(pod, waitsForQuota: waitsForQuota)
    } catch let failure as APIFailure where failure.status == 409 {
      // Another command may have created the placeholder pod in the meantime.
      guard try await updatePlaceholder(pod) else { throw failure }
    }
  }

  /// Updates the existing placeholder pod, and returns false if a new one must be created. An
  /// existing placeholder that refers to other files is deleted.
  private func updatePlaceholder(_ pod: JSONValue) async throws -> Bool {
    guard let found = try await client.get(pod.objectReference.path) else { return false }
    guard found.isPlaceholder(like: pod) else {
      try await removeHelperPod(pod.objectReference)
      return false
    }
    if found.merging(["metadata": pod.at("metadata")]) != found {
      try await client.patch(pod.objectReference.path, merging: ["metadata": pod.at("metadata")])
    }
    return true
  }
}

extension ServiceWorkload {
  fileprivate func fileLossError(if change: String, _ failure: APIFailure) -> ComposeFinding {
    ComposeFinding(
      at: name,
      "not \(change), because it could lose its files (`compose rm --stop` discards them): "
        + "\(failure)")
  }
}
