import Base
public import JSON
import KubeClientCore
import Objects

/// Gives each `VOLUME` of the services' images an anonymous volume, and applies their
/// `HEALTHCHECK`, as Docker does.
///
/// Only a node can pull an image with the cluster's mirrors and credentials. So a short-lived pod
/// runs the image, and its node reports the paths in the pod's status.
public struct ImageSettingsResolver: Sendable {
  public private(set) var translation: ProjectTranslation
  public private(set) var warnings: [ComposeFinding] = []
  private let inventory: ProjectInventory
  private let recreates: Bool

  /// A StatefulSet's name and a hash must fit into one label value.
  private static let indexedNameBytesMax = 52

  public init(_ translation: ProjectTranslation, in inventory: ProjectInventory, recreates: Bool) {
    self.translation = translation
    self.inventory = inventory
    self.recreates = recreates
    for (index, service) in translation.project.services.enumerated()
    where !service.isRecreated(byForce: recreates)
      && [nil, .onFailure(retries: nil)].contains(service.restart)
    {
      let existing = workload(of: service)
      let isGuessed =
        AnyKind.Workload(value: existing).spec.replicas != nil
        && existing.annotation(ComposeMetadata.restarts) == nil && runningPod(of: service) != nil
      self.translation.project.services[index].keepsDeployment = isGuessed
    }
    for (index, service) in translation.project.services.enumerated()
    where !service.isRecreated(byForce: recreates) {
      let existing = workload(of: service)
      self.translation.project.services[index].omitsOptionalAnnotations =
        existing.workloadImage == translation.image(of: service)
        && existing.annotation(ComposeMetadata.configuration)
          .map(service.configurationDigests.contains) ?? true
        && !existing.hasOptionalPodAnnotations
    }
  }

  /// Returns one service for each image that must be inspected. Services whose containers keep
  /// running are skipped, because their image cannot have changed.
  public func servicesToInspect() throws(ComposeFinding) -> [Service] {
    var services: [Service] = []
    for service in translation.project.services where service.replicas > 0 {
      if let report = InspectedImageSettings(workload: workload(of: service)),
        willKeepRunningPod(try applyingImageSettings(report, in: service))
      {
        continue
      }
      services.append(service)
    }
    return services.distinct(by: \.image)
  }

  public func hasRecordedSettings(for service: Service) -> Bool {
    InspectedImageSettings(workload: workload(of: service)) != nil
  }

  /// Returns the pod that inspects the service's image.
  public func inspectionPod(for service: Service, pullPolicy: String? = nil) -> JSONValue {
    let container = JSONValue.omittingEmpty([
      "env": .nameValueList([DockerCompatibility.inspectVariable: "2"]),
      "imagePullPolicy": .optionalString(pullPolicy),
    ])
    return translation.makeObject(
      "v1", "Pod", named: "\(service.objectName)-inspect", labels: translation.projectLabels,
      ["spec": translation.podTemplate(of: service).at("spec").helperPodSpec(container: container)])
  }

  /// Adds the images' volumes and health checks to the services. `inspected` is keyed by image.
  public mutating func addMounts(_ inspected: [String: InspectedImageSettings])
    throws(ComposeFinding)
  {
    for (index, service) in translation.project.services.enumerated() {
      let recorded = InspectedImageSettings(workload: workload(of: service))
      var report = inspected[service.image ?? ""] ?? recorded
      var mounted = try applyingImageSettings(report, in: service)
      // Stored format: a workload may lack the image's health check. Do not replace a running
      // container only to add that check.
      report?.healthCheck = .null
      let unchecked = try applyingImageSettings(report, in: service)
      if recorded?.healthCheck.isNull != false, !willKeepRunningPod(mounted),
        willKeepRunningPod(unchecked)
      {
        mounted = unchecked
      }
      if let message = sharedClaimMessage(of: mounted) {
        guard willKeepRunningPod(service), inventory.replicas(of: service) > 1 else {
          throw service.field.error(message)
        }
        warnings.append(service.field.warning(message))
        continue
      }
      let existingTargets = service.mounts.filter { $0.source != .scratch }.map(\.target)
      let added = mounted.mounts.map(\.target).filter { !existingTargets.contains($0) }.joined(
        separator: ", ")
      if !added.isEmpty, recorded == nil, !service.isRecreated(byForce: recreates),
        !willKeepRunningPod(mounted),
        let pod = runningPod(of: service)
      {
        // Stored format: the workload has no volume at the path, so replacing its container would
        // delete the data.
        let message =
          "the data in \(added) exists only in the running container; save it with `kubectl cp -n "
          + "\(translation.namespace) \(pod):PATH DIR`, "
          + "then run `keelson compose up --force-recreate` to add a new volume"
        guard willKeepRunningPod(service) else { throw service.field.error(message) }
        warnings.append(service.field.warning(message))
        continue
      }
      if mounted.isIndexed { try checkPodNames(of: service) }
      translation.project.services[index] = mounted
    }
  }

