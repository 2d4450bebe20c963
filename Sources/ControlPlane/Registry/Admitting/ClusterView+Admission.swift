public import JSON
public import Objects
public import ReconcilerKit
import Schemas

extension ClusterView {
  /// Returns all versions in which a resource is served. `matchPolicy: Equivalent` chooses among
  /// them.
  func servedVersions(of resource: Kind) -> [Kind] {
    types[resource]?.served.map(\.kind) ?? Self.builtInVersions[resource] ?? [resource]
  }

  private static let builtInVersions = Dictionary(
    grouping: ResourceTable.kubernetes.resources.map(\.kind), by: { $0 })

  /// Returns the kind for a policy's `paramKind`, or nil if it is not a stored kind.
  func storedKind(apiVersion: String, name: String) -> Kind? {
    let resource = types.table.resource(apiVersion: apiVersion, kind: name)
    return resource?.storedKind == nil ? nil : resource?.kind
  }

  /// The kinds of the params that the cluster's policies read.
  public var paramKinds: Set<Kind> {
    let named = (admission.validatingPolicies.bound + admission.mutatingPolicies.bound).compactMap(
      \.policy.paramKind)
    return Set(named.compactMap { storedKind(apiVersion: $0.apiVersion, name: $0.name) })
  }
}

extension StoredObject {
  /// The object as a client reads it, with its resourceVersion.
  public var versionedJSON: JSONObject { json.withResourceVersion(of: self) }
}

extension JSONObject {
  /// Returns the object with the resourceVersion of a stored one, or without any.
  func withResourceVersion(of stored: StoredObject?) -> JSONObject {
    var object = self
    object.editMember("metadata") {
      $0["resourceVersion"] = stored.map { .string(String($0.modRevision)) }
    }
    return object
  }
}
