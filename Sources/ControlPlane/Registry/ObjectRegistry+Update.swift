import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Schemas

extension ObjectRegistry {
  /// Updates everything except the status (apiserver rest.BeforeUpdate). Removing the last
  /// finalizer of a terminating object deletes it.
  func update(
    _ old: StoredObject, to json: JSONObject, in view: ClusterView,
    context: inout PlanContext, into transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    let key = Self.objectKey(of: old)
    if old.meta.uid.isEmpty, StoredObjectCheck.applies(to: key.kind) {
      return try restoreUID(of: old, updatingTo: json, in: view, &context, &transaction)
    }
    let current = old.json
    // An unchanged spec is replaced by the stored one, which makes later comparisons immediate and
    // keeps the parts that are held as text.
    var json = json
    let keepsSpec = json.shareMemberIfUnchanged("spec", with: current)
    try FieldTypeCheck.check(
      key.kind.hasStatus ? json.without("status") : json, replacing: current, of: key.kind)
    try Self.checkIdentity(of: json, replacing: old, key)
    let rules = KindRules[key.kind]
    let attempt = WriteAttempt(operation: .update, kind: key.kind, old: old)
    let admission = context.admission
    var (before, desired) = Self.normalizedVersions(
      current, json, keepsSpec: keepsSpec, key.kind, rules)
    Self.updateManagedFields(context, from: before, to: &desired, of: key.kind)
    if key.kind == .pod { BuiltInAdmission.admitPodUpdate(&desired) }
    var object = Self.prepareForUpdate(desired, replacing: before, of: old, rules)
    guard admission.admitsNoOpWrites || object != before else {
      return Self.migrateStorageVersion(old, in: view, into: &transaction)
    }
    let isMutated = try runMutatingAdmission(
      &desired, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations
    ) {
      patched throws(WriteRejection) in
      try Self.checkIdentity(of: patched, replacing: old, key)
      patched = Self.withDefaults(patched, replacing: current, key.kind, rules)
      if key.kind == .pod { BuiltInAdmission.admitPodUpdate(&patched) }
    }
    if isMutated {
      object = Self.prepareForUpdate(desired, replacing: before, of: old, rules)
      Self.restoreManagedFieldsIfUnchanged(of: before, in: &object)
    }
    if admission.admitsNoOpWrites || isMutated, object == before {
      try runValidatingAdmission(
        object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations)
      return Self.migrateStorageVersion(old, in: view, into: &transaction)
    }
    before = before.preservingQuantityFormats(of: object, kind: key.kind)
    var errors = Validation.errors(in: object, replacing: before, of: key.kind, rules)
    errors +=
      key.kind.custom?.errors(in: object, replacing: before, &transaction.warningsAndAnnotations)
      ?? []
    guard errors.isEmpty else { throw .invalid(key.kind, name: key.name, errors) }
    transaction.addCompare(old.key, modRevision: old.modRevision)
    if Self.isReadyForRemoval(object, key.kind) {
      try runValidatingAdmission(
        object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations)
      transaction.remove(key, finalState: object)
      releaseAddressesAndPorts(before, at: key, in: view, into: &transaction)
    } else {
      let allocations = try allocateAddressesAndPorts(
        for: key, &object, replacing: before, in: view, &context, &transaction)
      try runValidatingAdmission(
        object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations)
      transaction.put(key, object)
      transaction.writes += allocations
      try Self.enforceLimitsAndQuota(
        of: key.kind, object, replacing: before, in: view, into: &transaction)
    }
  }

  /// Updates an object from which a direct write has removed the UID. It gets the one that its
  /// dependents refer to, so that they are not deleted.
  private func restoreUID(
    of old: StoredObject, updatingTo json: JSONObject, in view: ClusterView,
    _ context: inout PlanContext, _ transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    let key = Self.objectKey(of: old)
    var repaired = old.json
    repaired.metadata.uid =
      [json.metadata.uid, view.uidInDependents(of: key) ?? ""].first { !$0.isEmpty }
      ?? ObjectNameGenerator.generateUID(&context.random)
    let restored = StoredObject(
      key: old.key, json: repaired, createRevision: old.createRevision, modRevision: old.modRevision
    )
    let count = transaction.writes.count
    try update(restored, to: json, in: view, context: &context, into: &transaction)
    guard transaction.writes.count == count else { return }
    transaction.addCompare(old.key, modRevision: old.modRevision)
    transaction.put(key, repaired)
  }

