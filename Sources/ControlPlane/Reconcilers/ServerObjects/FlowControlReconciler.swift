import JSON
public import Objects
public import ReconcilerKit

/// Maintains the default priority levels and flow schemas, and reports in each schema's status
/// whether its priority level exists (kube-apiserver's priority-and-fairness-config-producer and
/// -consumer).
///
/// The API servers use these objects to divide their concurrency among requests.
public struct FlowControlReconciler: Reconciler {
  public let name = "flow-control"
  public let collections: [KeyCollection] = [.objects(.flowSchema), .objects(.priorityLevel)]

  /// The objects whose specs cannot be overridden, because some requests would then match nothing.
  private static let mandatory: Set<String> = ["catch-all", "exempt"]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    // The creation or deletion of a level affects the schemas that refer to it.
    guard key.kind == .priorityLevel, old == nil || new == nil else { return [.object(key)] }
    let schemas = view.objects(.flowSchema).filter { Self.priorityLevelName(of: $0) == key.name }
    return [.object(key)] + schemas.map { .key($0.key) }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    switch key {
    case .everything:
      let missing = FlowControlDefaults.kubernetes.objects.filter { view[$0.key] == nil }
      return ReconcilePlan(
        missing.map { WriteStep([.create($0.key.kind, $0.object)]) }, order: .independent)
    case .key(.object(let key)):
      let desired = FlowControlDefaults.kubernetes[key]
      guard let existing = view[key] else {
        return desired.map { ReconcilePlan.singleWrite(.create(key.kind, $0)) } ?? .nothing
      }
      if let desired, let step = Self.restoreStep(of: existing, to: desired) {
        return ReconcilePlan([step])
      }
      return key.kind == .flowSchema
        ? Self.planDanglingCondition(existing, in: view, context) : .nothing
    case .key: return .nothing
    }
  }

  /// Returns the step that restores the default spec, or nil if the object is up to date or has
  /// opted out.
  private static func restoreStep(of existing: StoredObject, to desired: JSONObject) -> WriteStep? {
    let isAutoUpdated: Bool
    switch existing.meta.annotations[FlowControlDefaults.autoupdateAnnotation] {
    case "true": isAutoUpdated = true
    // Without the annotation, the object is updated only if it has not been changed since its
    // creation.
    case nil: isAutoUpdated = existing.meta.generation <= 1
    default: isAutoUpdated = mandatory.contains(existing.meta.name)
    }
    guard isAutoUpdated, !existing.meta.isBeingDeleted, existing.json["spec"] != desired["spec"]
    else { return nil }
    var object = existing.json
    object["spec"] = desired["spec"]
    return WriteStep([.update(from: existing, to: object)])
  }

  private static func priorityLevelName(of schema: StoredObject) -> String {
    schema.json["spec"]?["priorityLevelConfiguration"]?["name"]?.string ?? ""
  }

  private static func planDanglingCondition(
    _ schema: StoredObject, in view: ClusterView, _ context: PlanContext
  ) -> ReconcilePlan {
    let level = priorityLevelName(of: schema)
    let exists = view[ObjectKey(.priorityLevel, name: level)] != nil
    let text =
      "This FlowSchema references the PriorityLevelConfiguration object named \"\(level)\" "
    var updated = AnyKind.Object(schema)
    updated.status.conditions.set(
      .init(
        "Dangling", exists ? "False" : "True", exists ? "Found" : "NotFound",
        text + (exists ? "and it exists" : "but there is no such object")), at: context.now)
    if updated.json == schema.json { return .nothing }
    return .singleWrite(.updateStatus(from: schema, to: updated.json))
  }
}
