import Base
public import DockerCore
import KubeClient
import KubeClientCore

extension ProjectClient {
  /// Stops services before those that they depend on.
  public func stop(_ workloads: [ServiceWorkload], keepingFiles: Bool = true) async throws {
    for group in ServiceWorkload.inStartOrder(workloads).reversed() {
      for workload in group where keepingFiles && workload.isActive {
        try await reserveFiles(ofActive: workload, before: "stopped")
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
}
