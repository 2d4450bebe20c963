import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry

/// Answers a component or `keelson apply` with the Txn for a step, after webhooks and policies have
/// been asked about it. See `DelegatedStep`.
///
/// No role grants this path. Its answers show whole objects, so it is for those only who can read
/// these objects in the store anyway.
enum DelegatedAdmission {
  private static let controllerManager = "system:kube-controller-manager"
  private static let scheduler = "system:kube-scheduler"
  private static let schedulersKinds: Set<Kind?> = [
    .event, .persistentVolume, .persistentVolumeClaim, .pod, .podDisruptionBudget,
  ]

  static func verdict(
    _ exchange: inout Exchange, _ serving: ServerContext, _ context: inout PlanContext
  ) throws(APIStatus) -> HandlerAction {
    guard let user = exchange.user else { preconditionFailure("who asks is known by now") }
    let attributes = Authorization.attributes(of: exchange.info)
    guard user.isMaster || user.name == controllerManager || user.name == scheduler else {
      throw Authorization.forbidden(user, attributes)
    }
    guard exchange.info.verb == .post else { throw .methodNotAllowed }
    // The view then holds all that the writer had seen.
    guard exchange.isFresh else { return .refresh }
    let step: DelegatedStep.Received
    do {
      step = try DelegatedStep.Received(exchange.request.body, in: serving.view)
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
    defer { exchange.record(fixed.admission.notes) }
    do {
      return respond(
        try step.registry.transaction(for: Step(intents), in: serving.view, context: &fixed))
    } catch {
      return try exchange.verdict(after: error, serving, random: &context.random)
    }
  }

  private static func respond(_ transaction: ObjectTransaction?) -> HandlerAction {
    let body = DelegatedStep.Outcome.body(of: transaction)
    return .respond(APIResponse(.ok, ["content-type": "application/json"], body: body))
  }
}

extension UserInfo {
  /// A reconciler is the same user here as where it judges policies in place.
  fileprivate init(writer: String) {
    let json = ObjectRegistry.user(of: writer)
    self.init(
      name: json["username"]?.string ?? "",
      groups: (json["groups"]?.array ?? []).compactMap(\.string))
  }
}
