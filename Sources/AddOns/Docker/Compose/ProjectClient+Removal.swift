import DeliveryCore
public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension ProjectClient {
  /// Removes these services, and keeps their named volumes.
  public func removeServices(_ services: [String], withAnonymousVolumes: Bool = false) async throws
  {
    try await execute(
      ComposeDownPlan(
        services: services, in: inventory(), withAnonymousVolumes: withAnonymousVolumes))
  }

  /// Makes the cluster remove a container of `compose run`, with its objects, when it exits.
  public func removeAfterExit(_ service: String) async throws {
    let inventory = try await inventory()
    guard let job = inventory.workloads.first(where: { $0.objectReference.name == service }) else {
      return
    }
    let owner: JSONValue = [
      "apiVersion": "batch/v1", "kind": "Job", "name": .string(service),
      "uid": .string(job.object.uid),
    ]
    let plan = ComposeDownPlan(services: [service], in: inventory, withAnonymousVolumes: true)
    for address in plan.removals where address != job.objectReference {
      try await client.patch(address.path, merging: ["metadata": ["ownerReferences": [owner]]])
    }
    try await client.patch(
      job.objectReference.path, merging: ["spec": ["ttlSecondsAfterFinished": 0]])
  }

  /// Removes the declared objects, or the whole project if `declared` is nil.
  public func removeProjectObjects(
    _ declared: DeclaredServicesAndVolumes?, withVolumes: Bool, withOrphans: Bool, withImages: Bool
  )
    async throws
  {
    try await execute(
      ComposeDownPlan(
        declared, in: inventory(), withVolumes: withVolumes, withOrphans: withOrphans,
        withImages: withImages)
    )
    let found = try await client.get(namespace.path) ?? .null
    for write in DockerNetwork.releaseWrites(in: found) { try await client.perform(write) }
  }

  private func execute(_ plan: ComposeDownPlan) async throws {
    if plan.removals.contains(where: { $0.kind == "PersistentVolumeClaim" }) {
      try confirmDestruction(await volumeCatalog().unrecoverableClaims(among: plan.removals))
    }
    let removed = try await workloads().filter { plan.removals.contains($0.objectReference) }
    // Stop services in reverse dependency order, so that an application shuts down before its
    // database.
    for group in ServiceWorkload.groupedByStartOrder(removed).reversed() {
      if graceSeconds != nil {
        try await stop(group, keepingFiles: false)
      } else {
        try await applyInParallel(group.filter(\.isActive)) { try await runPreStopHooks(of: $0) }
      }
      try await remove(group.map(\.objectReference))
    }
    try await releaseVolumes(of: plan.removals)
    try await remove(plan.removals)
    for address in plan.removals { report("removed \(address)") }
    plan.messages.forEach(report)
  }

  /// Deletes the build cache, but only if the namespace was created for the project.
  public func removeBuildCache() async throws {
    guard try await client.get(namespace.path)?.label(ComposeMetadata.project) == name else {
      return
    }
    let claims = try await client.list(
      "\(namespace.path)/persistentvolumeclaims?labelSelector=\(BuildToolsImage.label)")
    try await remove(
      claims.map {
        APIObjectReference("v1", "PersistentVolumeClaim", namespace: name, name: $0.name)
      })
  }

  /// Removes the namespace if `up` created it and `remainingObject` returns nil.
  public func removeNamespace(remainingObject: () async throws -> String?) async throws {
    guard let found = try await client.get(namespace.path) else {
      return report("project \(name) not found")
    }
    guard found.label(ComposeMetadata.project) == name else { return }
    if let remaining = try await remainingObject() {
      return report("kept \(namespace): it still contains \(remaining)")
    }
    try await remove([namespace])
    report("removed \(namespace)")
  }

  /// Deletes the objects and waits until they no longer exist. Pods are deleted first, while their
  /// DNS names, policies and files still exist.
  func remove(_ addresses: [APIObjectReference]) async throws {
    let workloads = addresses.filter { ProjectInventory.workloadKinds.contains($0.kind) }
    for address in workloads { try await client.perform(.delete(address)) }
    for address in workloads {
      try await awaitDeletion(listPath("pods", of: [address.name]), of: address)
    }
    let others = addresses.filter { !workloads.contains($0) }
    for address in others { try await client.perform(.delete(address)) }
    for address in others { try await awaitDeletion(address.watchPath, of: address) }
  }

  private func awaitDeletion(_ path: String, of address: APIObjectReference) async throws {
    guard try await client.wait(for: path, within: timeout, until: \.isEmpty) == nil else { return }
    try Task.checkCancellation()
    throw ComposeFinding(
      at: "\(address)", "timed out waiting for deletion; run `keelson why` for details")
  }
}
