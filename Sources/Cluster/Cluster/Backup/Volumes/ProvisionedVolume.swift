import Base
import ClusterCore
import CommandKit
import EtcdAPI
import JSON
import Objects
import StoreClient

/// An editable copy of a PersistentVolume that Keelson provisioned, used to change its node.
struct ProvisionedVolume {
  var json: JSONObject
  /// The size that the claim requests. During an expansion, it is above the volume's capacity.
  var requestedBytes: Int64 = 0
  private let object: StoredObject

  /// The prefix of a nonexistent node name. In a volume's node affinity, it keeps new pods Pending.
  private static let blockPrefix = "running-or-interrupted-volume-transfer-"

  init(_ object: StoredObject) {
    (self.object, json) = (object, object.json)
  }

  var name: String { object.meta.name }
  /// The name of the volume that has the data, if this one is a `VolumeLink`.
  var linkSource: String? { object.meta.annotations[VolumeLink.sourceAnnotation] }
  /// Nil if Keelson did not provision the volume.
  var node: String? { object.meta.annotations[VolumeBackup.nodeAnnotation] }
  var capacityBytes: Int64 {
    max(Quantity(json: json["spec"]?["capacity"]?["storage"])?.value ?? 0, requestedBytes)
  }
  var unlimitedReason: String? { object.meta.annotations[VolumeBackup.unlimitedAnnotation] }

  /// The ID of the `ClaimTransfer` that is blocking the scheduling of the volume's pods.
  var transfer: String? {
    let terms = json["spec"]?["nodeAffinity"]?["required"]?["nodeSelectorTerms"]
    return terms?[0]?["matchFields"]?[0]?["values"]?[0]?.string?.removingPrefix(Self.blockPrefix)
  }

  /// Keeps the scheduler from starting pods that use the volume.
  mutating func blockScheduling(for transfer: String) {
    setNodeAffinity(node: Self.blockPrefix + transfer)
  }

  func requireSchedulingBlocked(by id: String) throws {
    guard transfer != id else { return }
    throw CommandError("another command has taken over the volume \(name)")
  }

  /// Assigns the volume to a node, which also undoes `blockScheduling`.
  mutating func assignNode(to target: String) {
    guard node != target || transfer != nil else { return }
    json.editMember("metadata") {
      $0.editMember("annotations") { $0[VolumeBackup.nodeAnnotation] = .string(target) }
    }
    setNodeAffinity(node: target)
  }

  /// Writes the volume, and its location to its links, directly to the store, because the API does
  /// not allow these changes. Returns false on a conflict.
  func save(_ access: DirectObjectClient) async throws -> Bool {
    guard try await Self.write(json, over: object, access) else { return false }
    while try await !updateLinks(access) {}
    return true
  }

  /// Returns false on a conflict.
  private func updateLinks(_ access: DirectObjectClient) async throws -> Bool {
    for link in try await links(access) {
      var updated = link.json
      updated.editMember("spec") { spec in
        for field in ["nodeAffinity", "local"] { spec[field] = json["spec"]?[field] }
      }
      guard try await Self.write(updated, over: link, access) else { return false }
    }
    return true
  }

  /// Returns the claims that use the volume's data: its own, and those of its links.
  func claims(_ access: DirectObjectClient) async throws -> [ClaimName] {
    var claims: [ClaimName] = []
    for volume in try await [object] + links(access) {
      guard let reference = CoreV1.PersistentVolume(value: .object(volume.json)).spec.claimRef
      else { continue }
      let key = ObjectKey(
        .persistentVolumeClaim, namespace: reference.namespace, name: reference.name)
      // A released volume still names its claim, whose name may have been reused.
      guard try await access.object(key)?.meta.uid == reference.uid else { continue }
      claims.append(ClaimName(namespace: reference.namespace, name: reference.name))
    }
    return claims
  }

  private func links(_ access: DirectObjectClient) async throws -> [StoredObject] {
    guard object.meta.annotations[VolumeLink.linkedAnnotation] != nil else { return [] }
    return try await access.list(.persistentVolume, in: nil).objects.filter {
      $0.meta.annotations[VolumeLink.sourceAnnotation] == name
    }
  }

  private static func write(
    _ json: JSONObject, over object: StoredObject, _ access: DirectObjectClient
  ) async throws -> Bool {
    if json == object.json { return true }
    let request = TxnRequest(
      put: json.bytes, at: object.key.bytes, ifModRevision: object.modRevision)
    return try await access.client.txn(request).succeeded
  }

  private mutating func setNodeAffinity(node: String) {
    let name: JSONValue = ["key": "metadata.name", "operator": "In", "values": [.string(node)]]
    json.editMember("spec") {
      $0["nodeAffinity"] = ["required": ["nodeSelectorTerms": [["matchFields": [name]]]]]
    }
  }
}
