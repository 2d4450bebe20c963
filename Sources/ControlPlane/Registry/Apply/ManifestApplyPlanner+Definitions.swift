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

  /// Accepts a CRD's names, as an API server does after writing one.
  static func establishCRD(
    _ name: String, in view: inout ClusterView, at revision: Int64, _ context: PlanContext
  ) {
    var context = context
    // The status depends only on the spec.
    context.admission.isExempt = true
    let registry = ObjectRegistry(writer: "")
    guard let transaction = CRDLifecycle.statusTransaction(of: name, in: view, registry, &context)
    else { return }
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
    guard !versions.contains(where: custom.needsWebhook) else {
      throw .rejected(.needsAPIServer(for: "the conversion webhook of crd/\(name)"))
    }
    let resolved = Manifest(
      kind: kind, served: kind, namespace: manifest.namespace, name: manifest.name,
      json: manifest.json, source: manifest.source)
    return (resolved, stored.map { $0.withKindAndContent(as: kind, custom.servedForm($0.json)) })
  }
}
