import Base
import JSON
public import Objects
public import ReconcilerKit
import Registry

/// Restarts a Deployment's pods when a ConfigMap or Secret that provides their environment
/// variables changes, since containers read them only at startup. An annotation on the Deployment
/// enables this.
///
/// The digests of the sources are recorded in an annotation on the Deployment. When one changes,
/// the annotation is also written to the pod template, which triggers a rollout.
public struct RestartOnChangeReconciler: Reconciler {
  public let name = "restart-on-change"
  public let collections: [KeyCollection] = [
    .objects(.configMap), .objects(.deployment), .objects(.secret),
  ]

  /// The annotation with the digests, such as `ConfigMap/settings=5c9f7d,Secret/db=none`.
  static let digestsAnnotation = "keelson.dev/variable-sources"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let new, let key = new.objectKey else { return [] }
    if key.kind == .deployment {
      return Self.watchedSourceKeys(of: new).isEmpty ? [] : [.object(key)]
    }
    return view.members(of: .deploymentsWatchingConfig(namespace: key.namespace))
      .filter { Self.watchedSourceKeys(of: $0).contains(key) }.map { .key($0.key) }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(let storeKey) = key, let deployment = view[storeKey] else { return .nothing }
    let before = deployment.meta.annotations[Self.digestsAnnotation] ?? ""
    let recorded = Dictionary(
      before.split(byte: ",").map { (String($0.prefix { $0 != "=" }), String($0)) }
    ) { first, _ in first }
    var changed: [String] = []
    let digests = Self.watchedSourceKeys(of: deployment).map { source in
      let name = "\(source.kind.name)/\(source.name)"
      let old = recorded[name]
      // A deleted source causes no restart, because the new pods might fail to start.
      guard let object = view[source] else { return old ?? "\(name)=none" }
      let new = "\(name)=\(Self.saltedDigest(of: object))"
      if old != nil, old != new { changed.append(name) }
      return new
    }.joined(separator: ",")
    if digests.isEmpty || digests == before { return .nothing }
    // A source that was created just before the Deployment must not be recorded as missing.
    if view.syncedRevision < deployment.modRevision { return .waiting(for: deployment.modRevision) }

    var updated = AppsV1.Deployment(deployment)
    updated.metadata.annotations[Self.digestsAnnotation] = digests
    if changed.isEmpty { return .singleWrite(.update(from: deployment, to: updated.json)) }
    updated.spec.template.metadata.annotations[Self.digestsAnnotation] = digests
    let event = PlannedEvent.normal(
      deployment, "SourceChanged", "Restarting pods: \(changed.joined(separator: ", ")) changed")
    return .singleWrite(.update(from: deployment, to: updated.json), event: event)
  }

  /// Returns the watched sources. Empty unless restarts are enabled and rollout-on-change is not.
  private static func watchedSourceKeys(of deployment: StoredObject) -> [ObjectKey] {
    let meta = deployment.meta
    guard meta[.restartOnChange] == "true", !meta.isBeingDeleted,
      !RolloutOptions(of: deployment).rollsOnChange
    else { return [] }
    return PodConfigSources.environmentSourceKeys(
      of: AppsV1.Deployment(deployment).spec.template.spec, in: meta.namespace)
  }

  /// The digest is salted with the uid, so that readers of the Deployment cannot brute-force a
  /// Secret.
  private static func saltedDigest(of source: StoredObject) -> String {
    let salt = JSONValue.string(source.meta.uid)
    return TemplateHash.hashString(
      of: [salt, CoreV1.ConfigMap(source).data.value.sorted, salt], collisions: 0)
  }
}
