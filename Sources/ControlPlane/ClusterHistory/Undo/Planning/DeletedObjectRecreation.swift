import APIServerCore
import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// Prepares the last version of a deleted object to be created again.
struct DeletedObjectRecreation {
  /// Nil if the object should not be created.
  private(set) var object: JSONObject?
  private(set) var notes: [String] = []
  private(set) var problems: [String] = []
  /// A retained PersistentVolume that must first be reserved for the new claim.
  private(set) var retainedVolume: StoredObject?
  private let key: ObjectKey
  private let reader: HistoryReader
  private let selection: ChangesToUndo
  private let deletion: HistoryIndex.VersionEntry

  /// The kinds whose objects are recreated by their controller.
  private static let kindsRecreatedByController: Set<Kind> = [
    .job, .pod, .replicaSet, .resourceClaim,
  ]
  private static let jobUIDLabels = ["controller-uid", "batch.kubernetes.io/controller-uid"]
  private static let selectedNode = "volume.kubernetes.io/selected-node"
  static let boundAnnotation = "pv.kubernetes.io/bind-completed"
  private static let bindingAnnotations = [boundAnnotation, "pv.kubernetes.io/bound-by-controller"]

  init(
    of last: JSONObject, at key: ObjectKey, deletion: HistoryIndex.VersionEntry,
    _ selection: ChangesToUndo, _ reader: HistoryReader
  ) throws {
    (self.key, self.reader, self.selection, self.deletion) = (key, reader, selection, deletion)
    let meta = ObjectMeta(of: last)
    if Self.isRecreatedByController(key.kind, meta) { return }
    if key.kind == .persistentVolumeClaim, meta.isEphemeralClaim {
      notes.append("it belonged to one pod, so it is not restored")
      return
    }
    if key.kind == .configMap, key.name == PodConfigSources.rootCertificates { return }
    guard !HistoryContentFilter.isFinished(last, in: Bytes(key.kind.directory)) else {
      notes.append("it had finished, so it is not created and run again")
      return
    }
    if key.kind == .job, deletion.isObserved {
      problems.append("it may have finished during a gap in the history, so it is not run again")
      return
    }
    var restored = AnyKind.Object(HistoryContentFilter.desiredStateFields(last))
    restored.json.editMember("metadata") { $0 = $0.without("uid", "creationTimestamp") }
    restored.metadata.ownerReferences = Self.currentOwnerReferences(
      restored.metadata.ownerReferences, of: key, in: view)
    if key.kind == .namespace, hasDeletedClaims {
      restored.metadata.annotations[VolumeRecoveryConstants.ownerAnnotation] =
        VolumeRecoveryConstants.ownerUID(ofNamespace: meta)
    }
    object = try adjustedForRecreation(restored.json)
    if key.kind.isCustom { try restoreStatus() }
  }

  /// Whether a controller recreates the object. That is not the case for an owner such as a
  /// ConfigMap.
  static func isRecreatedByController(_ kind: Kind, _ meta: ObjectMeta) -> Bool {
    guard let owner = meta.controller, kindsRecreatedByController.contains(kind) else {
      return false
    }
    return owner.apiVersion != "v1"
      || ["Node", "Pod", "ReplicationController"].contains(owner.kind)
  }

  /// Restores the status, because without it an operator may repeat finished work.
  private mutating func restoreStatus() throws {
    let definition = try key.containers.last.flatMap(lastVersion)
    let hasSubresource = definition?["spec"]?["versions"]?.array?.contains {
      $0["storage"] == true && $0["subresources"]?["status"]?.object != nil
    }
    guard hasSubresource == false else {
      return notes.append("it starts without a status, so its operator may repeat finished work")
    }
    guard
      let last = deletion.operation == .terminate ? deletion : reader.versionReplaced(by: deletion),
      let status = try reader.storedObject(last)["status"]
    else { return }
    object?["status"] = status
    notes.append("it gets the status that it had at \(last.time.rfc3339)")
  }

