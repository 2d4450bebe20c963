import Base
public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension ProjectClient {
  /// Stops services before those that they depend on.
  public func stop(_ workloads: [ServiceWorkload], keepingFiles: Bool = true) async throws {
    for group in ServiceWorkload.inStartOrder(workloads).reversed() {
      for workload in group where keepingFiles && workload.isActive {
        try await reserveFiles(ofRunning: workload)
      }
      // One failure must not cancel another service between its stop and its reservation.
      let failures = await withTaskGroup(of: (any Error)?.self) { tasks in
        for workload in group where workload.isActive || workload.isStopped {
          tasks.addTask {
            do { try await stop(workload, keepingFiles: keepingFiles) } catch { return error }
            return nil
          }
        }
        var failures: [any Error] = []
        for await case let failure? in tasks { failures.append(failure) }
        return failures
      }
      for failure in failures.dropLast() { tell("Error: \(failure)") }
      if let failure = failures.last { throw failure }
    }
  }

  private func stop(_ workload: ServiceWorkload, keepingFiles: Bool) async throws {
    if workload.isActive {
      try await client.perform(workload.stopping(after: hold(workload)))
      _ = try await wait(for: workload, toBe: "stopped") { $0.isFinished && !$0.isLeaving }
    }
    if keepingFiles { try await reserveFiles(ofStopped: workload) }
    if workload.isActive { tell("\(workload.name) stopped") }
  }

  /// Deletes a workload that is about to be created again. If the command is interrupted before
  /// that, the next command finds a stopped service that still has its files.
  func removeKeepingFiles(_ workload: ServiceWorkload) async throws {
    if let pod = workload.placeholderWithCopy {
      do throws(APIFailure) {
        if try await client.get(pod.address.path)?.label(Mark.project) == name {
          try await client.patch(pod.address.path, merging: ["metadata": pod.at("metadata")])
        } else {
          try await client.create(pod, in: pod.address.collectionPath)
        }
      } catch {
        guard [403, 409, 422].contains(error.status) else { throw error }
        tell(
          "warning: \(workload.name) loses its files outside of volumes "
            + "if this command is interrupted: \(error)")
      }
    }
    try await remove([workload.address])
  }

  /// Creates the pod that keeps a service's files, unless a quota has no room for it yet.
  private func reserveFiles(ofRunning workload: ServiceWorkload) async throws {
    do {
      if let pod = workload.placeholder { try await replace(pod) }
    } catch let failure as APIFailure {
      if failure.exceedsQuota { return }
      throw Finding(
        at: workload.name,
        "not stopped, because it would lose its files (`compose rm --stop` discards them): "
          + "\(failure)")
    }
  }

  /// Creates that pod if it is missing.
  private func reserveFiles(ofStopped workload: ServiceWorkload) async throws {
    guard let pod = workload.placeholder,
      try await client.get(pod.address.path)?.label(Mark.project) != name
    else { return }
    if workload.isStopped {
      tell(
        "warning: \(workload.name) has lost its files outside of volumes "
          + "if pod \(pod.name) has been missing for five minutes")
    }
    do {
      try await createWaitingForQuota(pod)
    } catch let failure as APIFailure {
      throw Finding(
        at: workload.name,
        "stopped, and loses its files outside of volumes unless `start` or another `stop` "
          + "succeeds within five minutes: \(failure)")
    }
  }
}
