import Base
import JSON
import Objects
import ReconcilerKit

extension AdmissionChain {
  typealias Edit = (inout JSONObject) throws(WriteRejection) -> Void

  /// Applies the mutating policies and then the webhooks, and returns the resulting object.
  ///
  /// `notes` receives the webhooks' warnings and audit annotations. `applyDefaults` runs after each
  /// patch, and sets the defaults of the added fields. `readmit` runs before reinvocations if the
  /// object has changed, so that an injected container gets its token and its limits.
  /// - Returns: the request's object, which is nil for a delete.
  /// - Throws: a webhook's denial, or the call that must be made first.
  mutating func runMutatingAdmission(
    notes: inout AdmissionWarningsAndAnnotations, applyDefaults: Edit = { _ in },
    readmit: Edit = { _ in }
  ) throws(WriteRejection) -> JSONObject? {
    let (policies, webhooks) = (view.admission.mutatingPolicies.bound, view.admission.mutating)
    // The indexes of the policies and webhooks that have seen the current object, and must be
    // reinvoked if it changes.
    var current: [Int] = []
    var outdated: Set<Int> = []
    for round in 0...1 {
      var hasChanged = false
      for step in 0..<(policies.count + webhooks.count) where round == 0 || outdated.contains(step)
      {
        let (isChanged, isReinvoked): (Bool, Bool)
        if step < policies.count {
          isChanged = try mutate(by: policies[step].policy, policies[step].bindings, applyDefaults)
          isReinvoked = policies[step].policy.isReinvoked
        } else {
          let index = step - policies.count
          guard let versioned = try requestIfWebhookMatches(webhooks[index]) else { continue }
          let call = webhooks[index].makeCall(about: versioned, round: round)
          isChanged = try mutate(
            by: call, webhooks[index], at: "round_\(round)_index_\(index)", &notes, applyDefaults)
          isReinvoked = webhooks[index].isReinvoked
        }
        if isChanged {
          hasChanged = true
          outdated.formUnion(current)
          current = []
        }
        if isReinvoked { current.append(step) }
      }
      guard round == 0, hasChanged, var object = request.object else { break }
      try readmit(&object)
      if object != request.object { outdated.formUnion(current) }
      request.object = object
    }
    return request.object
  }

  /// Returns whether the webhook has changed the object.
  private mutating func mutate(
    by call: WebhookCall, _ webhook: Webhook, at position: String,
    _ notes: inout AdmissionWarningsAndAnnotations,
    _ applyDefaults: Edit
  ) throws(WriteRejection) -> Bool {
    guard let response = server?.responses[call] else { throw .awaitsWebhooks([call]) }
    let before = request.object
    defer {
      let record: JSONValue = [
        "configuration": .string(webhook.configuration), "webhook": .string(webhook.name),
        "mutated": .bool(request.object != before),
      ]
      notes.auditAnnotations["mutation.webhook.admission.k8s.io/\(position)"] = record.text()
    }
    let failedOpenKey = "failed-open.mutation.webhook.admission.k8s.io/\(position)"
    guard
      let patch = try Self.handleWebhookResponse(
        response, of: webhook, failedOpenKey: failedOpenKey, &notes),
      var object = try patchedObject(by: patch, of: webhook)
    else { return false }
    try applyDefaults(&object)
    request.object = object
    return object != before
  }

  /// Returns nil if the patch changes nothing.
  private func patchedObject(by patch: Bytes, of webhook: Webhook) throws(WriteRejection)
    -> JSONObject?
  {
    guard let version = try matchingVersion(for: webhook.filter) else { return nil }
    guard let original = try requestInVersion(version).request.object else {
      guard patch != "[]", patch != "null" else { return nil }
      throw .denied(
        .internalError(
          "admission webhook \(GoStringFormatting.quoted(webhook.name)) attempted to modify the object, which "
            + "is not supported for this operation"))
    }
    let object: JSONObject
    do {
      object = try WebhookPatch.apply(patch, to: original, of: request.documentKind ?? version)
    } catch {
      throw .denied(error)
    }
    return object == original ? nil : try convertedToRequestVersion(object)
  }

  /// Evaluates the validating webhooks, which are called concurrently. If several deny the request,
  /// the first in webhook order is reported.
  func evaluateValidatingWebhooks(notes: inout AdmissionWarningsAndAnnotations)
    throws(WriteRejection)
  {
    var responses: [(Webhook, WebhookResponse)] = []
    var missing: [WebhookCall] = []
    for webhook in view.admission.validating {
      guard let call = try requestIfWebhookMatches(webhook).map({ webhook.makeCall(about: $0) })
      else {
        continue
      }
      if let response = server?.responses[call] {
        responses.append((webhook, response))
      } else {
        missing.append(call)
      }
    }
    guard missing.isEmpty else { throw .awaitsWebhooks(missing) }
    var firstRejection: WriteRejection?
    for (index, (webhook, response)) in responses.enumerated() {
      let failedOpenKey = "failed-open.validating.webhook.admission.k8s.io/round_0_index_\(index)"
      do {
        _ = try Self.handleWebhookResponse(
          response, of: webhook, failedOpenKey: failedOpenKey, &notes)
      } catch {
        firstRejection = firstRejection ?? error
      }
    }
    if let firstRejection { throw firstRejection }
  }

  /// Returns the request in the webhook's version, or nil if the webhook does not match it.
  private func requestIfWebhookMatches(_ webhook: Webhook) throws(WriteRejection)
    -> VersionedRequest?
  {
    guard let version = try matchingVersion(for: webhook.filter) else { return nil }
    let versioned = try requestInVersion(version)
    if !webhook.conditions.isEmpty, server != nil || !webhook.conditions.usesAuthorizer {
      do {
        guard try webhook.conditions.areMet(by: expressionInputs(versioned)) else { return nil }
      } catch {
        if webhook.failsOpen { return nil }
        throw .denied(AdmissionDenial(forbidding: request, error.text))
      }
    }
    guard server != nil else {
      throw .needsAPIServer(for: "admission webhook \(GoStringFormatting.quoted(webhook.name))")
    }
    return versioned
  }

  /// Returns the patch of a response that allows the request. An ignored failure is recorded in the
  /// audit annotation `failedOpenKey`.
  private static func handleWebhookResponse(
    _ response: WebhookResponse, of webhook: Webhook, failedOpenKey: String,
    _ notes: inout AdmissionWarningsAndAnnotations
  ) throws(WriteRejection) -> Bytes? {
    switch response {
    case .allowed(let patch, let webhookNotes):
      notes.add(webhookNotes)
      return patch
    case .denied(let denial, let webhookNotes):
      notes.add(webhookNotes)
      throw .denied(denial)
    case .failed where webhook.failsOpen:
      notes.auditAnnotations[failedOpenKey] = webhook.name
      return nil
    case .failed(let reason):
      throw .denied(
        .internalError(
          "failed calling webhook \(GoStringFormatting.quoted(webhook.name)): \(reason)"))
    }
  }
}