  /// Returns the stored and the updated object in the form in which they are compared.
  private static func normalizedVersions(
    _ current: JSONObject, _ json: JSONObject, keepsSpec: Bool, _ kind: Kind, _ rules: KindRules
  ) -> (before: JSONObject, desired: JSONObject) {
    // Apply the current defaults to the old object, and drop the empty fields that stored objects
    // may have, so that these do not count as changes.
    var before = current
    rules.defaults(&before)
    before = before.inSerializedForm(of: kind)
    var desired = json
    if keepsSpec, rules.defaultsOnlySpec {
      // The same spec gets the same defaults, so only the metadata is processed.
      for name in ["apiVersion", "kind", "spec", "status"] { desired[name] = before[name] }
      restoreSystemFields(of: current, in: &desired)
      desired = desired.inSerializedForm(of: kind, changed: ["metadata"])
    } else {
      desired = withDefaults(json, replacing: current, kind, rules)
    }
    // Stored format: values may have their original spelling. Normalizing them is not a change
    // either.
    guard let type = Schema.kubernetes.type(of: kind),
      case let normalized = type.canonicalized(before), normalized != before
    else { return (before, desired) }
    return (normalized, type.canonicalized(desired))
  }

  /// Returns the updated object with its defaults, and with the fields that an update cannot change
  /// restored.
  private static func withDefaults(
    _ json: JSONObject, replacing current: JSONObject, _ kind: Kind, _ rules: KindRules
  ) -> JSONObject {
    var object = json
    object["apiVersion"] = current["apiVersion"]
    object["kind"] = current["kind"]
    if kind.hasStatus { object["status"] = current["status"] }
    restoreSystemFields(of: current, in: &object)
    rules.defaults(&object)
    return object.inSerializedForm(of: kind)
  }

  /// Returns the object to store, with its generation. `before` is the old object with its
  /// defaults.
  private static func prepareForUpdate(
    _ desired: JSONObject, replacing before: JSONObject, of old: StoredObject, _ rules: KindRules
  ) -> JSONObject {
    var object = desired
    let kind = objectKey(of: old).kind
    restoreReadOnlyFields(of: before, kind, in: &object)
    rules.beforeUpdate(&object, before)
    guard rules.countsGenerations else { return object }
    // Every change outside the metadata and the status increments the generation.
    let ignoredField = kind.hasStatus ? "status" : "metadata"
    let new = object.without("metadata", ignoredField)
    let former = before.without("metadata", ignoredField)
    let changed =
      new != former && new != former.preservingQuantityFormats(of: new, kind: kind)
      || kind == .deployment && userAnnotations(of: object) != userAnnotations(of: before)
      || kind == .endpointSlice && object.metadata.labels != before.metadata.labels
    let generation = old.meta.generation &+ (changed ? 1 : 0)
    object.editMember("metadata") { $0["generation"] = .number(generation) }
    return object
  }

  /// Returns a Deployment's annotations without those of controllers. They count towards its
  /// generation because they are copied to its ReplicaSets.
  private static func userAnnotations(of object: JSONObject) -> JSONObject {
    JSONObject(
      distinct: object.metadata.annotations.json.members.filter {
        !$0.name.hasPrefix(bytes: "deployment.kubernetes.io/")
          && !$0.name.contains(bytes: "keelson.dev/")
      })
  }

