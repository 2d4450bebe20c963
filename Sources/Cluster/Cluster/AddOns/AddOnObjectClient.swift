import AddOnBundles
import Base
import ClusterCore
import CommandKit
import ControllerRuntimeCore
import JSON
public import KubeClient
import KubeClientCore
import Linux
import Reconcilers

/// Reads, writes and removes the `AddOnRecord` and the objects of one add-on, through the API.
struct AddOnObjectClient {
  let addOn: String
  let api: APIClient
  /// The deadline for all waits.
  let deadline: Instant

  typealias RetainedObject = (address: APIObjectReference, reason: String)

  private var recordReference: APIObjectReference { AddOnRecord.objectReference(of: addOn) }
  var timeLeft: Duration { max(.seconds(1), deadline - Machine.now()) }

  func readRecord() async throws -> AddOnRecord? {
    try await api.get(recordReference.path).map { try AddOnRecord(addOn, configMap: $0) }
  }

  /// Writes the add-on's ConfigMap. With `isNew`, fails if another host has just created it.
  func save(_ record: AddOnRecord, isNew: Bool = false) async throws {
    guard isNew else { return try await apply(record.configMap, at: recordReference) }
    try await api.create(record.configMap, in: recordReference.collectionPath)
  }

  func removeRecord() async throws {
    try await api.delete(recordReference.path)
  }

  func apply(_ object: JSONValue, at address: APIObjectReference) async throws {
    do {
      try await api.apply(object, at: address.path, manager: "keelson-addon")
    } catch {
      throw CommandError(
        "cannot apply \(address): \(error)", advice: "fix the error, then run the command again")
    }
  }

  /// Watches an object until it meets the condition, and returns false at the deadline. The
  /// condition receives nil while the object does not exist.
  func wait(for address: APIObjectReference, until condition: (JSONValue?) -> Bool) async throws
    -> Bool
  {
    try await api.wait(for: address.watchPath, within: timeLeft) { condition($0.first) } != nil
  }

  // MARK: - Removal

  func performCleanup(_ cleanup: AddOn.Cleanup) async throws {
    var cache = ControllerCache()
    for collection in cleanup.collections {
      do {
        cache.apply(.listed(try await api.list(collection.path)), to: collection)
      } catch {
        // An interrupted `disable` may have removed the object's CustomResourceDefinition.
        guard error.status == 404 else { throw error }
      }
    }
    for write in cleanup.writes(cache) { _ = try await api.perform(write) }
  }

  /// Describes the add-on's PVCs that have a volume.
  func boundClaims() async throws -> [String] {
    var claims: [String] = []
    for address in try await readRecord()?.objects ?? []
    where address.kind == "PersistentVolumeClaim" {
      guard let claim = try await api.get(address.path), claim.belongs(to: addOn),
        let volume = claim["spec"]?["volumeName"]?.string
      else { continue }
      claims.append("PVC \(address.namespace ?? "")/\(address.name) in the volume \(volume)")
    }
    return claims
  }

  /// Deletes the objects that belong to the add-on, in reverse order, and returns those that must
  /// be retained. PVCs are deleted only by a purge.
  func deleteObjects(_ addresses: [APIObjectReference], purges: Bool) async throws
    -> [RetainedObject]
  {
    var retained: [RetainedObject] = []
    let ordered = addresses.filter(\.holdsObjects) + addresses.filter { !$0.holdsObjects }
    for address in ordered.reversed() {
      guard let object = try await api.get(address.path), object.belongs(to: addOn) else {
        continue
      }
      if let reason = try await reasonToKeep(object, at: address, purges: purges) {
        retained.append((address, reason))
      } else {
        try await delete(object, at: address)
      }
    }
    return retained.reversed()
  }

  private func reasonToKeep(
    _ object: JSONValue, at address: APIObjectReference, purges: Bool
  ) async throws -> String? {
    guard object["metadata"]?["deletionTimestamp"]?.string == nil else { return nil }
    switch address.kind {
    case "PersistentVolumeClaim": return purges ? nil : "contains data; use --purge to delete it"
    case "Namespace":
      return try await api.describeRemainingObject(ofNamespace: address.name).map {
        "still contains \($0)"
      }
    case "CustomResourceDefinition":
      return try await hasCustomResources(definition: object)
        ? "custom resources of this kind still exist" : nil
    default: return nil
    }
  }

  /// Deletes the object and waits until it is removed, along with its dependents and, for a PVC,
  /// its volume and the data.
  private func delete(_ object: JSONValue, at address: APIObjectReference) async throws {
    let ownsPods = object["spec"]?["template"] != nil
    var volume = object["spec"]?["volumeName"]?.string.map {
      APIObjectReference("v1", "PersistentVolume", name: $0)
    }
    if let path = volume?.path,
      try await api.get(path)?["spec"]?["persistentVolumeReclaimPolicy"] == "Delete"
    {
      var annotations = JSONObject()
      annotations[LocalProvisioner.skipRecoveryAnnotation] = "true"
      try await api.patch(path, merging: ["metadata": ["annotations": .object(annotations)]])
    } else {
      volume = nil
    }
    try await api.delete(address.path + (ownsPods ? "?propagationPolicy=Foreground" : ""))
    try await waitForDeletion(of: address)
    if let volume { try await waitForDeletion(of: volume) }
  }

  private func waitForDeletion(of address: APIObjectReference) async throws {
    if try await wait(for: address, until: { $0 == nil }) { return }
    throw CommandError(
      "timed out waiting for \(address) to be deleted",
      advice: "run '\(address.whyCommand)' to find the cause, then run the command again")
  }

  private func hasCustomResources(definition: JSONValue) async throws -> Bool {
    let spec = definition["spec"]
    let served = spec?["versions"]?.array?.first { $0["served"] == true }
    let parts = [spec?["group"], served?["name"], spec?["names"]?["plural"]]
    let path = "/apis/" + parts.compactMap { $0?.string }.joined(separator: "/")
    return try await api.get(path + "?limit=1")?["items"]?[0] != nil
  }
}

extension APIClient {
  /// Describes an object of any kind that would be lost if the namespace were deleted.
  public func describeRemainingObject(ofNamespace namespace: String) async throws -> String? {
    let groups = try await get("/apis")?["groups"]?.array ?? []
    let versions = ["v1"] + groups.compactMap { $0["preferredVersion"]?["groupVersion"]?.string }
    for root in versions.map(APIObjectReference.pathPrefix(of:)) {
      for resource in try await get(root)?["resources"]?.array ?? [] {
        guard let plural = resource["name"]?.string, let kind = resource["kind"]?.string,
          resource["namespaced"] == true,
          Set(resource["verbs"]?.array ?? []).isSuperset(of: ["list", "delete"])
        else { continue }
        let objects = try await list("\(root)/namespaces/\(namespace)/\(plural)")
        let remainingObject = objects.first { $0.blocksNamespaceRemoval(asKind: kind) }
        if let name = remainingObject?["metadata"]?["name"]?.string { return "the \(kind) \(name)" }
      }
    }
    return nil
  }
}
