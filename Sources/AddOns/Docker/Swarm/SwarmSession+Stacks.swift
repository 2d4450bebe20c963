public import DockerCore
import KubeClientCore

extension SwarmSession {
  /// Creates or updates the stack's objects. No service or file changes unless all plans are valid.
  public func deploy(_ stack: Stack, prunes: Bool) async throws -> [ServicePlan] {
    let before = try await fetchState()
    let orphans = before.services.filter { service in
      prunes && service.spec.stack == stack.name
        && !stack.specs.contains { $0.name == service.name }
    }
    var state = before
    for orphan in orphans { state.releasePortsAndNames(orphan.spec) }
    for file in stack.files { try state.put(file) }
    for plan in try state.makeServicePlans(for: stack.specs) { try await validateWithDryRun(plan) }

    try await repairRoutingMesh(in: before)
    try await remove(orphans, in: before)
    for file in stack.files {
      if !before.files.contains(where: { $0.objectReference == file.objectReference }) {
        output("Creating \(file.kind.rawValue) \(file.name)")
      }
      try state.put(try await store(file))
    }
    // Plan again, because the names of the copies of secrets and configs contain their resource
    // versions, which are known only now.
    let plans = try state.makeServicePlans(for: stack.specs)
    for plan in plans {
      let name = plan.spec.name
      output(
        plan.existing.map { "Updating service \(name) (id: \($0.id))" }
          ?? "Creating service \(name)")
      try await execute(plan)
    }
    return plans
  }

  /// Removes a stack. As in Docker, its volumes are retained, and so is their namespace.
  public func remove(stack name: String) async throws {
    let state = try await fetchState()
    let services = state.services.filter { $0.spec.stack == name }
    let files = state.files.filter { $0.stack == name }
    if services.isEmpty, files.isEmpty { warn("Nothing found in stack: \(name)") }
    try await remove(services, in: state)
    for file in files {
      output("Removing \(file.kind.rawValue) \(file.name)")
      try await remove(file)
    }
  }

  private func remove(_ services: [SwarmService], in state: SwarmState) async throws {
    for service in services {
      output("Removing service \(service.name)")
      try await delete(state.objectAddresses(of: service.spec))
    }
  }
}