  /// Updates only the status, and the metadata that the kind allows with it. `json` is the complete
  /// object.
  func updateStatus(
    _ old: StoredObject, to json: JSONObject, in view: ClusterView, context: PlanContext,
    into transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    let key = Self.objectKey(of: old)
    precondition(key.kind.hasStatus, "\(key.kind.name) has no status")
    let rules = KindRules[key.kind]
    let attempt = WriteAttempt(operation: .update, kind: key.kind, old: old, subresource: "status")
    let admission = context.admission
    let current = old.json.inSerializedForm(of: key.kind)
    var object = Self.withStatus(of: json, current, key.kind, at: context.now)
    let isApplied = context.manager?.operation == .apply
    guard isApplied || admission.admitsNoOpWrites || Self.differs(object, from: current) else {
      return
    }
    try Self.checkIdentity(of: json, replacing: old, key)
    Self.copyManagedFields(context, from: json, into: &object)
    Self.updateManagedFields(
      context, from: current, to: &object, of: key.kind, subresource: "status")
    let managedFields = object["metadata"]?["managedFields"]
    let isMutated = try runMutatingAdmission(
      &object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations
    ) {
      patched in
      rules.defaults(&patched)
      patched = Self.withStatus(of: patched, current, key.kind, at: context.now)
      patched.editMember("metadata") { $0["managedFields"] = managedFields }
    }
    if isMutated { Self.restoreManagedFieldsIfUnchanged(of: current, in: &object) }
    let isChanged = Self.differs(object, from: current)
    var errors =
      isChanged
      ? Validation.errors(inStatusOf: object, replacing: current, of: key.kind, rules) : []
    errors +=
      key.kind.custom?.errors(
        in: object, replacing: current, statusOnly: true, &transaction.warningsAndAnnotations)
      ?? []
    guard errors.isEmpty else { throw .invalid(key.kind, name: key.name, errors) }
    try runValidatingAdmission(
      object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations)
    guard isChanged else { return }
    transaction.addCompare(old.key, modRevision: old.modRevision)
    if Self.isReadyForRemoval(object, key.kind), !Self.isReadyForRemoval(current, key.kind) {
      transaction.remove(key, finalState: object)
      releaseAddressesAndPorts(current, at: key, in: view, into: &transaction)
    } else {
      transaction.put(key, object)
    }
  }

  /// Returns whether a status write changes the object. It compares the status first, because
  /// comparing managed fields that differ would parse their text.
  private static func differs(_ object: JSONObject, from current: JSONObject) -> Bool {
    object["status"] != current["status"] || object != current
  }

  /// Returns `current`, which must be in serialized form, with the status of `json`.
  private static func withStatus(
    of json: JSONObject, _ current: JSONObject, _ kind: Kind, at now: WallTime
  ) -> JSONObject {
    var object = current
    object["status"] = json["status"]
    if kind == .certificateSigningRequest {
      SigningRequest.preserveApproval(of: current, in: &object)
      SigningRequest.fillConditionTimes(of: &object, after: current, at: now)
    }
    SubresourceMetadata.copyMetadata(
      from: json, into: &object, keeping: SubresourceMetadata.fieldsPreservedByStatus(of: kind))
    if kind == .namespace { Defaults.addNamespaceNameLabel(&object) }
    if let custom = kind.custom { object = custom.version.normalized(object) }
    let changed = object["metadata"] == current["metadata"] ? ["status"] : ["metadata", "status"]
    return object.inSerializedForm(of: kind, changed: changed)
  }

