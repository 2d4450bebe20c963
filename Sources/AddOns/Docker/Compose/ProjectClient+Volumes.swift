import Base
public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension ProjectClient {
  /// Returns the cluster's volumes or, for a user who may not read them, only the project's claims.
  public func volumeCatalog() async throws -> VolumeCatalog {
    do {
      return try await completeCatalog()
    } catch let failure as APIFailure where failure.status == 403 {
      return try await ownClaimsCatalog()
    }
  }

  private func ownClaimsCatalog() async throws -> VolumeCatalog {
    let claims = try await client.list("\(namespace.path)/persistentvolumeclaims")
    return VolumeCatalog(volumes: [], claims: claims, isComplete: false)
  }

  private func claimPlan(for translation: ProjectTranslation) async throws -> VolumeClaimPlan {
    try await (translation.hasNamedVolumes ? volumeCatalog() : ownClaimsCatalog())
      .claimPlan(for: translation)
  }

  func volumeFindings(of translation: ProjectTranslation) async throws -> [ComposeFinding] {
    guard translation.hasNamedVolumes else { return [] }
    var findings = try await claimPlan(for: translation).findings
    for (name, location) in translation.storageClasses {
      let storageClass = APIObjectReference("storage.k8s.io/v1", "StorageClass", name: name)
      do throws(APIFailure) {
        guard try await client.get(storageClass.path) == nil else { continue }
      } catch {
        guard error.status == 403 else { throw error }
        continue
      }
      findings.append(
        ComposeFinding(
          at: location,
          "driver: Docker's volume plugins are not supported; remove `driver` for a local volume, "
            + "or create a StorageClass named \(name)"))
    }
    return findings
  }

  /// Creates the missing claims. Existing ones are not updated, because a claim may have been
  /// expanded and cannot shrink.
  func createClaims(of translation: ProjectTranslation) async throws {
    let plan = try await claimPlan(for: translation)
    if let failure = plan.findings.first(where: \.isError) { throw failure }
    for claim in plan.outdated {
      report(
        "warning: volume \(claim.name) keeps its earlier driver; "
          + "`keelson compose up --yes` replaces it with an empty volume")
    }
    for step in plan.steps {
      do {
        try await execute(step)
      } catch let failure as APIFailure {
        let advice = failure.status == 409 ? "; run the command again" : ""
        throw ComposeFinding(
          at: step.location, "cannot create \(step.claimReference): \(failure)\(advice)")
      }
    }
  }

  private func execute(_ step: VolumeClaimPlan.Step) async throws {
    if let claim = step.claim {
      try await apply(claim)
      report("volume \(claim.name) created")
    }
    guard step.volume != nil || step.sourceWrite(claimUID: "") != nil else { return }
    guard let uid = try await client.get(step.claimReference.path)?.uid else {
      throw ComposeFinding(at: step.location, "\(step.claimReference) was deleted")
    }
    if let volume = step.volume {
      // An earlier claim of this name may have left its PersistentVolume, which has no data.
      let (address, old) = (
        volume.objectReference, try await client.get(volume.objectReference.path)
      )
      if old?.label(ComposeMetadata.project) == name { try await remove([address]) }
      // With the UID, no later claim of this name can bind the volume.
      try await client.create(
        volume.merging(["spec": ["claimRef": ["uid": .string(uid)]]]), in: address.collectionPath)
    }
    if let write = step.sourceWrite(claimUID: uid) { try await client.perform(write) }
  }

  /// Records the names and labels of the project's volumes, so that other projects can find them.
  func nameVolumes(of translation: ProjectTranslation) async throws {
    guard translation.hasNamedVolumes else { return }
    for write in try await volumeCatalog().namingWrites(for: translation) {
      do { try await client.perform(write) } catch {
        guard error.status == 403 else { throw error }
        report("warning: a volume is not shared with other projects: \(error)")
      }
    }
  }

  /// Prepares the deletion of claims, so that only the data that no other project uses is deleted.
  func releaseVolumes(of removals: [APIObjectReference]) async throws {
    guard removals.contains(where: { $0.kind == "PersistentVolumeClaim" }) else { return }
    let plan = try await volumeCatalog().releasePlan(for: removals)
    for write in plan.writes { try await client.perform(write) }
    plan.messages.forEach(report)
  }

  /// Deletes the volumes that were created with another `driver`, and the services that use them.
  public func removeOutdatedVolumes(of translation: ProjectTranslation) async throws {
    let (outdated, inventory) = (
      try await claimPlan(for: translation).outdated, try await inventory()
    )
    let users = outdated.flatMap(inventory.users).filter { $0.kind != "Pod" }.map(\.name)
    if let other = users.first(where: { user in
      !translation.project.services.contains { $0.objectName == user }
    }) {
      throw ComposeFinding(
        at: other, "uses a volume that must be recreated; select this service too")
    }
    guard !outdated.isEmpty else { return }
    try await removeServices(users)
    try await releaseVolumes(of: outdated)
    try await remove(outdated)
    for claim in outdated { report("removed \(claim)") }
  }

  /// Lets the pods of the namespace share tmpfs volumes, unless an administrator has forbidden it.
  func allowPodSharing() async throws {
    guard try await client.get(namespace.path)?.label(ComposeMetadata.sharing) == nil else {
      return
    }
    try await client.patch(
      namespace.path, merging: ["metadata": ["labels": [ComposeMetadata.sharing: "true"]]])
  }
}

