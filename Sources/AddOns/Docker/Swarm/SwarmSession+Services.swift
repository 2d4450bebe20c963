public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension SwarmSession {
  public enum ServiceChangeKind: Sendable { case creation, update, rollback }

  /// Writes the service's objects, and does not wait for its tasks.
  public func deploy(_ spec: SwarmServiceSpec, as change: ServiceChangeKind) async throws
    -> ServicePlan
  {
    let state = try await fetchState()
    let plan = try ServicePlan(spec, in: state, isRollback: change == .rollback)
    if change == .creation, plan.existing != nil {
      throw SwarmError.exists(noun: "service", name: spec.name)
    }
    try await validateWithDryRun(plan)
    try await repairRoutingMesh(in: state)
    try await execute(plan)
    return plan
  }

  public func rollBack(_ reference: String) async throws -> ServicePlan {
    guard let previous = try await service(reference).previous else {
      throw SwarmError.noPreviousSpec(service: reference)
    }
    return try await deploy(previous, as: .rollback)
  }

  public func remove(_ service: SwarmService) async throws {
    try await delete(fetchState().objectAddresses(of: service.spec))
  }

  public func logs(of spec: SwarmServiceSpec, output: @escaping @Sendable (String) -> Void)
    -> ProjectLogs
  {
    ProjectLogs(of: [spec.workload.name], by: projectClient(spec.namespace), output: output)
  }

  func validateWithDryRun(_ plan: ServicePlan) async throws {
    try await ensureNamespace(named: plan.spec.namespace)
    let projectClient = projectClient(plan.spec.namespace)
    try await ComposeUpOperation(plan.translation, by: projectClient).checkClaimNames()
    for finding in try await projectClient.volumeFindings(of: plan.translation) {
      if finding.isError { throw finding }
      warn("warning: \(finding)")
    }
    projectClient.reportVolumeOptionWarnings(of: plan.translation)
    if plan.translation.sharesMemory { try await projectClient.allowPodSharing() }
    do throws(APIFailure) { try await projectClient.apply(plan.workload, dryRun: true) } catch {
      guard await projectClient.allowHostAccess(after: error) else { throw error }
      try await projectClient.apply(plan.workload, dryRun: true)
    }
  }

  func execute(_ plan: ServicePlan) async throws {
    let projectClient = projectClient(plan.spec.namespace)
    try await ComposeUpOperation(plan.translation, by: projectClient).prepareVolumes()
    for warning in plan.warnings { warn("warning: \(warning)") }
    try await projectClient.joinNetworks(ofSwarmService: plan.translation)
    try await delete(plan.obsolete)
    for object in plan.supportingObjects + [plan.workload] { try await projectClient.apply(object) }
  }
}