  /// Returns the last version of another object, even if the user may not read it.
  private func lastVersion(of key: ObjectKey) throws -> JSONObject? {
    try view[key]?.json
      ?? reader.index.versions(from: reader.index.entry(of: StoreKey.object(key).bytes))
      .first { $0.operation != .remove }.map(reader.storedObject)
  }

  /// Returns references to the owners' current objects. A reference to a missing owner would make
  /// the garbage collector delete the object again.
  static func currentOwnerReferences(
    _ owners: [MetaV1.OwnerReference], of key: ObjectKey, in view: ClusterView
  ) -> [MetaV1.OwnerReference] {
    // A StatefulSet makes a pod the owner of a claim only to delete the claim with it.
    owners.filter { $0.kind != "Pod" || key.kind != .persistentVolumeClaim }.compactMap { owner in
      guard let kind = view.types.storedKind(apiVersion: owner.apiVersion, name: owner.kind),
        let found = view[
          ObjectKey(kind, namespace: kind.isNamespaced ? key.namespace : "", name: owner.name)],
        !found.meta.isBeingDeleted
      else { return nil }
      var current = owner
      current.uid = found.meta.uid
      return current
    }
  }

  private var view: ClusterView { reader.request.view }

  /// Whether the undo includes claims in this namespace. Their data is retained under the
  /// namespace's old UID.
  private var hasDeletedClaims: Bool {
    selection.firstEntries.keys.contains {
      $0.kind == .persistentVolumeClaim && $0.namespace == key.name
    }
  }

  private mutating func adjustedForRecreation(_ json: JSONObject) throws -> JSONObject? {
    switch key.kind {
    case .job: return adjustedJob(json)
    case .pod: return try adjustedPod(json)
    case .service: return adjustedService(json)
    case .persistentVolumeClaim: return try adjustedClaim(json)
    case .persistentVolume: return try adjustedVolume(json)
    case .secret where CoreV1.Secret(json).type == "kubernetes.io/service-account-token":
      notes.append("it gets a new token")
      var secret = AnyKind.Object(json.without("data"))
      secret.metadata.annotations["kubernetes.io/service-account.uid"] = nil
      return secret.json
    default: return json
    }
  }

  private mutating func adjustedJob(_ json: JSONObject) -> JSONObject {
    notes.append("it had not finished, so it starts again from the beginning")
    var job = BatchV1.Job(json)
    guard job.spec.manualSelector != true else { return json }
    job.spec.selector = nil
    for label in Self.jobUIDLabels {
      job.metadata.labels[label] = nil
      job.spec.template.metadata.labels[label] = nil
    }
    return job.json
  }

  /// Prepares a pod to be recreated. It is scheduled again, unless it was originally created with a
  /// `nodeName`.
  private func adjustedPod(_ json: JSONObject) throws -> JSONObject {
    let creation = reader.index.versions(from: deletion).first { $0.operation == .create }
    var pod = CoreV1.Pod(json)
    pod.spec.json = pod.spec.json.without("ephemeralContainers", "priority")
    if let creation {
      pod.spec.nodeName = CoreV1.Pod(try reader.storedObject(creation)).spec.nodeName
    }
    return pod.json
  }

  /// Prepares a Service to be recreated. It keeps its addresses and node ports, unless another
  /// Service now uses them.
  private mutating func adjustedService(_ json: JSONObject) -> JSONObject {
    var service = CoreV1.Service(json)
    let others = view.objects(.service).filter { $0.objectKey != key }.map {
      CoreV1.Service($0).spec
    }
    let addresses = Set(service.spec.clusterIPs).subtracting(["None"])
    if others.contains(where: { !addresses.isDisjoint(with: $0.clusterIPs) }) {
      notes.append("its cluster IP \(service.spec.clusterIP) is in use, so it gets another one")
      service.spec.json = service.spec.json.without("clusterIP", "clusterIPs")
    }
    for (position, port) in service.spec.ports.enumerated()
    where port.nodePort > 0
      && others.contains(where: { $0.ports.contains { $0.nodePort == port.nodePort } })
    {
      notes.append("its node port \(port.nodePort) is in use, so it gets another one")
      service.spec.ports[position].nodePort = 0
    }
    return service.json
  }

