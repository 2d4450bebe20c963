import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry

extension WriteRequest {
  mutating func handleCreate(_ exchange: inout RequestState) throws(APIStatus) -> HandlerAction {
    let options = try WriteOptions(exchange)
    var object = try decodeBody(&exchange, options)
    try ensureNamespace(&object)
    if target.kind == .pod {
      try NodeRestriction(exchange.user, serving)?.check(newPod: CoreV1.Pod(object))
    }
    if shouldWaitForServiceAccount(object, exchange) {
      return .waitUntil(
        revision: serving.revision + 1,
        until: exchange.arrived.instant + ObjectRegistry.accountWait)
    }
    if options.isDryRun { object.metadata.resourceVersion = "" }
    let transaction = try makeTransaction(
      [createIntent(of: object, exchange)], manager: fieldManager(options))
    return try commitAndRespond(
      exchange, transaction, isDryRun: options.isDryRun, .mainResource, .created)
  }

  /// Whether a pod should wait for its service account, which may be created shortly.
  private func shouldWaitForServiceAccount(_ object: JSONObject, _ exchange: RequestState) -> Bool {
    serving.instant < exchange.arrived.instant + ObjectRegistry.accountWait
      && WriteHandler.makeRegistry(serving.settings)
        .missingServiceAccount(of: object, target.kind, in: target.namespace, serving.view) != nil
  }

  /// Returns the intent that creates the object in its storage version. A CertificateSigningRequest
  /// gets the requester's identity, whatever its body contains (registry/certificates/certificates
  /// PrepareForCreate).
  func createIntent(of object: JSONObject, _ exchange: RequestState) -> WriteIntent {
    var object = KindVersionConverter.convertForStorage(object, of: target.kind)
    if target.kind == .certificateSigningRequest, let user = exchange.user {
      object.editMember("spec") { spec in
        spec["username"] = .string(user.name)
        spec["uid"] = user.uid.isEmpty ? Optional.none : .string(user.uid)
        spec["groups"] = .strings(user.groups)
        spec["extra"] = user.json["extra"]
      }
    }
    return .create(target.kind, object)
  }

  mutating func handleUpdate(
    _ exchange: inout RequestState, _ aspect: ObjectPart = .mainResource
  ) throws(APIStatus) -> HandlerAction {
    let options = try WriteOptions(exchange)
    var object = try decodeBody(&exchange, options, aspect)
    try ensureNamespace(&object)
    try checkName(object)
    let metadata = object.metadata
    guard let current else {
      guard aspect == .mainResource else {
        throw APIStatus(.notFound(target.kind, name: target.name))
      }
      return try createByUpdate(exchange, options, object, metadata.uid)
    }
    try checkUID(metadata.uid, current.meta.uid)
    try checkResourceVersion(metadata.resourceVersion)
    let transaction = try makeTransaction(
      [aspect.writeIntent(from: current, to: object, target)],
      manager: fieldManager(options, aspect))
    return try commitAndRespond(exchange, transaction, isDryRun: options.isDryRun, aspect)
  }

  private mutating func createByUpdate(
    _ exchange: RequestState, _ options: WriteOptions, _ object: JSONObject, _ uid: String
  ) throws(APIStatus) -> HandlerAction {
    guard UpdateRules.createOnUpdateKinds.contains(target.kind) else {
      throw APIStatus(.notFound(target.kind, name: target.name))
    }
    try checkUID(uid, "")
    try checkMayCreate(exchange)
    var object = object
    object.metadata.resourceVersion = ""
    let transaction = try makeTransaction(
      [createIntent(of: object, exchange)], manager: fieldManager(options))
    return try commitAndRespond(
      exchange, transaction, isDryRun: options.isDryRun, .mainResource, .created)
  }

  /// An update or apply that creates an object also requires the `create` permission.
  func checkMayCreate(_ exchange: RequestState) throws(APIStatus) {
    guard let user = exchange.user, !user.isMaster else { return }
    var attributes = Authorization.attributes(of: exchange.info)
    attributes.verb = RequestInfo.Verb.create.rawValue
    try Authorization.requirePermission(user, may: attributes, serving)
  }

