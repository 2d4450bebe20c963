import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry

/// Runs webhooks and policies on a `WriteStep` from a component or `keelson apply`, and responds
/// with the resulting Txn. See `DelegatedAdmissionRequest`.
///
/// No role grants this path. Its responses contain complete objects, so it is limited to users who
/// can already read them in the store.
enum ComponentWriteAdmission {
  private static let controllerManager = "system:kube-controller-manager"
  private static let scheduler = "system:kube-scheduler"
  private static let schedulersKinds: Set<Kind?> = [
    .event, .persistentVolume, .persistentVolumeClaim, .pod, .podDisruptionBudget,
  ]

  static func handleRequest(
    _ exchange: inout RequestState, _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction {
    guard let user = exchange.user else { preconditionFailure("the request is authenticated") }
    let attributes = Authorization.attributes(of: exchange.info)
    guard user.isMaster || user.name == controllerManager || user.name == scheduler else {
      throw Authorization.forbidden(user, attributes)
    }
    guard exchange.info.verb == .post else { throw .methodNotAllowed }
    // Refresh the cache, so that it contains everything that the writer has seen.
    guard exchange.isFresh else { return .refresh }
    let step: DelegatedAdmissionRequest.ParsedRequest
    do {
      step = try DelegatedAdmissionRequest.ParsedRequest(exchange.request.body, in: serving.view)
    } catch {
      throw APIStatus(error)
    }
    guard let intents = step.intents else { return respond(nil) }
    let isScheduler = user.name == scheduler && !user.isMaster
    guard !isScheduler || intents.allSatisfy({ schedulersKinds.contains($0.objectKind) }) else {
      throw Authorization.forbidden(
        user, attributes, "the scheduler may not write objects of this kind")
    }
    let writer = step.registry.writer
    var fixed = exchange.admissionContext(
      as: isScheduler || writer == "keelson" ? user : UserInfo(writer: writer), serving, &context)
    fixed.manager = step.manager
    defer { exchange.record(fixed.admission.warningsAndAnnotations) }
    do {
      return respond(
        try step.registry.transaction(for: WriteStep(intents), in: serving.view, context: &fixed))
    } catch {
      return try exchange.handleRejection(after: error, serving, random: &context.random)
    }
  }

  private static func respond(_ transaction: ObjectTransaction?) -> HandlerAction {
    let body = DelegatedAdmissionRequest.AdmissionOutcome.responseBody(of: transaction)
    return .respond(APIResponse(.ok, ["content-type": "application/json"], body: body))
  }
}

extension UserInfo {
  /// Creates the same user that the reconciler has when it evaluates policies locally.
  fileprivate init(writer: String) {
    let json = ObjectRegistry.userInfo(of: writer)
    self.init(
      name: json["username"]?.string ?? "",
      groups: (json["groups"]?.array ?? []).compactMap(\.string))
  }
}
