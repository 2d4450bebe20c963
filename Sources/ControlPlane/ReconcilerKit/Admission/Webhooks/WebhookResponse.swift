public import Base
import JSON
import Objects

/// The result of a webhook call.
public enum WebhookResponse: Equatable, Sendable {
  /// No valid response was received, for the given reason. The webhook's failure policy applies.
  case failed(String)
  case allowed(patch: Bytes?, AdmissionWarningsAndAnnotations)
  case denied(AdmissionDenial, AdmissionWarningsAndAnnotations)

  public static func callFailed(_ reason: String) -> WebhookResponse {
    .failed("failed to call webhook: \(reason)")
  }

  /// Parses a webhook's response to the AdmissionReview with this uid.
  public init(_ body: Bytes, to call: WebhookCall, uid: String) {
    guard let review = try? JSONValue(parsing: body) else {
      self = .callFailed(Self.notAReviewMessage("string"))
      return
    }
    if let reason = Self.decodingError(review) {
      self = .callFailed(reason)
    } else if let validationError = Self.validationError(of: review, to: call, uid: uid) {
      self = .failed("received invalid webhook response: \(validationError)")
    } else {
      self.init(review["response"] ?? .null, from: call.invocation.webhook)
    }
  }

  private init(_ response: JSONValue, from webhook: String) {
    var notes = AdmissionWarningsAndAnnotations()
    notes.warnings = response.stringArray("warnings").filter { !$0.isEmpty }
    for member in response["auditAnnotations"]?.object?.members ?? [] {
      notes.auditAnnotations["\(webhook)/\(member.name)"] = member.value.string
    }
    if response["allowed"] == true {
      let patch = response["patch"]?.string.flatMap(Base64.decode)
      self = .allowed(patch: patch?.isEmpty == false ? patch : nil, notes)
      return
    }
    var status = response["status"]?.object ?? JSONObject()
    let explanations = [status["message"]?.string, status["reason"]?.string].compactMap { $0 }
    let suffix = explanations.first { !$0.isEmpty }.map { ": \($0)" } ?? " without explanation"
    status["message"] = .string(
      "admission webhook \(GoStringFormatting.quoted(webhook)) denied the request\(suffix)")
    self = .denied(AdmissionDenial(status: .object(status)), notes)
  }

  // MARK: - Validation

  /// Returns the error that Go's decoder would report for this AdmissionReview, if any.
  private static func decodingError(_ review: JSONValue) -> String? {
    guard review.object != nil else { return notAReviewMessage(review.goKind) }
    let version = review["apiVersion"]?.string ?? ""
    let kind = review["kind"]?.string ?? ""
    let isKnown =
      kind == "AdmissionReview"
      && ["admission.k8s.io/v1", "admission.k8s.io/v1beta1"].contains(version)
    guard isKnown || version.isEmpty || kind.isEmpty else {
      return
        "no kind \(GoStringFormatting.quoted(kind)) is registered for version \(GoStringFormatting.quoted(version)) "
        + "in scheme \"k8s.io/apiserver/pkg/util/webhook/client.go:71\""
    }
    for (field, type) in [("allowed", "bool"), ("patch", "string"), ("warnings", "array")] {
      guard let value = review["response"]?[field], !value.isNull, value.goKind != type else {
        continue
      }
      return "json: cannot unmarshal \(value.goKind) into Go struct field "
        + "AdmissionResponse.response.\(field)"
    }
    let patch = review["response"]?["patch"]?.string ?? ""
    return Base64.decode(patch) == nil ? "illegal base64 data in response.patch" : nil
  }

  private static func notAReviewMessage(_ goKind: String) -> String {
    "couldn't get version/kind; json parse error: json: cannot unmarshal \(goKind) into Go value "
      + #"of type struct { APIVersion string "json:\"apiVersion,omitempty\""; "#
      + #"Kind string "json:\"kind,omitempty\"" }"#
  }

  private static func validationError(of review: JSONValue, to call: WebhookCall, uid: String)
    -> String?
  {
    guard let response = review["response"]?.object else { return "webhook response was absent" }
    // The following checks do not apply to v1beta1.
    guard call.reviewVersion == "v1" else { return nil }
    let echoed = response["uid"]?.string ?? ""
    guard echoed == uid else {
      return
        "expected response.uid=\(GoStringFormatting.quoted(uid)), got \(GoStringFormatting.quoted(echoed))"
    }
    let (version, kind) = (review["apiVersion"]?.string ?? "", review["kind"]?.string ?? "")
    guard version == call.apiVersion, kind == "AdmissionReview" else {
      return "expected webhook response of \(call.apiVersion), Kind=AdmissionReview, got "
        + "\(version.isEmpty ? "/" : version), Kind=\(kind)"
    }
    let hasPatch = response["patch"]?.string?.isEmpty == false
    let type = response["patchType"]?.string
    switch (call.invocation.isMutating, hasPatch, type) {
    case (_, false, nil), (true, true, "JSONPatch"): return nil
    case (false, true, _): return "validating webhook may not return response.patch"
    case (false, false, _): return "validating webhook may not return response.patchType"
    case (true, true, nil): return "webhook returned response.patch but not response.patchType"
    case (true, false, _): return "webhook returned response.patchType but not response.patch"
    case (true, true, let other?):
      return "unsupported patch type \(GoStringFormatting.quoted(other))"
    }
  }
}