  // MARK: - Bodies

  func decodeBody(
    _ exchange: inout RequestState, _ options: WriteOptions, _ aspect: ObjectPart = .mainResource
  ) throws(APIStatus) -> JSONObject {
    let reader = RequestBodyDecoder(
      kind: aspect.bodyKind(target), validation: options.fieldValidation)
    let decoded = try reader.decode(exchange.request)
    exchange.warnings += decoded.warnings
    return decoded.object
  }

  /// Sets the object's namespace from the path (rest.EnsureObjectNamespaceMatchesRequestNamespace).
  func ensureNamespace(_ object: inout JSONObject) throws(APIStatus) {
    let specified = object.metadata.namespace
    guard specified != target.namespace else { return }
    guard specified.isEmpty || target.namespace.isEmpty else {
      throw .badRequest(
        "the namespace of the provided object does not match the namespace sent on the request")
    }
    object.metadata.namespace = target.namespace
  }

  func checkName(_ object: JSONObject) throws(APIStatus) {
    let specified = object.metadata.name
    guard specified != target.name else { return }
    guard !specified.isEmpty else {
      throw .badRequest(
        "the name of the object (\(target.name) based on URL) was undeterminable: "
          + "name must be provided")
    }
    throw .badRequest(
      "the name of the object (\(specified)) does not match the name on the URL (\(target.name))")
  }

  /// A uid in the body is a precondition.
  private func checkUID(_ specified: String, _ current: String) throws(APIStatus) {
    guard !specified.isEmpty, specified != current else { return }
    throw APIStatus(
      .conflict(
        target.kind, name: target.name,
        reason: "StorageError: invalid object, Code: 4, Key: "
          + StoreKey.object(target.key).bytes.text
          + ", ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: "
          + "UID in precondition: \(specified), UID in object meta: \(current)"))
  }

  /// Validates the resourceVersion, which some kinds require for an update.
  private func checkResourceVersion(_ specified: String) throws(APIStatus) {
    func invalid(_ value: String, _ detail: String) -> APIStatus {
      let error = FieldError(
        path: "metadata.resourceVersion", type: .invalid, value: value, detail: detail)
      return APIStatus(.invalid(target.kind, name: target.name, [error]))
    }
    if !specified.isEmpty, UInt64(specified) == nil {
      let quoted = "\"\(specified)\""
      throw invalid(quoted, "strconv.ParseUint: parsing \(quoted): invalid syntax")
    }
    if specified.isEmpty || specified == "0", !UpdateRules.allowsUnconditionalUpdate(target.kind) {
      throw invalid("0x0", "must be specified for an update")
    }
  }
}

/// The PUT rules of each kind (AllowCreateOnUpdate and AllowUnconditionalUpdate in Kubernetes'
/// strategies).
enum UpdateRules {
  static let createOnUpdateKinds: Set<Kind> = [
    .clusterRole, .clusterRoleBinding, .endpoints, .event, .lease, .limitRange, .role,
    .roleBinding, .service,
  ]

  private static let conditional: Set<String> = [
    "apiservices", "csidrivers", "csinodes", "csistoragecapacities", "customresourcedefinitions",
    "flowschemas", "leases", "mutatingadmissionpolicies", "mutatingadmissionpolicybindings",
    "mutatingwebhookconfigurations", "poddisruptionbudgets",
    "prioritylevelconfigurations", "runtimeclasses", "validatingadmissionpolicies",
    "validatingadmissionpolicybindings", "validatingwebhookconfigurations", "volumeattachments",
  ]

  /// Whether a PUT without a resourceVersion replaces the current object.
  static func allowsUnconditionalUpdate(_ kind: Kind) -> Bool {
    !kind.isCustom && !conditional.contains(kind.directory)
  }
}
