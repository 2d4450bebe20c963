import Base
public import JSON
import ObjectRules
import Objects
public import ReconcilerKit

extension ObjectRegistry {
  /// One write of one object, as seen by admission.
  struct WriteAttempt {
    let operation: AdmissionRequest.Operation
    let kind: Kind
    var old: StoredObject?
    var subresource = ""
    /// The operation's options, for a writer that is not an API client.
    var options = JSONObject()
  }

  /// Runs the mutating policies and webhooks, and returns whether they changed the object. See
  /// `AdmissionChain.runMutatingAdmission` for the two edit closures.
  @discardableResult func runMutatingAdmission(
    _ object: inout JSONObject, _ attempt: WriteAttempt, in view: ClusterView,
    _ context: AdmissionContext, notes: inout AdmissionWarningsAndAnnotations,
    applyDefaults: AdmissionChain.Edit,
    readmit: AdmissionChain.Edit = { _ in }
  ) throws(WriteRejection) -> Bool {
    // Patches rely on the fields that Go always encodes, such as an empty `status`.
    guard view.admission.mutates,
      var chain = makeAdmissionChain(
        attempt, object.inSerializedForm(of: attempt.kind), in: view, context)
    else { return false }
    let before = chain.request.object
    let mutated = try chain.runMutatingAdmission(
      notes: &notes,
      applyDefaults: { patched throws(WriteRejection) in
        try applyDefaults(&patched)
        patched = patched.inSerializedForm(of: attempt.kind).withResourceVersion(of: attempt.old)
      }, readmit: readmit)
    guard let mutated, mutated != before else { return false }
    object = mutated.withResourceVersion(of: nil)
    return true
  }

  /// Validates the final object with Pod Security, the policies and the validating webhooks.
  func runValidatingAdmission(
    _ object: JSONObject, _ attempt: WriteAttempt, in view: ClusterView,
    _ context: AdmissionContext, notes: inout AdmissionWarningsAndAnnotations
  ) throws(WriteRejection) {
    try PodSecurity.validate(object, attempt, in: view, notes: &notes)
    try NamespaceOptInAdmission.checkAnnotationsAllowed(object, attempt, in: view)
    try NamespaceOptInAdmission.checkRoleBindingAllowed(object, attempt, in: view)
    if attempt.kind == .ingress, let warning = IngressAnnotations.warning(for: object, in: view) {
      notes.warnings.append(warning)
    }
    if attempt.kind.isIngressOrGatewayClass {
      notes.warnings += [
        IngressClasses.warning(for: object), IngressClasses.defaultsWarning(for: object),
      ].compactMap(\.self)
    }
    try makeAdmissionChain(attempt, object, in: view, context)?.runValidatingAdmission(
      notes: &notes)
  }

  /// Admits a reconciler's binding as the Binding that a client would post. Returns the target node
  /// after mutation.
  func admitBinding(
    of pod: StoredObject, to node: String, in view: ClusterView, _ context: AdmissionContext,
    _ notes: inout AdmissionWarningsAndAnnotations
  ) throws(WriteRejection) -> String {
    guard !view.admission.isEmpty else { return node }
    let meta = pod.meta
    let binding: JSONValue = [
      "kind": "Binding", "apiVersion": "v1",
      "metadata": [
        "name": .string(meta.name), "namespace": .string(meta.namespace), "uid": .string(meta.uid),
      ],
      "target": ["kind": "Node", "name": .string(node)],
    ]
    let attempt = WriteAttempt(operation: .create, kind: .pod, subresource: "binding")
    var chain = makeAdmissionChain(attempt, binding.object, as: .binding, in: view, context)
    guard let admitted = try chain?.admitUnstoredObject(notes: &notes) else { return node }
    guard let name = admitted["target"]?["name"]?.string, !name.isEmpty else {
      throw .failed("target.name: Required value")
    }
    return name
  }

  func admitDeletion(
    of object: StoredObject, _ options: DeleteOptions, in view: ClusterView,
    _ context: AdmissionContext, _ notes: inout AdmissionWarningsAndAnnotations
  ) throws(WriteRejection) {
    guard !view.admission.isEmpty else { return }
    var attempt = WriteAttempt(
      operation: .delete, kind: Self.objectKey(of: object).kind, old: object)
    attempt.options = options.json
    var chain = makeAdmissionChain(attempt, nil, in: view, context)
    _ = try chain?.admitUnstoredObject(notes: &notes)
  }

  /// Returns the admission chain, or nil if no admission applies. `object` is nil for a deletion.
  func makeAdmissionChain(
    _ attempt: WriteAttempt, _ object: JSONObject?, as documentKind: Kind? = nil,
    in view: ClusterView, _ context: AdmissionContext
  ) -> AdmissionChain? {
    guard !view.admission.isEmpty, !context.isExempt else { return nil }
    let old = attempt.old?.versionedJSON
    let named = old ?? object ?? JSONObject()
    var request = AdmissionRequest(
      attempt.operation, context.server?.resource ?? Self.resolvedKind(attempt.kind, of: named))
    (request.subresource, request.documentKind) = (attempt.subresource, documentKind)
    let name = named.metadata.name
    if context.server?.isDeleteCollection != true { request.name = name }
    request.namespace = attempt.kind == .namespace ? name : named.metadata.namespace
    request.user = context.user ?? Self.userInfo(of: writer)
    request.options = context.server?.options ?? attempt.options
    request.isDryRun = request.options["dryRun"] != nil
    (request.object, request.oldObject) = (object?.withResourceVersion(of: attempt.old), old)
    var chain = AdmissionChain(request, in: view, server: context.server)
    chain?.cachedKinds = context.cachedKinds
    return chain
  }

  /// Returns the full kind. The key of a custom object has neither its version nor its kind name.
  private static func resolvedKind(_ kind: Kind, of object: JSONObject) -> Kind {
    guard kind.isCustom else { return kind }
    let version = (object["apiVersion"]?.string ?? "").split(byte: "/").last ?? ""
    return Kind(
      customGroup: kind.group, version: String(version), name: object["kind"]?.string ?? "",
      plural: kind.plural, isNamespaced: kind.isNamespaced)
  }

  /// Returns the user that webhooks and policies see for a writer that accesses the store directly.
  /// These are the users of a kubeadm cluster, because policies refer to them.
  public static func userInfo(of writer: String) -> JSONValue {
    let name: String
    var groups: [String] = []
    switch writer {
    case "keelson": (name, groups) = ("kubernetes-admin", ["system:masters"])
    case "default-scheduler": name = "system:kube-scheduler"
    default:
      name = "system:serviceaccount:kube-system:\(writer)"
      groups = ["system:serviceaccounts", "system:serviceaccounts:kube-system"]
    }
    return ["username": .string(name), "groups": .strings(groups + ["system:authenticated"])]
  }
}

extension Kind {
  fileprivate var isIngressOrGatewayClass: Bool {
    self == IngressClasses.kind || self == GatewayAPI.gatewayClass
  }
}

extension DeleteOptions {
  /// The equivalent meta/v1 DeleteOptions fields.
  public var json: JSONObject {
    var json = JSONObject()
    json["gracePeriodSeconds"] = gracePeriodSeconds.map(JSONValue.number)
    json["propagationPolicy"] = propagation.map { .string($0.rawValue) }
    return json
  }
}

extension AdmissionContext {
  /// Whether admission runs for a write that changes nothing. As in Kubernetes, it does for client
  /// requests. A reconciler would not have sent one.
  var admitsNoOpWrites: Bool { server?.options != nil && !isExempt }
}
