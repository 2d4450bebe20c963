import Base
import CEL
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// Holds the answers that webhooks have given to one request, between its waits for them.
///
/// The handler runs anew after each wait. With the same time and the same random numbers it makes
/// the same uid and the same generated name, so its reviews are the same and find their answers.
struct AdmissionProgress: Sendable {
  let now: WallTime
  let seed: UInt64
  var responses = WebhookResponses()
  /// The shell is making these calls.
  var inFlight: [PendingCall] = []
  /// The shell is making this call to a definition's webhook.
  var converting: (call: ConversionCall, conversion: Conversion)?
  /// Admission has taken the request's own document, and has given these warnings.
  var documentWarnings: [String]?

  struct PendingCall: Sendable {
    let call: WebhookCall
    let uid: String
    let outboundCall: OutboundCall

    func response(from outcome: OutboundCall.Outcome) -> WebhookResponse {
      do {
        return WebhookResponse(try outboundCall.body(of: outcome), to: call, uid: uid)
      } catch {
        return .callFailed(error.text)
      }
    }
  }
}

extension Exchange {
  /// Returns the context for one run of a write, with all that webhooks have answered so far.
  /// `writer` is whom admission is to see.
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
        let object = try conversion.objects(in: shellResponse)[0]
        progress.responses.conversions[call] = .success(
          call.version.custom?.converted(object) ?? object)
      } catch {
        progress.responses.conversions[call] = .failure(Denial(status: error.json))
      }
      progress.converting = nil
    }
    admission = progress
    // A deletion's time is in no review, and a pod's grace must not pass while webhooks are asked.
    let isDeletion = info.verb == .delete || info.verb == .deletecollection
    var fixed = PlanContext(
      now: isDeletion ? context.now : progress.now, random: PRNG(seed: progress.seed))
    fixed.admission.user = writer.json
    fixed.admission.server = AdmissionContext.Server(
      responses: progress.responses, authorizer: Self.authorizer(for: writer, serving))
    return fixed
  }

  /// Has the calls made that a write waits for, or throws what has refused it. `admissionContext`
  /// has run for this exchange if there are any.
  mutating func verdict(
    after rejection: Rejection, _ serving: ServerContext, random: inout PRNG
  ) throws(APIStatus) -> HandlerAction {
    guard rejection.isWaitingForWebhook else { throw APIStatus(rejection) }
    // From an older view, a webhook would be shown an object that is no more, and then be asked
    // again.
    guard isFresh else { return .refresh }
    if case .awaitsWebhooks(let calls) = rejection {
      return callWebhooks(calls, serving, random: &random)
    }
    guard case .awaitsConversion(let call) = rejection, let custom = call.version.custom else {
      preconditionFailure("only custom objects are converted by a webhook")
    }
    let conversion = try Conversion(
      [call.object], to: custom.apiVersion, by: custom.definition, in: serving.view, random: &random
    )
    admission?.converting = (call, conversion)
    return .callShell(conversion.shellRequest)
  }

  private mutating func callWebhooks(
    _ calls: [WebhookCall], _ serving: ServerContext, random: inout PRNG
  )
    -> HandlerAction
  {
    var pendingCalls: [AdmissionProgress.PendingCall] = []
    for call in calls {
      do {
        var outboundCall = try OutboundCall(
          clientConfig: call.clientConfig, timeoutSeconds: call.timeoutSeconds, in: serving.view,
          random: &random)
        let uid = ObjectNames.uid(&random)
        outboundCall.body = call.body(uid: uid)
        pendingCalls.append(.init(call: call, uid: uid, outboundCall: outboundCall))
      } catch {
        admission?.responses.record(.callFailed(error.text), to: call)
      }
    }
    admission?.inFlight = pendingCalls
    return .callShell(.call(pendingCalls.map(\.outboundCall)))
  }

  mutating func record(_ notes: AdmissionNotes) {
    warnings += notes.warnings
    auditAnnotations.merge(notes.auditAnnotations) { _, latest in latest }
  }

  private static func authorizer(for writer: UserInfo, _ serving: ServerContext)
    -> AuthorizerQuery.Authorizer
  {
    { [access = serving.access] query in
      let user = query.account.map { UserInfo(account: $0) } ?? writer
      let resource = AccessAttributes.Resource(
        group: query.group, plural: query.resource, subresource: query.subresource,
        namespace: query.namespace, name: query.name)
      let target = query.path.map(AccessAttributes.Target.path) ?? .resource(resource)
      return access.reason(user, may: AccessAttributes(verb: query.verb, target))
    }
  }
}

extension Rejection {
  /// Tells whether the write is not refused, but waits for a webhook.
  var isWaitingForWebhook: Bool {
    switch self {
    case .awaitsWebhooks, .awaitsConversion: true
    case .invalid, .badRequest, .forbidden, .namespaceTerminating, .notFound, .alreadyExists,
      .beingDeleted, .conflict, .failed, .denied, .needsAPIServer:
      false
    }
  }
}

extension UserInfo {
  fileprivate init(account: AuthorizerQuery.Account) {
    self.init(
      name: Self.serviceAccountName(account.namespace, account.name),
      groups: ["system:serviceaccounts", "system:serviceaccounts:\(account.namespace)"])
  }
}

extension APIStatus.Details {
  /// Reads the meta/v1 StatusDetails of a denial.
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
