import Base
import EtcdAPI
import Linux
import NetworkModel
public import Objects
public import ReconcilerKit
public import Reconcilers
import Registry
import Schemas
import StoreClient

extension DirectObjectClient {
  /// Reads all state that affects an object, and explains what blocks it.
  public func explainStatus(
    of object: StoredObject, scheduling: SchedulerConfiguration = SchedulerConfiguration()
  ) async throws -> StatusExplanation {
    var view = ClusterView(
      object.meta.isBeingDeleted ? try await list(.customResourceDefinition, in: nil).objects : [])
    for (kind, namespace) in ObjectStatusExplainer.requiredCollections(
      for: object, types: view.types)
    {
      for found in try await list(kind, in: namespace, skipsUnreadable: true).objects {
        _ = view.put(found.withKindName(as: kind))
      }
    }
    return try await explainStatus(of: object, among: view, scheduling: scheduling)
  }

  /// Adds the nodes' reports and the elections to the given API objects, and explains what blocks
  /// the object.
  public func explainStatus(
    of object: StoredObject, among objects: ClusterView, isPartial: Bool = false,
    scheduling: SchedulerConfiguration
  ) async throws -> StatusExplanation {
    var view = objects
    let entries = try await self.readView(
      of: [], below: ObjectStatusExplainer.nodeKeyPrefixes(for: object, in: view))
    for entry in entries.objects(in: .nodes) { _ = view.put(entry) }
    let livenessKeys = view.objects(.node).flatMap { node -> [StoreKey] in
      [.heartbeat(node.meta.name), .actualNode(node.meta.name)]
    }
    for marker in try await existingKeys(of: livenessKeys) + [object] { _ = view.put(marker) }
    if object.objectKey?.kind == .networkPolicy || object.objectKey?.kind == .ingress {
      let records = try await self.readView(of: [], below: [NetworkPolicyKey.prefix])
      for record in records.objects(in: .network) { _ = view.put(record) }
    }
    return ObjectStatusExplainer(
      view, elected: try await electedReconcilers(), scheduling: scheduling,
      isPartial: isPartial, now: Machine.wallTime()
    ).explain(object)
  }

  /// Returns the names of the reconcilers that have at least one leader election candidate.
  private func electedReconcilers() async throws -> Set<String> {
    let found = try await client.range(RangeRequest(prefix: KeyCollection.candidates.prefix))
    return Set(
      found.kvs.compactMap {
        if case .candidate(let name, _)? = StoreKey($0.key) { name } else { nil }
      })
  }
}
