import Base
import DockerCore
import JSON
import KubeClient
import KubeClientCore

// A node deletes the files that no pod refers to. So a command creates a service's placeholder pod
// before it deletes the service's other pods.
extension ProjectClient {
  /// Deletes a workload that is about to be created again. If the command is interrupted before
  /// that, the next command finds a stopped service that still has its files.
  func removeKeepingFiles(_ workload: ServiceWorkload) async throws {
    do {
      if let pod = workload.placeholderWithCopy { try await ensurePlaceholderPod(pod, waitsForQuota: true) }
    } catch let failure as APIFailure {
      throw workload.fileLossError(if: "started", failure)
    }
    try await remove([workload.address])
  }

  /// Creates the placeholder, unless a quota allows it only as a replacement for the service's
  /// pods.
  func reserveFiles(ofActive workload: ServiceWorkload, before change: String) async throws {
    guard !workload.containers.isEmpty, let pod = workload.placeholder else { return }
    do {
      try await ensurePlaceholderPod(pod, waitsForQuota: false)
    } catch let failure as APIFailure {
      if !failure.isQuotaFull { throw workload.fileLossError(if: change, failure) }
    }
  }

  /// Creates the placeholder if it is missing.
  func reserveFiles(ofStopped workload: ServiceWorkload) async throws {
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
      // Another command may have created it.
      guard try await updatePlaceholder(pod) else { throw failure }
    }
  }

  /// Updates the placeholder. Returns false if it must be created. A placeholder for other files is
  /// deleted.
  private func updatePlaceholder(_ pod: JSONValue) async throws -> Bool {
    guard let found = try await client.get(pod.address.path) else { return false }
    guard found.isPlaceholder(like: pod) else {
      try await removeHelperPod(pod.address)
      return false
    }
    if found.merging(["metadata": pod.at("metadata")]) != found {
      try await client.patch(pod.address.path, merging: ["metadata": pod.at("metadata")])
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
