public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension SwarmSession {
  /// Waits until the service runs as planned.
  ///
  /// An update fails with its first failing task, and is rolled back if its spec requests that. The
  /// tasks of a new service may fail temporarily, for example until their database is up.
  public func waitForConvergence(_ plan: ServicePlan, within limit: Duration, isQuiet: Bool)
    async throws
  {
    let name = plan.spec.name
    switch try await watchConvergence(
      plan.spec, for: limit, stopsAtFailure: plan.isUpdate, isQuiet: isQuiet)
    {
    case .converged: if !isQuiet { output("verify: Service \(name) converged") }
    case .inProgress: throw SwarmError.notConverged(service: name)
    case .reverted: throw SwarmError.reverted(service: name)
    case .failing(let task, let reason):
      let rollsBack = plan.spec.rollsBackOnFailure && !plan.isRollback
      if rollsBack {
        _ = try await watchConvergence(
          rollBack(name).spec, for: limit, stopsAtFailure: false, isQuiet: isQuiet)
      }
      throw SwarmError.updateFailed(task: task, reason: reason, isRolledBack: rollsBack)
    }
  }

  public func awaitTermination(of services: [SwarmService], within limit: Duration) async throws {
    for spec in services.map(\.spec) {
      guard
        try await client.wait(for: podListPath(of: spec), within: limit, until: \.isEmpty) != nil
      else {
        throw APIFailure(
          "timed out waiting for the pods of service \(spec.name) to terminate; "
            + "run `keelson why` for details")
      }
    }
  }

  private func watchConvergence(
    _ spec: SwarmServiceSpec, for limit: Duration, stopsAtFailure: Bool, isQuiet: Bool
  ) async throws -> ServiceConvergence.Outcome {
    var printed: Set<String> = []
    for try await lists in client.watchSnapshots(
      of: [spec.workload.watchPath, podListPath(of: spec)], for: limit)
    {
      guard let workload = lists[0].first else {
        throw SwarmError.notFound(noun: "service", name: spec.name)
      }
      let convergence = ServiceConvergence(of: try SwarmService(workload), pods: lists[1])
      for line in convergence.lines where !isQuiet && printed.insert(line).inserted { output(line) }
      switch convergence.outcome {
      case .inProgress: continue
      case .failing where !stopsAtFailure: continue
      case .failing, .converged, .reverted: return convergence.outcome
      }
    }
    return .inProgress
  }

  private func podListPath(of spec: SwarmServiceSpec) -> String {
    "/api/v1/namespaces/\(spec.namespace)/pods?labelSelector=\(spec.selector)"
  }
}
