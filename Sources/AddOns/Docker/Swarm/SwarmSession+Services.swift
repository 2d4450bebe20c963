public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension SwarmSession {
  public enum Change: Sendable { case creation, update, rollback }

  /// Writes the service's objects, and does not wait for its tasks.
  public func deploy(_ spec: ServiceSpec, as change: Change) async throws -> ServicePlan {
    let state = try await state()
    let plan = try ServicePlan(spec, in: state, isRollback: change == .rollback)
    if change == .creation, plan.existing != nil {
      throw SwarmError.exists(noun: "service", name: spec.name)
    }
    try await check(plan)
    try await repairMesh(in: state)
    try await carryOut(plan)
    return plan
  }

  public func rollBack(_ reference: String) async throws -> ServicePlan {
    guard let previous = try await service(reference).previous else {
      throw SwarmError.noPreviousSpec(service: reference)
    }
    return try await deploy(previous, as: .rollback)
  }

  public func remove(_ service: SwarmService) async throws {
    try await delete(state().parts(of: service.spec))
  }

  public func logs(of spec: ServiceSpec, output: @escaping @Sendable (String) -> Void)
    -> ProjectLogs
  {
    ProjectLogs(of: [spec.workload.name], by: access(spec.namespace), output: output)
  }

  /// Asks the server whether it would take the workload.
  func check(_ plan: ServicePlan) async throws {
    try await claim(namespace: plan.spec.namespace)
    try await ProjectStart(plan.translation, by: access(plan.spec.namespace)).checkNames()
    try await access(plan.spec.namespace).apply(plan.workload, isTrial: true)
  }

  func carryOut(_ plan: ServicePlan) async throws {
    let access = access(plan.spec.namespace)
    try await ProjectStart(plan.translation, by: access).prepareVolumes()
    try await delete(plan.obsolete)
    for object in plan.supportingObjects + [plan.workload] { try await access.apply(object) }
  }
}
