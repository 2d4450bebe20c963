import Base
import CEL
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// The webhook responses that one request has received so far.
///
/// The handler runs again after each wait. With the same time and random seed it generates the same
/// UID and name, so its AdmissionReviews are identical and match the recorded responses.
struct AdmissionProgress: Sendable {
  let now: WallTime
  let seed: UInt64
  var responses = WebhookResponses()
  var inFlight: [PendingCall] = []
  /// The in-flight call to a CRD's conversion webhook.
  var converting: (call: ConversionCall, conversion: ConversionWebhookCall)?
  /// The warnings from admitting a request body that is not stored, such as an Eviction. Nil until
  /// the body is admitted.
  var documentWarnings: [String]?

  struct PendingCall: Sendable {
    let call: WebhookCall
    let uid: String
    let outboundCall: OutboundCall

    func response(from outcome: OutboundCall.Outcome) -> WebhookResponse {
      do { return WebhookResponse(try outboundCall.body(of: outcome), to: call, uid: uid) } catch {
        return .callFailed(error.text)
      }
    }
  }
}

extension RequestState {
  /// Returns the context for one attempt of a write, with all webhook responses so far. `writer` is
  /// the user that admission sees.
  mutating func admissionContext(
    as writer: UserInfo, _ serving: ServerContext, _ context: inout PlanContext
  ) -> PlanContext {
    var progress = admission ?? AdmissionProgress(now: context.now, seed: context.random.next())
    if case .called(let outcomes)? = shellResponse(to: .call(progress.inFlight.map(\.outboundCall)))
    {
      for (pending, outcome) in zip(progress.inFlight, outcomes) {
        progress.responses.record(pending.response(from: outcome), to: pending.call)
      }
      progress.inFlight = []
    }
    if let (call, conversion) = progress.converting,
      let shellResponse = shellResponse(to: conversion.shellRequest)
    {
      do {
        let object = try conversion.convertedObjects(in: shellResponse)[0]
        progress.responses.conversions[call] = .success(
          call.version.custom?.convertedToThisVersion(object) ?? object)
      } catch {
        progress.responses.conversions[call] = .failure(AdmissionDenial(status: error.json))
      }
      progress.converting = nil
    }
    admission = progress
    // A deletion uses the current time, because a pod's grace period must not elapse during webhook
    // calls. This is safe, because AdmissionReviews do not contain the deletion time.
    let isDeletion = info.verb == .delete || info.verb == .deletecollection
    var fixed = PlanContext(
      now: isDeletion ? context.now : progress.now, random: PRNG(seed: progress.seed))
    fixed.admission.user = writer.json
    fixed.admission.server = AdmissionContext.ServerInputs(
      responses: progress.responses, authorizer: Self.authorizer(for: writer, serving))
    return fixed
  }

  /// Returns the webhook calls that a write is waiting for, or throws its rejection. If there are
  /// calls, `admissionContext` must have been called for this request.
  mutating func handleRejection(
    after rejection: WriteRejection, _ serving: ServerContext, random: inout PRNG
  ) throws(APIStatus) -> HandlerAction {
    guard rejection.isWaitingForWebhook else { throw APIStatus(rejection) }
    // With a stale cache, a webhook would see an outdated object and then be called again.
    guard isFresh else { return .refresh }
    if case .awaitsWebhooks(let calls) = rejection {
      return callWebhooks(calls, serving, random: &random)
    }
    guard case .awaitsConversion(let call) = rejection, let custom = call.version.custom else {
      preconditionFailure("only custom objects are converted by a webhook")
    }
    let conversion = try ConversionWebhookCall(
      [call.object], to: custom.apiVersion, by: custom.definition, in: serving.view, random: &random
    )
    admission?.converting = (call, conversion)
    return .callShell(conversion.shellRequest)
  }

  private mutating func callWebhooks(
    _ calls: [WebhookCall], _ serving: ServerContext, random: inout PRNG
  ) -> HandlerAction {
    var pendingCalls: [AdmissionProgress.PendingCall] = []
    for call in calls {
      do {
        var outboundCall = try OutboundCall(
          clientConfig: call.clientConfig, timeoutSeconds: call.timeoutSeconds, in: serving.view,
          random: &random)
        let uid = ObjectNameGenerator.generateUID(&random)
        outboundCall.body = call.admissionReviewBody(uid: uid)
        pendingCalls.append(.init(call: call, uid: uid, outboundCall: outboundCall))
      } catch {
        admission?.responses.record(.callFailed(error.text), to: call)
      }
    }
    admission?.inFlight = pendingCalls
    return .callShell(.call(pendingCalls.map(\.outboundCall)))
  }

  mutating func record(_ notes: AdmissionWarningsAndAnnotations) {
    warnings += notes.warnings
    auditAnnotations.merge(notes.auditAnnotations) { _, latest in latest }
  }

  private static func authorizer(for writer: UserInfo, _ serving: ServerContext)
    -> AuthorizerQuery.Authorizer
  {
    { [access = serving.access] query in
      let account = query.account.map {
        UserInfo(
          name: UserInfo.serviceAccountName($0.namespace, $0.name),
          groups: UserInfo.serviceAccountGroups($0.namespace))
      }
      let resource = AccessAttributes.ResourceAttributes(
        group: query.group, plural: query.resource, subresource: query.subresource,
        namespace: query.namespace, name: query.name)
      let target = query.path.map(AccessAttributes.RequestTarget.path) ?? .resource(resource)
      return access.allowReason(account ?? writer, may: AccessAttributes(verb: query.verb, target))
    }
  }
}

extension WriteRejection {
  var isWaitingForWebhook: Bool {
    switch self {
    case .awaitsWebhooks, .awaitsConversion: true
    case .invalid, .badRequest, .forbidden, .namespaceTerminating, .notFound, .alreadyExists,
      .beingDeleted, .conflict, .failed, .denied, .needsAPIServer:
      false
    }
  }
}

extension APIStatus.Details {
  init(_ json: JSONObject) {
    self.init(
      name: json["name"]?.string ?? "", group: json["group"]?.string ?? "",
      kind: json["kind"]?.string ?? "")
    uid = json["uid"]?.string ?? ""
    retryAfterSeconds = json["retryAfterSeconds"]?.int64 ?? 0
    causes = (json["causes"]?.array ?? []).map { cause in
      APIStatus.Cause(
        reason: cause["reason"]?.string ?? "", message: cause["message"]?.string ?? "",
        field: cause["field"]?.string ?? "")
    }
  }
}
