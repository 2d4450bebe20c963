import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Schemas

extension ObjectRegistry {
  /// Creates an object in Kubernetes' order: system fields, defaults, mutating admission,
  /// validation, validating admission, quota (apiserver rest.BeforeCreate).
  func create(
    _ kind: Kind, _ json: JSONObject, in view: ClusterView, context: inout PlanContext,
    into transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    let attempt = WriteAttempt(operation: .create, kind: kind)
    let admission = context.admission
    let isReplicable = kind == .pod && !view.admission.mutates
    var object: JSONObject
    if isReplicable, let replica = context.lastAdmittedPod?.admittedReplica(for: json) {
      object = replica
      object.metadata.uid = ObjectNameGenerator.generateUID(&context.random)
      try requireActiveNamespace(of: kind, object, in: view, into: &transaction)
    } else {
      object = try prepareObject(new: json, of: kind, in: view, &context, &transaction)
      if isReplicable {
        context.lastAdmittedPod = AdmittedPodCache(submitted: json, prepared: object)
      }
    }
    let key = Self.key(of: kind, object)
    if !json.metadata.resourceVersion.isEmpty {
      // In Kubernetes the storage layer rejects this, after admission.
      try runValidatingAdmission(
        object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations)
      throw .failed("resourceVersion should not be set on objects to be created")
    }
    if let other = view[key] {
      if admission.admitsNoOpWrites {
        try runValidatingAdmission(
          object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations)
      }
      throw other.meta.isBeingDeleted
        ? .beingDeleted(kind, name: key.name) : .alreadyExists(kind, name: key.name)
    }
    let allocations = try allocateAddressesAndPorts(
      for: key, &object, in: view, &context, &transaction)
    try runValidatingAdmission(
      object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations)
    transaction.addCompare(.object(key), modRevision: 0)
    transaction.put(key, object)
    transaction.writes += allocations
    if kind == .pod {
      try ServiceAccountAdmission.checkSecrets(of: object, replacing: nil, in: view)
    }
    try Self.enforceLimitsAndQuota(of: kind, object, replacing: nil, in: view, into: &transaction)
  }

  /// Returns a new object after defaults, mutating admission and validation.
  private func prepareObject(
    new json: JSONObject, of kind: Kind, in view: ClusterView, _ context: inout PlanContext,
    _ transaction: inout ObjectTransaction
  ) throws(WriteRejection) -> JSONObject {
    let rules = KindRules[kind]
    let attempt = WriteAttempt(operation: .create, kind: kind)
    let admission = context.admission
    var object = try Self.withSystemFields(json, of: kind, rules, in: view, &context)
    try requireActiveNamespace(of: kind, object, in: view, into: &transaction)
    Self.setDefaults(ofNew: &object, kind, rules)
    Self.updateManagedFields(context, from: nil, to: &object, of: kind)
    try runBuiltInMutatingAdmission(new: &object, kind, rules, in: view, &context.random)
    let sent = object
    try runMutatingAdmission(
      &object, attempt, in: view, admission, notes: &transaction.warningsAndAnnotations
    ) {
      patched throws(WriteRejection) in
      try Self.restoreSystemFields(ofNew: sent, in: &patched)
      Self.setDefaults(ofNew: &patched, kind, rules)
    } readmit: { patched throws(WriteRejection) in
      try runBuiltInMutatingAdmission(new: &patched, kind, rules, in: view, &context.random)
    }
    if json.metadata.name.isEmpty {
      Self.regenerateName(in: &object, since: sent, kind, in: view, &context.random)
    }
    rules.completion(&object)
    rules.newStatus(&object)
    object = object.inSerializedForm(of: kind)
    let apiVersion = context.manager?.apiVersion
    let errors = Validation.errors(inNew: object, of: kind, rules, sentAs: apiVersion)
    guard errors.isEmpty else { throw .invalid(kind, name: object.metadata.name, errors) }
    return object
  }

  /// Returns the object with its type, name, uid and creation time set.
  private static func withSystemFields(
    _ json: JSONObject, of kind: Kind, _ rules: KindRules, in view: ClusterView,
    _ context: inout PlanContext
  ) throws(WriteRejection) -> JSONObject {
    var object = json
    try setTypeMeta(of: kind, in: &object)
    try FieldTypeCheck.check(object, of: kind)
    var meta = object.metadata
    if meta.name.isEmpty, !meta.generateName.isEmpty {
      meta.name = generateUnusedName(kind, for: meta, in: view, &context.random)
    }
    for name in clearedOnCreate { meta.json[name] = nil }
    meta.uid = ObjectNameGenerator.generateUID(&context.random)
    meta.creationTimestamp = context.now
    meta.generation = rules.countsGenerations ? 1 : 0
    object.metadata = meta
    return object
  }

  private static let clearedOnCreate = [
    "resourceVersion", "deletionTimestamp", "deletionGracePeriodSeconds", "selfLink",
  ]

  /// Restores the system fields after a webhook, which may rename a new object but not change its
  /// namespace or system fields.
  private static func restoreSystemFields(
    ofNew sent: JSONObject, in object: inout JSONObject
  ) throws(WriteRejection) {
    let (before, namespace) = (sent.metadata, object.metadata.namespace)
    if !namespace.isEmpty, !namespace.hasSameBytes(of: before.namespace) {
      throw .badRequest(
        "the namespace of the provided object does not match the namespace sent on the request")
    }
    object.editMember("metadata") { meta in
      for name in clearedOnCreate + ["namespace", "uid", "creationTimestamp", "generation"] {
        meta[name] = before.json[name]
      }
    }
  }

