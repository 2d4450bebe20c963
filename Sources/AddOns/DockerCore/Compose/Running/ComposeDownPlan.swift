import Base
import JSON
public import KubeClientCore

/// The objects that `compose down` deletes. The project's label alone does not determine them,
/// because other Compose files may have started services and volumes in the same project.
public struct ComposeDownPlan: Sendable {
  public private(set) var removals: [APIObjectReference]
  public private(set) var messages: [String] = []

  /// Plans the removal of individual services, given by their object names. Named volumes are kept.
  public init(
    services: [String], in inventory: ProjectInventory, withAnonymousVolumes: Bool = false
  ) {
    let others = inventory.workloads.filter { !services.contains($0.objectReference.name) }
    let used = Set(
      others.flatMap { $0.object.at("spec", "template").mountedObjects(in: inventory.project) })
    removals = inventory.topLevelObjects { address, found in
      let owner = withAnonymousVolumes && !used.contains(address) ? found.anonymousVolumeOwner : nil
      return services.contains(found.owningService ?? owner ?? "")
    }
  }

  /// Plans the removal of the declared objects, or of the whole project if `declared` is nil.
  public init(
    _ declared: DeclaredServicesAndVolumes?, in inventory: ProjectInventory, withVolumes: Bool,
    withOrphans: Bool, withImages: Bool
  ) {
    let services = (withOrphans ? nil : declared?.services).map { names in
      let oneOffs = inventory.workloads.filter(\.isOneOff).filter {
        !$0.isActive || names.contains($0.object.annotation(ComposeMetadata.oneOff) ?? "")
      }
      return names + oneOffs.map(\.name)
    }
    let orphans = inventory.topLevelObjects { address, found in
      ProjectInventory.workloadKinds.contains(address.kind) && !found.hasOriginalName(in: services)
    }
    messages = orphans.map {
      "kept \($0): not in the Compose file or not in an active profile; "
        + "remove it with --remove-orphans"
    }
    let labels = services.map {
      Set($0.map(KubernetesNames.dnsLabel)).subtracting(orphans.map(\.name))
    }
    let otherPods = inventory.objects.filter {
      $0.key.kind == "Pod" && $0.value.label(ComposeMetadata.project) != inventory.project
        && !Container(pod: $0.value).isFinished
    }
    let templates = orphans.compactMap { inventory.objects[$0]?.at("spec", "template") }
    let used = Set(
      (templates + Array(otherPods.values)).flatMap { $0.mountedObjects(in: inventory.project) })
    let selected = inventory.topLevelObjects { address, found in
      if let service = found.owningService ?? found.anonymousVolumeOwner {
        return labels?.contains(service) ?? true
      }
      if address == BuiltImages.configMapReference(in: inventory.project) {
        return withImages && orphans.isEmpty
      }
      if found.label(ComposeMetadata.reference) != nil { return true }
      return address.kind != ProjectInventory.claimKind
        || withVolumes && found.hasOriginalName(in: declared?.volumes)
    }
    removals = selected.filter { !used.contains($0) }
    let retained = inventory.topLevelObjects { address, _ in
      withVolumes && address.kind == ProjectInventory.claimKind && !removals.contains(address)
    }
    messages += retained.map {
      "kept \($0): "
        + (selected.contains($0)
          ? "still in use" : "not in the Compose file or not in an active profile")
    }
  }
}

extension JSONValue {
  /// Returns true if the object was created for a service or volume in `names`, or if `names` is
  /// nil.
  fileprivate func hasOriginalName(in names: [String]?) -> Bool {
    guard let names else { return true }
    if let written = annotation(ComposeMetadata.name) { return names.contains(exactly: written) }
    return names.contains { KubernetesNames.dnsLabel($0) == name }
  }

  /// The service that owns this claim, if it is an anonymous volume. Stored format: the service may
  /// be recorded only in the claim's name.
  fileprivate var anonymousVolumeOwner: String? {
    label(ComposeMetadata.anonymous).map {
      $0.isEmpty ? String(name.split(atLast: "-")?.before ?? "") : $0
    }
  }

  func mountedObjects(in namespace: String) -> [APIObjectReference] {
    let sources = [
      (ProjectInventory.claimKind, "persistentVolumeClaim", "claimName"),
      ("Secret", "secret", "secretName"), ("ConfigMap", "configMap", "name"),
    ]
    return at("spec", "volumes").elements.flatMap { volume in
      sources.compactMap { kind, source, key in
        volume.at(source, key).string.map {
          APIObjectReference("v1", kind, namespace: namespace, name: $0)
        }
      }
    }
  }
}