  private mutating func adjustedVolume(_ json: JSONObject) throws -> JSONObject? {
    var volume = CoreV1.PersistentVolume(json)
    // The last reclaim policy determines whether the data still exists.
    let last = CoreV1.PersistentVolume(try lastVersion(of: key) ?? json)
    if view[key]?.meta.isBeingDeleted == true,
      view.object(uid: last.spec.claimRef?.uid ?? "")?.meta.isBeingDeleted == false
    {
      problems.append(
        "its deletion cannot be canceled; it stays usable until its claim is deleted, and the "
          + "reclaim policy Retain keeps its data after that")
      return nil
    }
    volume.spec.claimRef?.uid = ""
    guard last.metadata.annotations["pv.kubernetes.io/provisioned-by"] != nil,
      last.spec.persistentVolumeReclaimPolicy == "Delete"
    else { return volume.json }
    if last.spec.claimRef.flatMap(ObjectKey.init(claim:)).flatMap({ selection.firstEntries[$0] })
      == nil
    {
      problems.append("a provisioned volume is restored only through its PersistentVolumeClaim")
    }
    return nil
  }

  private mutating func adjustedClaim(_ json: JSONObject) throws -> JSONObject {
    var claim = CoreV1.PersistentVolumeClaim(json)
    let name = claim.spec.volumeName
    guard claim.metadata.annotations[Self.boundAnnotation] != nil else { return json }
    for annotation in Self.bindingAnnotations + [VolumeRecoveryConstants.annotation] {
      claim.metadata.annotations[annotation] = nil
    }
    // The user may lack permission to read the volume, so only the volume's node is shown.
    let volumeKey = ObjectKey(.persistentVolume, name: name)
    let volume = CoreV1.PersistentVolume(try lastVersion(of: volumeKey) ?? JSONObject())
    let provisioner = volume.metadata.annotations["pv.kubernetes.io/provisioned-by"]
    guard provisioner != nil, volume.spec.persistentVolumeReclaimPolicy == "Delete",
      view[volumeKey].map(DeletionProtection.isProtected) != true
    else {
      let holder = volume.spec.claimRef
      if view[volumeKey]?.meta.isBeingDeleted != false {
        guard selection.firstEntries[volumeKey] == nil else { return claim.json }
        problems.append("it stays Pending until the deleted PersistentVolume \(name) is restored")
      } else if let holder, (holder.namespace, holder.name) != (key.namespace, key.name) {
        problems.append("its volume \(name) now belongs to another claim, so it stays Pending")
      } else if holder?.uid.isEmpty == false {
        retainedVolume = view[volumeKey]
      }
      return claim.json
    }
    claim.spec.volumeName = ""
    let node = volume.metadata.annotations["keelson.dev/node"]
    claim.metadata.annotations[Self.selectedNode] = node
    guard let node else {
      problems.append("\(provisioner ?? "") has deleted its data, so it gets an empty volume")
      return claim.json
    }
    claim.metadata.annotations[VolumeRecoveryConstants.annotation] = name
    if let owner = volume.metadata.annotations[VolumeRecoveryConstants.ownerAnnotation],
      case let namespaceKey = ObjectKey(.namespace, name: key.namespace),
      selection.firstEntries[namespaceKey] == nil, let namespace = view[namespaceKey],
      !namespace.meta.isBeingDeleted,
      VolumeRecoveryConstants.ownerUID(ofNamespace: namespace.meta) != owner
    {
      problems.append(
        "its data belongs to an earlier namespace of this name, so it stays Pending until you run "
          + "'kubectl annotate --overwrite namespace \(key.namespace) "
          + "\(VolumeRecoveryConstants.ownerAnnotation)=\(owner)'")
    }
    notes.append(
      "its data, deleted at \(deletion.time.rfc3339), is recovered if node \(node) still has it")
    return claim.json
  }
}
