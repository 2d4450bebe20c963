import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// Handles POST, PUT, PATCH and DELETE.
///
/// Each verb reads the object from the cache, has the registry build a Txn, and responds with the
/// Txn's result. If the Txn's compares fail, the handler runs again with a newer cache.
enum WriteHandler {
  static func makeRegistry(_ settings: APISettings) -> ObjectRegistry {
    var registry = ObjectRegistry(writer: "keelson-apiserver")
    registry.hasServiceAccounts = settings.hasServiceAccounts
    return registry
  }

  static func handleRequest(
    _ exchange: inout RequestState, _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction {
    if let requested = exchange.info.resource, requested.resource?.kind.name == "Binding" {
      return try handleBinding(requested, &exchange, serving, &context)
    }
    let target = try WriteTarget(exchange.info)
    let representation = try ResponseFormat(exchange, of: responseContentKind(of: exchange.info))
    var write = WriteRequest(
      target: target, representation: representation, serving: serving, context: context)
    try write.prepareAdmission(&exchange)
    defer { exchange.record(write.context.admission.warningsAndAnnotations) }
    do { return try dispatch(of: &write, &exchange) } catch {
      guard let pendingWebhook = write.pendingWebhook else { throw error }
      return try exchange.handleRejection(after: pendingWebhook, serving, random: &context.random)
    }
  }

  private static func dispatch(
    of write: inout WriteRequest, _ exchange: inout RequestState
  ) throws(APIStatus) -> HandlerAction {
    if let verdict = try write.convertStoredObject(&exchange) { return verdict }
    let subresource = exchange.info.resource?.subresource ?? ""
    let verdict =
      switch exchange.info.verb {
      case _ where !subresource.isEmpty: try write.handleSubresource(subresource, &exchange)
      case .create: try write.handleCreate(&exchange)
      case .update: try write.handleUpdate(&exchange)
      case .patch: try write.handlePatch(&exchange)
      case .delete: try write.handleDelete(&exchange)
      case .deletecollection: try write.deleteCollection(&exchange)
      case .get, .list, .watch, .post, .put, .head, .options: throw APIStatus.noSuchPath
      }
    exchange.warnings += write.warnings
    return verdict
  }

  private static func responseContentKind(of info: RequestInfo) -> ResponseFormat.ContentKind {
    if ["binding", "eviction"].contains(info.resource?.subresource) { return .document }
    return info.verb == .deletecollection ? .list : .object
  }

  /// POST to `bindings`: the body names the pod.
  private static func handleBinding(
    _ requested: RequestInfo.ResourceRequest, _ exchange: inout RequestState,
    _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction {
    guard exchange.info.verb == .create, requested.name.isEmpty, !requested.namespace.isEmpty else {
      throw .methodNotAllowed
    }
    let reader = RequestBodyDecoder(kind: .bindingBody, validation: .ignore)
    let binding = try reader.decode(exchange.request).object
    let target = WriteTarget(podOf: binding, namespace: requested.namespace)
    var write = WriteRequest(
      target: target, representation: try ResponseFormat(exchange, of: .document),
      serving: serving, context: context)
    write.context.admission.isExempt = true
    return try write.bindPod(&exchange)
  }
}

/// The state for handling one write request against one revision of the cache.
struct WriteRequest {
  let target: WriteTarget
  let representation: ResponseFormat
  let serving: ServerContext
  var context: PlanContext
  /// The warnings for writes that the registry accepted. Rejected writes get none.
  private(set) var warnings: [String] = []
  private(set) var pendingWebhook: WriteRejection?
  /// Whether the client writes a Scale, which webhooks and policies then see.
  var admitsAsScale = false

  /// The current custom object, converted to the version in the path.
  var convertedCurrent: StoredObject?

  /// The object that the path names, from the cache.
  var current: StoredObject? { convertedCurrent ?? serving.view[target.key] }

  /// Returns `current`, or throws 404.
  func requireExistingObject() throws(APIStatus) -> StoredObject {
    guard let current else { throw APIStatus(.notFound(target.kind, name: target.name)) }
    return current
  }

  /// Returns the registry's Txn for these intents, attributed to a field manager.
  mutating func makeTransaction(
    _ intents: [WriteIntent], guards: [StepPrecondition] = [], manager: FieldManager?
  ) throws(APIStatus) -> ObjectTransaction {
    context.manager = manager
    do throws(WriteRejection) {
      let intents = admitsAsScale ? try admitAsScaleUpdate(intents) : intents
      let transaction = try WriteHandler.makeRegistry(serving.settings).transaction(
        for: WriteStep(intents, guards: guards), in: serving.view, context: &context)
      for intent in intents {
        warnings +=
          WriteWarnings.contentWarnings(of: intent) + AnnotationWarnings.warnings(of: intent)
      }
      return transaction
    } catch {
      if error.isWaitingForWebhook { pendingWebhook = error }
      throw APIStatus(error)
    }
  }

  /// Commits a transaction, and responds with the object that the path names.
  ///
  /// No-op writes and dry runs respond only from an up-to-date cache.
  func commitAndRespond(
    _ exchange: RequestState, _ transaction: ObjectTransaction, isDryRun: Bool,
    _ aspect: ObjectPart = .mainResource, _ status: StatusCode = .ok
  ) throws(APIStatus) -> HandlerAction {
    let responder = WriteResponseBuilder(
      representation: representation, target: target, objectPart: aspect, status: status,
      now: serving.now)
    guard !transaction.writes.isEmpty else {
      guard exchange.isFresh, let current else { return .refresh }
      return .respond(responder.response(current))
    }
    guard let written = transaction.writtenObjects.first(where: { $0.key.kind == target.kind })
    else {
      preconditionFailure("a write of an object writes it")
    }
    try serving.unreadable.requireNoUnreadableKeys(transaction)
    // Dry runs get the same checks as real writes. A deletion grants no permissions.
    if exchange.info.verb != .delete, let user = exchange.user {
      try PrivilegeEscalationCheck.requireNoEscalation(transaction, by: user, serving)
      try NodeRestriction(user, serving)?.admitTransaction(transaction)
      if target.kind == .certificateSigningRequest {
        try SigningAdmission(user: user, serving: serving).admitWrite(
          written.json, written.key, aspect)
      }
    }
    if isDryRun {
      guard exchange.isFresh else { return .refresh }
      let revision = serving.view[written.key]?.modRevision ?? 0
      return .respond(responder.response(written, revision: revision))
    }
    return .commit(
      PendingCommit(
        transaction, then: .respond { revision in responder.response(written, revision: revision) })
    )
  }

  func fieldManager(_ options: WriteOptions, _ aspect: ObjectPart = .mainResource) -> FieldManager {
    FieldManager(
      name: options.fieldManager, operation: .update, apiVersion: target.served.apiVersion,
      subresource: aspect.rawValue)
  }
}