  /// Returns a message if the replicas would share a claim, and could corrupt each other's files.
  private func sharedClaimMessage(of service: Service) -> String? {
    let shared = service.mounts.first {
      service.replicas > 1 && $0.volume?.owner == service.objectName
        && !service.isMountedPerReplica($0)
    }
    return shared.map {
      "the volume at \($0.target) supports only one replica; run one replica, or save the data "
        + "with `kubectl cp` and run `keelson compose down` to delete all anonymous volumes"
    }
  }

  private mutating func checkPodNames(of service: Service) throws(ComposeFinding) {
    guard service.objectName.utf8.count <= Self.indexedNameBytesMax else {
      throw service.field.error(
        "the service name is too long; use at most \(Self.indexedNameBytesMax) characters "
          + "for a service that has multiple replicas and anonymous volumes")
    }
    guard !service.hasStableIdentity, let field = service.field["hostname"] else { return }
    warnings.append(
      field.warning(
        "has no effect: replicas with anonymous volumes are named \(service.objectName)-0 and so on"
      ))
  }

  /// Returns the service with its image's volumes and health check added. `report` is nil if the
  /// image's settings are unknown.
  private func applyingImageSettings(_ report: InspectedImageSettings?, in service: Service)
    throws(ComposeFinding) -> Service
  {
    var mounted = service
    mounted.imageReport = report
    mounted.healthCheck = try ComposeHealthCheck(
      of: service.field, image: report?.healthCheck ?? .null)
    mounted.mounts.removeAll { $0.source == .scratch }
    let scratch = service.mounts.filter { $0.source == .scratch }
    for mount in try translation.project.inheritedMounts(of: service)
    where mount.source != .scratch && !mounted.hasMountContaining(mount.target) {
      mounted.mounts.insert(mount, at: 0)
    }
    for var mount in scratch where !mounted.mounts.contains(where: { $0.target == mount.target }) {
      mount.source = .volume(.anonymous(at: mount.target, of: service))
      mounted.mounts.append(mount)
    }
    for path in report?.volumes ?? [] where !mounted.hasMountContaining(path) {
      let volume = ComposeVolume.anonymous(at: path, of: service)
      mounted.mounts.insert(Mount(source: .volume(volume), target: path, copiesImage: true), at: 0)
    }
    for (index, mount) in mounted.mounts.enumerated() {
      guard var volume = mount.volume, volume.owner != nil else { continue }
      // A claim without the annotation, such as one from a manifest, has its data in the root
      // directory, not in a directory for each replica.
      let claim = inventory.objects[inventory.claimReference(of: volume)]
      volume.hasReplicaDirectories =
        claim.map { $0.annotation(ComposeMetadata.replicaDirectories) != nil } ?? true
      mounted.mounts[index].source = .volume(volume)
    }
    return mounted
  }

  private func workload(of service: Service) -> JSONValue {
    inventory.workloadReference(of: service).flatMap { inventory.objects[$0] } ?? [:]
  }

  private func willKeepRunningPod(_ service: Service) -> Bool {
    !service.isRecreated(byForce: recreates) && runningPod(of: service) != nil
      && workload(of: service).annotation(ComposeMetadata.outdated) == nil
      && workload(of: service).label(ComposeMetadata.version)
        == translation.workload(of: service).label(ComposeMetadata.version)
  }

  private func runningPod(of service: Service) -> String? {
    inventory.objects.compactMap { address, found -> String? in
      guard address.kind == "Pod", found.label(ComposeMetadata.service) == service.objectName,
        !found.isBeingDeleted, case .running = Container(pod: found).state
      else { return nil }
      return address.name
    }.min()
  }
}

extension Service {
  /// Returns true if a mount contains the path. A new volume there would hide that mount's data.
  fileprivate func hasMountContaining(_ path: String) -> Bool {
    (mounts.map(\.target) + files.map(\.target)).contains {
      (path + "/").hasPrefix(bytes: ComposePath.resolve($0, in: "/") + "/")
    }
  }
}
