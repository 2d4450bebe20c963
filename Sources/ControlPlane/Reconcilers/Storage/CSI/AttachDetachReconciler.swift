import JSON
public import Objects
public import ReconcilerKit

/// Attaches CSI volumes to the nodes whose pods use them, and detaches them afterward. It creates
/// and deletes VolumeAttachments, on which a driver's external-attacher acts.
///
/// All attachments of a volume are planned under one key, so that two nodes cannot get a
/// ReadWriteOnce volume at the same time. `NodeVolumeAttachment` has the states of one attachment.
public struct AttachDetachReconciler: Reconciler {
  public let name = "attachdetach"
  public let collections: [KeyCollection] = [
    .objects(.csiDriver), .objects(.event), .objects(.node), .objects(.persistentVolume),
    .objects(.persistentVolumeClaim), .objects(.pod), .objects(.volumeAttachment), .nodes,
  ]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old else { return [] }
    var related = [old, new].compactMap(\.self)
    switch object.key {
    case .object(let key) where key.kind == .pod:
      if old?.pod?.node == new?.pod?.node, old?.pod?.isTerminal == new?.pod?.isTerminal {
        return []
      }
    case .object(let key) where key.kind == .node:
      if old.map(PodGarbageCollector.isOutOfService) == new.map(PodGarbageCollector.isOutOfService)
      {
        return []
      }
      related = Array(view.entries(ofNode: key.name) + view.pods(onNode: key.name))
    case .object(let key) where key.kind == .csiDriver:
      related = view.objects(.persistentVolume).filter {
        CoreV1.PersistentVolume($0).spec.csi?.driver == key.name
      }
    case .object(let key) where key.kind == .event:
      // Events expire, and a pod that still waits must still show the reason.
      related = new == nil ? old?.involvedObject(in: view).map { [$0] } ?? [] : []
    case .actualNode(let node): related = old == nil ? Array(view.pods(onNode: node)) : []
    case .actualVolume(let node, let name):
      related = view[.desiredVolume(node: node, name: name)].map { [$0] } ?? []
    default: break
    }
    var keys = related.flatMap { Self.csiVolumeIDs(of: $0, in: view) }.map(Self.workKey)
    if case .desiredVolume(let node, _) = object.key, object.desiredCSIVolume != nil {
      keys.append(.object(ObjectKey(.node, name: node)))
    }
    return keys
  }

  /// Returns the work key for a CSI volume. It cannot collide with a real PersistentVolume, because
  /// its name contains a slash.
  private static func workKey(_ volume: CSIVolumeID) -> WorkKey {
    .object(ObjectKey(.persistentVolume, name: volume.uniqueName))
  }

  private static func csiVolumeIDs(of object: StoredObject, in view: ClusterView) -> [CSIVolumeID] {
    var sources: [StoredObject?] = [object]
    switch object.objectKey?.kind {
    case Kind.pod?:
      sources = object.claimKeys.compactMap { VolumeClaim(view[$0]) }.map { view[$0.volumeKey] }
    case Kind.persistentVolumeClaim?: sources = [VolumeClaim(object).flatMap { view[$0.volumeKey] }]
    case Kind.volumeAttachment?:
      let spec = StorageV1.VolumeAttachment(object).spec
      sources = [
        view[.desiredVolume(node: spec.nodeName, name: object.meta.name)],
        view[ObjectKey(.persistentVolume, name: spec.source.persistentVolumeName ?? "")],
      ]
    default: break
    }
    return sources.compactMap { source in
      if case .desiredVolume? = source?.key { return source?.desiredCSIVolume }
      return PersistentVolume(source).flatMap { CSIVolumeID($0.spec) }
    }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(.object(let key)) = key else { return .nothing }
    if key.kind == .node {
      return view[key].map { planNodeVolumeStatus(of: $0, in: view) } ?? .nothing
    }
    guard let id = CSIVolumeID(uniqueName: key.name) else { return .nothing }
    return VolumeAttachments(of: id, in: view, now: context.now).plan
  }

  /// Lists a node's volumes in its status, which tools check before they remove a node.
  private func planNodeVolumeStatus(of node: StoredObject, in view: ClusterView) -> ReconcilePlan {
    var updated = CoreV1.Node(node)
    (updated.status.volumesInUse, updated.status.volumesAttached) = ([], [])
    for entry in view.entries(ofNode: node.meta.name) {
      guard let phase = NodeVolumeAttachment.Phase(entry),
        let name = entry.desiredCSIVolume?.uniqueName,
        entry.json[NodeVolumeAttachment.attachesField] == true
      else { continue }
      if phase == .inUse || phase == .releasing { updated.status.volumesInUse.append(name) }
      if phase != .attaching {
        updated.status.volumesAttached.append(.init { ($0.name, $0.devicePath) = (name, "") })
      }
    }
    return ReconcilePlan(.statusUpdate(of: node, to: updated.json))
  }
}
