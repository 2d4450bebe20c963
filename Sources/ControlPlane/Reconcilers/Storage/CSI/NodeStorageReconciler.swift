import Base
import JSON
public import Objects
public import ReconcilerKit
import Registry

/// Publishes the storage information that nodes report. CSI drivers go into the CSINode and the
/// Node's topology labels, and the space for local volumes goes into a Node annotation.
public struct NodeStorageReconciler: Reconciler {
  public let name = "node-storage"
  public let fieldManager = "kubelet"
  public let collections: [KeyCollection] = [
    .objects(.csiNode), .objects(.event), .objects(.node), .nodes,
  ]

  /// The annotation with the size of the largest local volume whose space the node can reserve.
  static let reservableAnnotation = "keelson.dev/reservable-storage"
  /// The annotation with the node's ID for each driver, as a JSON object.
  private static let nodeIDAnnotation = "csi.volume.kubernetes.io/nodeid"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    switch (new ?? old)?.key {
    case .object(let key)? where key.kind != .event: [.object(ObjectKey(.node, name: key.name))]
    case .actualNode(let node)?: [.object(ObjectKey(.node, name: node))]
    default: []
    }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(.object(let key)) = key, let node = view[key],
      let storage = view[.actualNode(key.name)]?.json["storage"]
    else { return .nothing }
    var updated = CoreV1.Node(node)
    updated.metadata.annotations[Self.reservableAnnotation] = storage["reservable"]?.string
    // The list is absent while a newly started node agent discovers its drivers.
    let reported = storage["csiDrivers"]?.array
    var drivers: [StorageV1.CSINodeDriver] = []
    var events: [PlannedEvent] = []
    for report in reported ?? [] {
      let driver = Self.makeCSINodeDriver(report)
      let labels = report["topology"]?.object?.strings ?? [:]
      if let problem = Self.topologyLabelError(with: labels, on: updated.metadata.labels) {
        let message = "cannot register the CSI driver \(driver.name): \(problem)"
        events.append(.warning(node, "InvalidTopology", message))
      } else {
        updated.metadata.labels.merge(labels)
        drivers.append(driver)
      }
    }
    if reported != nil {
      let ids = StringMap(Dictionary(drivers.map { ($0.name, $0.nodeID) }) { first, _ in first })
      updated.metadata.annotations[Self.nodeIDAnnotation] = ids.isEmpty ? nil : ids.value.text()
    }
    // The labels are written first, because a provisioner reads those that the CSINode lists.
    guard node.isEquivalent(to: updated.json) else {
      return .singleWrite(.update(from: node, to: updated.json))
    }
    let intent = reported.flatMap { _ in Self.csiNodeIntent(listing: drivers, of: node, in: view) }
    return intent.map { ReconcilePlan.singleWrite($0, guards: [.exists(node)]) }
      ?? .recordingEvents(events, in: view)
  }

  private static func makeCSINodeDriver(_ report: JSONValue) -> StorageV1.CSINodeDriver {
    StorageV1.CSINodeDriver {
      $0.name = report["name"]?.string ?? ""
      $0.nodeID = report["nodeID"]?.string ?? ""
      $0.topologyKeys = report["topology"]?.object?.members.map(\.name).sorted() ?? []
      if let count = report["volumesMax"]?.int64, count > 0 {
        $0.allocatable = .init { $0.count = min(count, Int64(Int32.max)) }
      }
    }
  }

  private static func topologyLabelError(with topology: [String: String], on labels: StringMap)
    -> String?
  {
    for (name, value) in topology.sorted(by: <) {
      if NodeLabelRestrictions.isRestricted(name) {
        return "a node is not allowed to set the label \(name)"
      }
      if let existing = labels[name], existing != value {
        return "it reports the label \(name)=\(value), but the Node has \(name)=\(existing); "
          + "correct the label or the driver's configuration"
      }
    }
    return nil
  }

  private static func csiNodeIntent(
    listing drivers: [StorageV1.CSINodeDriver], of node: StoredObject, in view: ClusterView
  ) -> WriteIntent? {
    let existing = view[ObjectKey(.csiNode, name: node.meta.name)]
    var updated = existing.map { StorageV1.CSINode($0) } ?? .empty
    updated.metadata.name = node.meta.name
    updated.metadata.ownerReferences = [
      .init {
        ($0.apiVersion, $0.kind, $0.name, $0.uid) = ("v1", "Node", node.meta.name, node.meta.uid)
      }
    ]
    updated.spec.drivers = drivers
    guard let existing else { return drivers.isEmpty ? nil : .create(.csiNode, updated.json) }
    let listed = StorageV1.CSINode(existing).spec.drivers
    let isSame =
      listed.elementsEqual(drivers) {
        ($0.name, $0.nodeID, $0.topologyKeys, $0.allocatable?.count)
          == ($1.name, $1.nodeID, $1.topologyKeys, $1.allocatable?.count)
      } && existing.meta.owners.map(\.uid) == [node.meta.uid]
    return isSame ? nil : .update(from: existing, to: updated.json)
  }
}
