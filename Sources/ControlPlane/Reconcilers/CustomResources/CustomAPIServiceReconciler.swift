import JSON
public import Objects
public import ReconcilerKit
import Registry
import Schemas

/// Maintains an APIService for each version that a CRD serves, like kube-apiserver's
/// autoregistration. APIServices without its label are not modified.
public struct CustomAPIServiceReconciler: Reconciler {
  public let name = "crd-autoregistration"
  /// No leader is needed, because each step compares the objects that it depends on.
  public let electsLeader = false
  public let fieldManager = CRDLifecycle.manager
  public let collections: [KeyCollection] = [
    .objects(.apiService), .objects(.customResourceDefinition),
  ]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    if key.kind == .apiService { return [.object(key)] }
    guard let group = APIResourceRegistry.group(ofDefinition: key.name) else { return [] }
    let versions = view.types[definition: key.name]?.served.map(\.kind.version) ?? []
    let former = old == nil ? [] : view.objects(.apiService).compactMap(\.objectKey)
    return versions.map { .object(ObjectKey(.apiService, name: "\($0).\(group)")) }
      + former.filter { $0.name.hasSuffix(".\(group)") }.map(WorkKey.object)
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(.object(let key)) = key,
      let group = APIResourceRegistry.group(ofDefinition: key.name),
      !APIServiceReconciler.objects.contains(where: { $0.key == key })
    else { return .nothing }
    let version = String(key.name.prefix { $0 != "." })
    let definitions = view.types.definitions(in: group)
    let serving = definitions.first { $0.served.contains { $0.kind.version == version } }
    switch (view[key], serving) {
    case (nil, let serving?):
      let intent = WriteIntent.create(.apiService, Self.makeAPIService(version, of: group))
      return .singleWrite(intent, guards: [.unchanged(serving.definition.object)])
    case (let old?, nil) where old.meta.labels[APIServiceReconciler.label] == "true":
      return old.meta.isBeingDeleted ? .nothing : ReconcilePlan.singleWrite(.delete(old))
    case (nil, nil), (_?, _): return .nothing
    }
  }

  private static func makeAPIService(_ version: String, of group: String) -> JSONObject {
    let service: JSONValue = [
      "metadata": [
        "name": .string("\(version).\(group)"), "labels": [APIServiceReconciler.label: "true"],
      ],
      "spec": [
        "group": .string(group), "version": .string(version), "groupPriorityMinimum": 1000,
        "versionPriority": 100,
      ],
    ]
    return service.object ?? JSONObject()
  }
}
