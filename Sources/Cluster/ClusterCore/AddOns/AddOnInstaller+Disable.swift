import AddOnBundles
import Base
import JSON
import KubeClientCore
import Reconcilers

extension AddOnInstaller {
  private static let dataReason = "contains data; use --purge to delete it"

  /// Removes everything that the add-on created, except objects that contain a user's objects. Its
  /// data is retained unless `purges` is set. Safe to interrupt and repeat.
  public func disable(purges: Bool) -> HostStep {
    let remove = withOwnRecord { existing in
      // Continue without an `AddOnRecord`, because after a restore of the store the host may still
      // have the add-on's files.
      var record = existing ?? AddOnRecord(addOn, host: hostName)
      record.state = .disabling
      return [
        .when(existing != nil, save(record)), files.stopProcess, .publishReservedPorts(of: plan),
        addOn.cleanup.map { .workloads(.cleanUp($0)) } ?? [],
        deleteObjects(record.objects, purges: purges),
        // A node releases an image shortly after the pod is removed from the API.
        wait(for: .workloads(.removeImages(files))),
        .workloads(.removeFiles(files, purges: purges)), reportRetainedObjects, finish(record),
      ]
    }
    return [lock, requireNoDependents, remove, .file(.unlock(.command))]
  }

  /// Adds the add-on's PVCs that have a volume to `workloads.claims`.
  public var findBoundClaims: HostStep {
    withRecord { record in
      .forEach(record?.objects.filter { $0.kind == "PersistentVolumeClaim" } ?? []) { address in
        .workloads(.get(address.path)).check { host in
          let claim = host.response
          guard claim.belongs(to: addOn.name), let volume = claim.at("spec", "volumeName").string
          else { return }
          host.workloads.claims.append(
            "PVC \(claim.namespace)/\(claim.name) in the volume \(volume)")
        }
      }
    }
  }

  private var requireNoDependents: HostStep {
    .forEach(AddOn.all.filter { $0.prerequisites.contains { $0.name == addOn.name } }) { other in
      installer(of: other).withRecord {
        guard $0?.state == .enabled else { return [] }
        throw CommandError(
          "cannot disable the add-on \(addOn.name): the add-on \(other.name) depends on it",
          advice: "run 'keelson addon disable \(other.name)' first")
      }
    }
  }

  /// Deletes the record, unless anything is retained.
  private func finish(_ record: AddOnRecord) -> HostStep {
    .file(.checkExistence(files.dataDirectory)).then { host in
      var record = record
      (record.state, record.objects) = (.disabled, host.workloads.retained.map(\.address))
      let hasData = host.contents != nil
      guard hasData || !record.objects.isEmpty else {
        return [
          .workloads(.delete(recordAddress.path)),
          .report(addOn.name, "is disabled and completely removed"),
        ]
      }
      return [
        .when(hasData, .report("kept", "\(files.dataDirectory): \(Self.dataReason)")), save(record),
        .report(addOn.name, "is disabled"),
      ]
    }
  }

  // MARK: - Objects

  /// Deletes the objects that belong to the add-on, in reverse order, and sets `workloads.retained`
  /// to those that must stay. PVCs are deleted only by a purge.
  func deleteObjects(_ addresses: [APIObjectReference], purges: Bool) -> HostStep {
    let ordered = addresses.filter(\.holdsObjects) + addresses.filter { !$0.holdsObjects }
    let deletions = HostStep.forEach(ordered.reversed()) { address in
      .get(address.path) {
        .when($0.belongs(to: addOn.name), deleteOrRetain($0, at: address, purges: purges))
      }
    }
    return [.update { $0.workloads.retained = [] }, deletions]
  }

  var reportRetainedObjects: HostStep {
    .decide { .forEach($0.workloads.retained) { .report("kept", "\($0.address): \($0.reason)") } }
  }

  private func deleteOrRetain(_ object: JSONValue, at address: APIObjectReference, purges: Bool)
    -> HostStep
  {
    @Sendable func retain(because reason: String?) -> HostStep {
      guard let reason else { return delete(object, at: address) }
      return .update { $0.workloads.retained.insert((address, reason), at: 0) }
    }
    guard !object.isBeingDeleted else { return delete(object, at: address) }
    switch address.kind {
    case "PersistentVolumeClaim": return retain(because: purges ? nil : Self.dataReason)
    case "Namespace":
      return .workloads(.findRemainingObject(inNamespace: address.name)).then {
        retain(because: $0.response.string.map { "still contains \($0)" })
      }
    case "CustomResourceDefinition":
      let spec = object.at("spec")
      let served = spec.at("versions").elements.first { $0["served"] == true }
      let parts = [spec["group"], served?["name"], spec["names"]?["plural"]]
      return .get("/apis/\(parts.compactMap { $0?.string }.joined(separator: "/"))?limit=1") {
        let isUsed = !$0.at("items").elements.isEmpty
        return retain(because: isUsed ? "custom resources of this kind still exist" : nil)
      }
    default: return delete(object, at: address)
    }
  }

  /// Deletes the object and waits until it is removed, along with its dependents and, for a PVC,
  /// its volume and the data.
  private func delete(_ object: JSONValue, at address: APIObjectReference) -> HostStep {
    let query = object.at("spec", "template").isNull ? "" : "?propagationPolicy=Foreground"
    let delete: HostStep = [.workloads(.delete(address.path + query)), awaitDeletion(of: address)]
    guard let name = object.at("spec", "volumeName").string else { return delete }
    let volume = APIObjectReference("v1", "PersistentVolume", name: name)
    return .get(volume.path) {
      guard $0.at("spec", "persistentVolumeReclaimPolicy") == "Delete" else { return delete }
      let patch: JSONValue = [
        "metadata": ["annotations": [LocalProvisioner.skipRecoveryAnnotation: "true"]]
      ]
      return [.workloads(.patch(volume.path, merging: patch)), delete, awaitDeletion(of: volume)]
    }
  }

  private func awaitDeletion(of address: APIObjectReference) -> HostStep {
    let timeout = CommandError(
      "timed out waiting for \(address) to be deleted",
      advice: "run '\(address.whyCommand)' to find the cause, then run the command again")
    return wait(
      for: .workloads(.get(address.path)).check { if !$0.response.isNull { throw timeout } })
  }
}
