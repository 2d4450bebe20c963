import Base
public import JSON
public import KubeClientCore

// Detects name collisions. Names such as `a_b` and `a-b` map to the same object, so claims and
// workloads record their original names. This prevents using or deleting the wrong object.
extension ProjectInventory {
  public func conflictingProjectName(otherThan givenName: String) -> String? {
    objects.values.filter { $0.label(ComposeMetadata.project) == project }
      .compactMap { $0.annotation(ComposeMetadata.projectName) }
      .filter { !$0.hasSameBytes(of: givenName) }.min()
  }

  /// Returns errors for volumes and services whose objects already exist under a different original
  /// name.
  public func nameConflicts(with translation: ProjectTranslation) -> [ComposeFinding] {
    var desired: [(name: String, place: String, address: APIObjectReference)] = []
    for volume in translation.volumes where !volume.isExternal {
      desired.append((volume.name, volume.location, claimReference(of: volume)))
    }
    for service in translation.project.services {
      guard let address = workloadReference(of: service) else { continue }
      desired.append((service.name, service.field.location, address))
    }
    return desired.compactMap { name, location, address in
      guard let other = objects[address]?.annotation(ComposeMetadata.name),
        let owner = objects[address]?.annotation(ComposeMetadata.projectName),
        !other.hasSameBytes(of: name) || !owner.hasSameBytes(of: translation.project.givenName)
      else { return nil }
      return ComposeFinding(
        at: location,
        "\(name): \(address) already belongs to \(other) in project \(owner); choose another name")
    }
  }

  /// Returns the merge patches that add the original volume names to stored claims that lack them.
  public func volumeNamePatches(for translation: ProjectTranslation) -> [(
    APIObjectReference, JSONValue
  )] {
    translation.volumes.filter { !$0.isExternal }.compactMap { volume in
      guard let found = objects[claimReference(of: volume)],
        found.annotation(ComposeMetadata.name) == nil
      else { return nil }
      let annotations = JSONValue.dictionary(translation.nameAnnotations(volume.name))
      return (claimReference(of: volume), ["metadata": ["annotations": annotations]])
    }
  }

  func workloadReference(of service: Service) -> APIObjectReference? {
    workloadAddresses(named: service.objectName).first(where: objects.keys.contains)
  }
}
