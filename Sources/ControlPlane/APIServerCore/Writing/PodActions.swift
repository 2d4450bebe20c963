import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry

/// Handles the POST subresources of a pod, which are actions rather than desired state.
extension WriteRequest {
  // MARK: - Binding

  /// Handles `pods/NAME/binding`, and `bindings`, which names the pod in its body.
  mutating func bindPod(_ exchange: inout RequestState) throws(APIStatus) -> HandlerAction {
    let options = try WriteOptions(exchange)
    let binding = try decodeBindingOrEviction(.bindingBody, &exchange, options)
    let uid = binding.metadata.uid
    if !uid.isEmpty, let current, uid != current.meta.uid {
      throw APIStatus(
        .conflict(
          Kind(group: "", version: "v1", name: "", plural: "pods/binding", isNamespaced: true),
          name: target.name,
          reason: "Precondition failed: UID in precondition: \(uid), "
            + "UID in object meta: \(current.meta.uid)"))
    }
    let reference = CoreV1.ObjectReference(value: binding["target"])
    let (kind, node) = (reference.kind, reference.name)
    var errors: [FieldError] = []
    if !kind.isEmpty, kind != "Node" {
      errors.append(
        FieldError(
          path: "target.kind", type: .unsupported, value: "\"\(kind)\"",
          detail: #"supported values: "Node", "<empty>""#))
    }
    if node.isEmpty { errors.append(FieldError(path: "target.name", type: .required)) }
    guard errors.isEmpty else {
      let texts = errors.map(\.description)
      throw APIStatus(
        500, "", texts.count == 1 ? texts[0] : "[\(texts.joined(separator: ", "))]")
    }
    let transaction = try makeTransaction(
      [.bind(pod: requireExistingObject(), node: node)], manager: fieldManager(options))
    return commitBindingOrEviction(exchange, transaction, isDryRun: options.isDryRun)
  }

  /// Decodes a Binding or an Eviction, which must name the same pod as the path.
  private func decodeBindingOrEviction(
    _ kind: Kind, _ exchange: inout RequestState, _ options: WriteOptions
  ) throws(APIStatus) -> JSONObject {
    let reader = RequestBodyDecoder(kind: kind, validation: options.fieldValidation)
    let decoded = try reader.decode(exchange.request)
    exchange.warnings = decoded.warnings
    var object = decoded.object
    try ensureNamespace(&object)
    guard object.metadata.json["name"]?.string == target.name else {
      throw .badRequest("name in URL does not match name in \(kind.name) object")
    }
    return object
  }

  /// Commits the action and responds with a Status, because an action creates no object.
  private func commitBindingOrEviction(
    _ exchange: RequestState, _ transaction: ObjectTransaction, isDryRun: Bool
  ) -> HandlerAction {
    let success: JSONValue = [
      "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Success", "code": 201,
    ]
    let response = representation.response(.created, document: success.object ?? JSONObject())
    guard !isDryRun, !transaction.writes.isEmpty else {
      return exchange.isFresh ? .respond(response) : .refresh
    }
    var commit = PendingCommit(transaction, then: .respond { _ in response })
    // A drain evicts all pods of a node concurrently, and many of them update the same disruption
    // budget.
    commit.contendedKey = transaction.writes.map(\.key).first {
      $0.collection == .objects(.podDisruptionBudget)
    }
    return .commit(commit)
  }

  // MARK: - Eviction

  /// Deletes a pod if its disruption budget allows it.
  mutating func evictPod(_ exchange: inout RequestState) throws(APIStatus) -> HandlerAction {
    let options = try WriteOptions(exchange)
    let eviction = try decodeBindingOrEviction(.eviction, &exchange, options)
    let request = try DeleteRequest(MetaV1.DeleteOptions(value: eviction["deleteOptions"]))
    // A Txn cannot assert that a pod has no budget, so the cache must contain every budget.
    guard exchange.isFresh else { return .refresh }
    let pod = try requireExistingObject()
    try checkPreconditions(request, pod)
    let step: WriteStep
    do throws(VoluntaryEviction.Failure) {
      step = try VoluntaryEviction.step(
        evicting: pod, request.options, in: serving.view, at: serving.now)
    } catch {
      throw Self.status(of: error)
    }
    let transaction = try makeTransaction(step.intents, guards: step.preconditions, manager: nil)
    return commitBindingOrEviction(
      exchange, transaction, isDryRun: options.isDryRun || request.isDryRun)
  }

  private static func status(of rejection: VoluntaryEviction.Failure) -> APIStatus {
    switch rejection {
    case .severalBudgets:
      APIStatus(
        500, "",
        "This pod has more than one PodDisruptionBudget, which the eviction subresource does not "
          + "support.")
    case .unprocessed(let name):
      tooManyRequests(
        "The disruption budget \(name) is still being processed by the server.", after: 10)
    case .uncounted(let name, let reason):
      tooManyRequests(
        "The disruption budget \(name) does not allow evicting pods currently because it failed "
          + "sync: \(reason)", after: 0)
    case .backlog(let name):
      APIStatus(
        .forbidden(
          .podDisruptionBudget, name: name,
          reason: "DisruptedPods map too big - too many evictions not confirmed by PDB controller"))
    case .exhausted(let name, let desired, let healthy):
      tooManyRequests(
        "The disruption budget \(name) needs \(desired) healthy pods and has \(healthy) currently",
        after: 0)
    }
  }

  private static func tooManyRequests(_ cause: String, after seconds: Int64) -> APIStatus {
    var details = APIStatus.Details()
    details.causes = [APIStatus.Cause(reason: "DisruptionBudget", message: cause, field: "")]
    details.retryAfterSeconds = seconds
    return APIStatus(
      429, "TooManyRequests",
      "Cannot evict pod as it would violate the pod's disruption budget.", details)
  }
}

extension Kind {
  static let bindingBody = Kind(
    group: "", version: "v1", name: "Binding", plural: "bindings", isNamespaced: true)
  fileprivate static let eviction = Kind(
    group: "policy", version: "v1", name: "Eviction", plural: "evictions", isNamespaced: true)
}
