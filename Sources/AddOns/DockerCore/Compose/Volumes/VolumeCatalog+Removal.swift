import Base
import JSON
public import KubeClientCore
import Objects

/// The writes to PersistentVolumes that must precede the deletion of some claims.
public struct VolumeReleasePlan: Sendable {
  public internal(set) var writes: [APIWrite] = []
  public internal(set) var messages: [String] = []
}

extension VolumeCatalog {
  /// Plans the deletion of a project's claims. A shared volume is deleted with its last claim,
  /// unless that project declares it as external.
  public func releasePlan(for removed: [APIObjectReference]) -> VolumeReleasePlan {
    var plan = VolumeReleasePlan()
    for claim in removed.compactMap({ claims[$0] }) {
      if let source = source(of: claim), let name = source.annotation(ComposeMetadata.volumeName),
        claim.label(ComposeMetadata.reference) == nil
      {
        let others = users(of: source).filter { !removed.contains($0) }.compactMap(\.namespace)
        if others.isEmpty {
          plan.writes += deletionWrites(ofSource: source)
        } else {
          plan.messages.append(
            "kept the data of volume \(name): still used by \(others.sorted().joined(separator: ", "))"
          )
        }
      }
      if let bound = boundVolume(of: claim), bound.label(ComposeMetadata.project) != nil {
        plan.writes.append(.delete(Self.reference(ofVolume: bound)))
      }
    }
    plan.writes = plan.writes.distinct(by: \.description)
    return plan
  }

  /// Describes the claims whose data is lost when they are deleted. A node keeps a deleted local
  /// volume for recovery, but other provisioners delete theirs at once.
  public func unrecoverableClaims(among removed: [APIObjectReference]) -> [String] {
    removed.filter { reference in
      guard let claim = claims[reference], claim.at("status", "phase") == "Bound" else {
        return false
      }
      // A user who cannot read PersistentVolumes does not know the reclaim policy.
      let source = source(of: claim)
      let policy = source.map {
        CoreV1.PersistentVolume(value: $0).spec.persistentVolumeReclaimPolicy
      }
      let provisioner =
        source?.annotation("pv.kubernetes.io/provisioned-by")
        ?? claim.annotation("volume.kubernetes.io/storage-provisioner")
      return ![nil, "keelson.dev/local"].contains(provisioner)
        && (source?.annotation(ComposeMetadata.reclaimPolicy) ?? policy) != "Retain"
    }.map { "PVC \($0.namespace ?? "")/\($0.name)" }
  }

  /// Plans the deletion of a volume together with all its claims.
  public func releasePlan(for volume: DockerVolume) -> VolumeReleasePlan {
    let own = volume.source.map(deletionWrites) ?? []
    let writes = (own + releasePlan(for: volume.claims).writes).distinct(by: \.description)
    return VolumeReleasePlan(writes: writes)
  }

  /// Returns the writes that free a source's name, and restore its reclaim policy. The data is then
  /// deleted as soon as the source has no claim.
  private func deletionWrites(ofSource source: JSONValue) -> [APIWrite] {
    let annotations: JSONValue = [
      ComposeMetadata.volumeName: .null, ComposeMetadata.reclaimPolicy: .null,
      VolumeLink.linkedAnnotation: .null,
    ]
    let patch = APIWrite.guardedPatch(
      of: source, annotations: annotations, policy: source.annotation(ComposeMetadata.reclaimPolicy)
    )
    return [patch] + links(of: source).map { .delete(Self.reference(ofVolume: $0)) }
  }
}

extension ProjectInventory {
  /// Returns the pods and workloads that mount a claim, including stopped ones.
  public func users(ofClaim claim: APIObjectReference) -> [APIObjectReference] {
    objects.filter { address, found in
      let pod = address.kind == "Pod" ? found : found.at("spec", "template")
      return pod.mountedObjects(in: project).contains(claim)
    }.keys.sorted { $0.description < $1.description }
  }
}