  /// Generates the name again if a webhook has changed `generateName` but not the name.
  private static func regenerateName(
    in object: inout JSONObject, since sent: JSONObject, _ kind: Kind, in view: ClusterView,
    _ random: inout PRNG
  ) {
    let (meta, before) = (object.metadata, sent.metadata)
    guard !meta.generateName.isEmpty, meta.generateName != before.generateName,
      meta.name == before.name
    else { return }
    object.metadata.name = generateUnusedName(kind, for: meta, in: view, &random)
  }

  private static func setDefaults(ofNew object: inout JSONObject, _ kind: Kind, _ rules: KindRules)
  {
    rules.defaults(&object)
    // Empty fields are dropped afterwards, because an explicitly empty list gets no default.
    object = EmptyFieldRemover.removingEmptyFields(from: object, of: kind)
  }

  /// Runs the built-in mutating admission plugins, which are idempotent.
  private func runBuiltInMutatingAdmission(
    new object: inout JSONObject, _ kind: Kind, _ rules: KindRules, in view: ClusterView,
    _ random: inout PRNG
  ) throws(WriteRejection) {
    if kind == .pod, hasServiceAccounts,
      let rejection = ServiceAccountAdmission.admitNewPod(
        &object[as: CoreV1.Pod.self], in: view, &random)
    {
      throw rejection
    }
    rules.admission(&object)
    if let rejection = rules.clusterAdmission(&object, view) { throw rejection }
  }

  /// Runs the validating plugins LimitRanger and PersistentVolumeClaimResize, and charges
  /// ResourceQuota.
  static func enforceLimitsAndQuota(
    of kind: Kind, _ object: JSONObject, replacing old: JSONObject?, in view: ClusterView,
    into transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    guard kind.isNamespaced, old == nil || QuotaAdmission.chargesUpdates(of: kind) else { return }
    if let old, object["spec"] == old["spec"] { return }
    let name = object.metadata.name
    if let reason = LimitRangeAdmission.violation(about: object, of: kind, in: view) {
      throw .forbidden(kind, name: name, reason: reason)
    }
    if kind == .persistentVolumeClaim, let old,
      let reason = ClaimResizeAdmission.rejectionReason(object, replacing: old, in: view)
    {
      throw .forbidden(kind, name: name, reason: reason)
    }
    let admission = QuotaAdmission(kind: kind, object: object, old: old, view: view)
    try admission.addUsageUpdates(into: &transaction)
  }

  /// The maximum number of attempts to generate an unused name (apiserver registry.Store.Create).
  private static let nameAttemptsMax = 8

  /// Returns a generated name that no cached object has, or the last attempt if all are in use.
  private static func generateUnusedName(
    _ kind: Kind, for meta: MetaV1.ObjectMeta, in view: ClusterView, _ random: inout PRNG
  ) -> String {
    let namespace = kind.isNamespaced ? meta.namespace : ""
    var name = ObjectNameGenerator.generateName(meta.generateName, &random)
    guard kind.isNamespaced != namespace.isEmpty else { return name }
    for _ in 1..<nameAttemptsMax
    where view[ObjectKey(kind, namespace: namespace, name: name)] != nil {
      name = ObjectNameGenerator.generateName(meta.generateName, &random)
    }
    return name
  }

  /// Sets `apiVersion` and `kind` as the first fields. Rejects an object of another kind.
  private static func setTypeMeta(of kind: Kind, in object: inout JSONObject) throws(WriteRejection)
  {
    let apiVersion = object["apiVersion"]?.string ?? kind.apiVersion
    let name = object["kind"]?.string ?? kind.name
    guard apiVersion == kind.apiVersion, name == kind.name else {
      throw .badRequest(
        "\(apiVersion), Kind=\(name) cannot be handled as a \(kind.apiVersion), Kind=\(kind.name)")
    }
    guard object["apiVersion"] == nil || object["kind"] == nil else { return }
    var members = [
      JSONObject.Member(name: "apiVersion", value: .string(apiVersion)),
      JSONObject.Member(name: "kind", value: .string(name)),
    ]
    members += object.without("apiVersion", "kind").members
    object = JSONObject(members)
  }

  /// Rejects a create in a missing or terminating namespace. The Txn compares the namespace, so it
  /// fails if the namespace starts terminating concurrently.
  private func requireActiveNamespace(
    of kind: Kind, _ object: JSONObject, in view: ClusterView,
    into transaction: inout ObjectTransaction
  ) throws(WriteRejection) {
    let name = object.metadata.namespace
    guard kind.isNamespaced, !name.isEmpty else { return }
    guard let namespace = view[ObjectKey(.namespace, name: name)] else {
      throw .notFound(.namespace, name: name)
    }
    guard !Self.isTerminating(namespace) else {
      throw .namespaceTerminating(kind, name: object.metadata.name, namespace: name)
    }
    transaction.addCompare(namespace.key, modRevision: namespace.modRevision)
  }

  static func isTerminating(_ namespace: StoredObject) -> Bool {
    namespace.meta.isBeingDeleted || CoreV1.Namespace(namespace).status.phase == "Terminating"
  }

  private static func key(of kind: Kind, _ object: JSONObject) -> ObjectKey {
    let meta = object.metadata
    return ObjectKey(kind, namespace: kind.isNamespaced ? meta.namespace : "", name: meta.name)
  }
}