/// The commands of `keelson volume`. The client's namespace is `VolumeCatalog.namespace`.
extension ProjectClient {
  /// Creates the volume of `ProjectTranslation(volume:)`, unless it exists.
  public func createVolume(
    named volume: String, _ translation: ProjectTranslation, on node: String?
  )
    async throws
  {
    let catalog = try await completeCatalog()
    if catalog.hasExternalVolume(named: volume) { return }
    let findings =
      try await inventory().nameConflicts(with: translation) + volumeFindings(of: translation)
    if let failure = findings.first(where: \.isError) { throw failure }
    let claim = translation.claims[0]
    var selected: String?
    if claim.at("spec", "volumeName").isNull {
      selected = try await self.node(named: node)?.name
      guard selected != nil else {
        throw ComposeFinding(at: volume, "this host is not a node; select a node with --node")
      }
    }
    try await createNamespace(for: translation)
    try await createClaims(of: translation)
    if let selected {
      let annotations: JSONValue = ["volume.kubernetes.io/selected-node": .string(selected)]
      try await client.patch(
        claim.objectReference.path, merging: ["metadata": ["annotations": annotations]])
    }
    let bound = try await client.wait(for: claim.objectReference.watchPath, within: .seconds(120)) {
      $0.first?.at("status", "phase") == "Bound"
    }
    guard bound != nil else {
      throw ComposeFinding(
        at: volume,
        "timed out waiting for the volume; run `keelson why pvc/\(claim.name) -n \(name)`")
    }
    try await nameVolumes(of: translation)
  }

  /// Deletes a volume and its claims. Returns false if it does not exist.
  public func removeVolume(named volume: String) async throws -> Bool {
    let catalog = try await completeCatalog()
    guard let found = try catalog.dockerVolume(named: volume) else { return false }
    for claim in found.claims {
      let owner = ProjectClient(client, name: claim.namespace ?? name, report: report)
      guard let user = try await owner.inventory().users(ofClaim: claim).first else { continue }
      throw ComposeFinding(at: volume, "the volume is in use by \(user)")
    }
    try confirmDestruction(catalog.unrecoverableClaims(among: found.claims))
    for write in catalog.releasePlan(for: found).writes { try await client.perform(write) }
    try await remove(found.claims)
    return true
  }

  public func completeCatalog() async throws -> VolumeCatalog {
    let volumes = try await client.list("/api/v1/persistentvolumes")
    return VolumeCatalog(
      volumes: volumes, claims: try await client.list("/api/v1/persistentvolumeclaims"))
  }

  /// Returns the volumes that the project uses or, if `services` is not empty, that those use.
  public func volumes(of services: [String]) async throws -> [DockerVolume] {
    let inventory = try await inventory()
    return try await volumeCatalog().dockerVolumes.filter { volume in
      volume.claims.contains { claim in
        claim.namespace == name
          && (services.isEmpty
            || inventory.users(ofClaim: claim).contains { services.contains($0.name) })
      }
    }
  }
}