  /// Binds an unscheduled pod to a node (core/v1 Binding).
  func bind(
    _ pod: StoredObject, to targetNode: String, in view: ClusterView, context: PlanContext,
    into transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    let key = Self.objectKey(of: pod)
    precondition(key.kind == .pod && !targetNode.isEmpty, "pods are bound to nodes")
    let node = try admitBinding(
      of: pod, to: targetNode, in: view, context.admission, &transaction.warningsAndAnnotations)
    func conflict(_ reason: String) -> WriteRejection {
      .conflict(.binding, name: key.name, reason: "pod \(key.name) \(reason)")
    }
    if let assigned = pod.pod?.node, !assigned.isEmpty {
      throw conflict("is already assigned to node \"\(assigned)\"")
    }
    if pod.meta.isBeingDeleted { throw conflict("is being deleted, cannot be assigned to a host") }
    var bound = CoreV1.Pod(pod)
    guard bound.spec.schedulingGates.isEmpty else {
      throw conflict("has non-empty .spec.schedulingGates")
    }
    bound.spec.nodeName = node
    let labels = view[ObjectKey(.node, name: node)]?.meta.labels ?? [:]
    for name in ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"] {
      if let value = labels[name] { bound.metadata.labels[name] = value }
    }
    var scheduled = Condition(value: [
      "type": "PodScheduled", "status": "True", "lastProbeTime": nil,
    ])
    scheduled.lastTransitionTime = context.now
    bound.status.conditions =
      bound.status.conditions.filter { $0.type != scheduled.type } + [scheduled]
    bound.status.nominatedNodeName = ""
    transaction.addCompare(pod.key, modRevision: pod.modRevision)
    transaction.put(key, bound.json)
  }

  static func objectKey(of object: StoredObject) -> ObjectKey {
    guard let key = object.objectKey else { preconditionFailure("not an API object") }
    return key
  }

  /// Checks that the name, namespace, uid and resourceVersion of an update match the old object.
  static func checkIdentity(
    of json: JSONObject, replacing old: StoredObject, _ key: ObjectKey
  ) throws(WriteRejection) {
    let meta = json.metadata
    // An empty name or namespace is a mismatch, but a missing one is not.
    if let name = meta.json["name"]?.string, name != key.name {
      throw .badRequest(
        "the name of the object (\(name)) does not match the name on the URL (\(key.name))")
    }
    if let namespace = meta.json["namespace"]?.string, namespace != key.namespace {
      throw .badRequest(
        "the namespace of the provided object does not match the namespace sent on the request")
    }
    if !meta.uid.isEmpty, meta.uid != old.meta.uid {
      let error = FieldError(
        path: "metadata.uid", type: .invalid, value: "\"\(meta.uid)\"", detail: "field is immutable"
      )
      // Kubernetes reports this error twice: from the registry and from the kind's validation.
      throw .invalid(key.kind, name: key.name, [error, error])
    }
    if !meta.resourceVersion.isEmpty, meta.resourceVersion != String(old.modRevision) {
      throw .conflict(key.kind, name: key.name, reason: WriteRejection.modifiedMessage)
    }
  }

  /// Restores the metadata that no update can change. For example, a PATCH of `deletionTimestamp`
  /// is ignored.
  private static func restoreSystemFields(of old: JSONObject, in object: inout JSONObject) {
    let before = old.metadata
    object.editMember("metadata") { meta in
      for name in [
        "name", "namespace", "uid", "creationTimestamp", "generation", "deletionTimestamp",
        "deletionGracePeriodSeconds",
      ] {
        meta[name] = before.json[name]
      }
      for name in ["resourceVersion", "selfLink"] { meta[name] = nil }
    }
  }

  /// Restores a namespace's `spec.finalizers`, which can only be updated while it is terminating.
  /// Kubernetes has a subresource for this (namespaces/finalize), which only the namespace
  /// controller calls.
  private static func restoreReadOnlyFields(
    of old: JSONObject, _ kind: Kind, in object: inout JSONObject
  ) {
    guard kind == .namespace, old.metadata.deletionTimestamp == nil else { return }
    object["spec"] = old["spec"]
  }

  /// Whether the object is terminating, and has neither a grace period nor finalizers left.
  static func isReadyForRemoval(_ object: JSONObject, _ kind: Kind) -> Bool {
    let meta = object.metadata
    guard meta.deletionTimestamp != nil, meta.deletionGracePeriodSeconds ?? 0 <= 0,
      meta.finalizers.isEmpty
    else { return false }
    return kind != .namespace || CoreV1.Namespace(object).spec.finalizers.isEmpty
  }
}

extension Kind {
  /// The kind that a failed binding reports in its conflict. It is not a stored collection.
  static let binding = Kind(
    group: "", version: "v1", name: "Binding", plural: "pods/binding", isNamespaced: true)
}
