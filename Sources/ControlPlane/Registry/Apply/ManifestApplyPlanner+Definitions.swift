import Base
import JSON
import Objects
public import ReconcilerKit
public import Schemas

/// Support for manifests of custom kinds, whose CRDs may be among the same manifests.
extension ManifestApplyPlanner {
  /// Returns the API types after the CRDs among these manifests are applied to `view`. Rejected
  /// CRDs are omitted.
  public func apiTypes(
    after manifests: [Manifest], in view: ClusterView, context: PlanContext
  ) -> APIResourceRegistry {
    simulateApply(manifests.filter { $0.kind == .customResourceDefinition }, in: view, context).view
      .types
  }

  /// Returns the Txn that accepts a CRD's names, as an API server does after writing one. Nil if
  /// there is nothing to accept.
  public static func crdEstablishmentTransaction(
    of name: String, in view: ClusterView, _ context: PlanContext
  ) -> ObjectTransaction? {
    var context = context
    // No API server is available to call webhooks, and the status depends only on the spec.
    context.admission.isExempt = true
    return CRDLifecycle.statusTransaction(of: name, in: view, ObjectRegistry(writer: ""), &context)
  }

  static func establishCRD(
    _ name: String, in view: inout ClusterView, at revision: Int64, _ context: PlanContext
  ) {
    guard let transaction = crdEstablishmentTransaction(of: name, in: view, context) else { return }
    do throws(ClusterView.CompareFailure) { try view.apply(transaction, at: revision) } catch {
      preconditionFailure("a Txn does not fit the view that it was made from")
    }
  }

  /// Returns the manifest with its kind as `view` now defines it, and the existing object in the
  /// manifest's version.
  static func resolveKindAndExistingObject(
    _ manifest: Manifest, in view: ClusterView
  ) throws(ManifestFailure) -> (Manifest, StoredObject?) {
    let stored = view[manifest.key]
    guard manifest.kind.isCustom else { return (manifest, stored) }
    let (old, name) = (manifest.kind, "\(manifest.kind.plural).\(manifest.kind.group)")
    let resource = view.types.resource(group: old.group, version: old.version, plural: old.plural)
    guard let kind = resource?.kind, let custom = kind.custom, kind.isNamespaced == old.isNamespaced
    else {
      throw .rejected(
        .badRequest(
          "\(old.apiVersion) \(old.name) is not served; check the conditions of crd/\(name)"))
    }
    let versions = [custom.storageAPIVersion, stored?.json["apiVersion"]?.string].compactMap { $0 }
    if let other = versions.first(where: custom.needsWebhook) {
      throw .rejected(
        .badRequest(
          "converting \(custom.apiVersion) to \(other) requires the conversion webhook of "
            + "crd/\(name), which only an API server can call; use kubectl for this object"))
    }
    let resolved = Manifest(
      kind: kind, served: kind, namespace: manifest.namespace, name: manifest.name,
      json: manifest.json, source: manifest.source)
    return (resolved, stored.map { $0.withKindAndContent(as: kind, custom.servedForm($0.json)) })
  }
}
