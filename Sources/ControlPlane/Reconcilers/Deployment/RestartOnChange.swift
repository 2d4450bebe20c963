import Base
import JSON
public import Objects
public import ReconcilerKit
import Registry

/// Restarts a Deployment's pods when a ConfigMap or Secret that their variables come from changes,
/// since a container keeps the variables of its start. A Deployment asks for this by an annotation.
///
/// The digests of its sources are noted on the Deployment. When one differs, the note is also
/// put into the pod template, and the deployment reconciler does the rest.
public struct RestartOnChange: Reconciler {
  public let name = "restart-on-change"
  public let electsLeader = true
  public let collections: [Collection] = [
    .objects(.configMap), .objects(.deployment), .objects(.secret),
  ]

  /// Holds `ConfigMap/settings=5c9f7d,Secret/db=none`.
  static let digestsAnnotation = "keelson.dev/variable-sources"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let new, let key = new.objectKey else { return [] }
    if key.kind == .deployment { return Self.sources(of: new).isEmpty ? [] : [.object(key)] }
    return view.members(of: .deploymentsWatchingConfig(namespace: key.namespace))
      .filter { Self.sources(of: $0).contains(key) }.map { .key($0.key) }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> Plan {
    guard case .key(let storeKey) = key, let deployment = view[storeKey] else { return .nothing }
    let before = deployment.meta.annotations[Self.digestsAnnotation] ?? ""
    let recorded = Dictionary(
      before.split(byte: ",").map { (String($0.prefix { $0 != "=" }), String($0)) }
    ) { first, _ in first }
    var changed: [String] = []
    let digests = Self.sources(of: deployment).map { source in
      let name = "\(source.kind.name)/\(source.name)"
      let old = recorded[name]
      // A source that is gone restarts nothing: the new pods might not be able to begin.
      guard let object = view[source] else { return old ?? "\(name)=none" }
      let new = "\(name)=\(Self.digest(of: object))"
      if old != nil, old != new { changed.append(name) }
      return new
    }.joined(separator: ",")
    if digests.isEmpty || digests == before { return .nothing }
    // A source that was made just before the Deployment must not be noted as missing.
    if view.syncedRevision < deployment.modRevision { return .waiting(for: deployment.modRevision) }

    var updated = AppsV1.Deployment(deployment)
    updated.metadata.annotations[Self.digestsAnnotation] = digests
    if changed.isEmpty { return Plan([Step([.update(from: deployment, to: updated.json)])]) }
    updated.spec.template.metadata.annotations[Self.digestsAnnotation] = digests
    let event = PlannedEvent(
      regarding: deployment, reason: "SourceChanged",
      message: "Restarting pods: \(changed.joined(separator: ", ")) changed")
    return Plan([Step([.update(from: deployment, to: updated.json)], event: event)])
  }

  /// Empty for a Deployment that has not asked for restarts, or that rolls changes out anyway.
  private static func sources(of deployment: StoredObject) -> [ObjectKey] {
    let meta = deployment.meta
    guard meta[.restartOnChange] == "true", !meta.isBeingDeleted,
      !RolloutOptions(of: deployment).rollsOnChange
    else { return [] }
    return PodSources.keys(of: AppsV1.Deployment(deployment).spec.template.spec, in: meta.namespace)
  }

  /// The uid is mixed in, so that readers of the Deployment cannot test guesses at a Secret.
  private static func digest(of source: StoredObject) -> String {
    let salt = JSONValue.string(source.meta.uid)
    return TemplateHash.text(
      of: [salt, CoreV1.ConfigMap(source).data.value.sorted, salt], collisions: 0)
  }
}
