public import JSON
import Objects

/// One webhook of a MutatingWebhookConfiguration or a ValidatingWebhookConfiguration.
public struct Webhook: Sendable {
  public let configuration: String
  public let name: String
  public let filter: RequestFilter
  public let conditions: MatchConditions
  /// Whether a request is allowed if the call fails (`failurePolicy: Ignore`).
  public let failsOpen: Bool
  /// Whether the webhook is called again if the object changes afterwards (`reinvocationPolicy:
  /// IfNeeded`).
  public let isReinvoked: Bool
  private let isMutating: Bool
  private let clientConfig: JSONObject
  private let timeoutSeconds: Int64
  private let reviewVersion: String

  public init(_ json: JSONValue, of configuration: String, isMutating: Bool) {
    self.configuration = configuration
    self.isMutating = isMutating
    name = json["name"]?.string ?? ""
    filter = RequestFilter(json, rulesField: "rules")
    conditions = MatchConditions(json["matchConditions"], ExpressionScope())
    failsOpen = json["failurePolicy"] == "Ignore"
    isReinvoked = json["reinvocationPolicy"] == "IfNeeded"
    clientConfig = json["clientConfig"]?.object ?? JSONObject()
    timeoutSeconds = json["timeoutSeconds"]?.int64 ?? 10
    reviewVersion =
      json.stringArray("admissionReviewVersions").first { ["v1", "v1beta1"].contains($0) } ?? "v1"
  }

  /// `round` is 1 for a reinvocation, otherwise 0.
  public func makeCall(about versioned: VersionedRequest, round: Int = 0) -> WebhookCall {
    var request = versioned.attributes
    request["object"] = .some(versioned.request.object.map(JSONValue.object) ?? .null)
    request["oldObject"] = .some(versioned.request.oldObject.map(JSONValue.object) ?? .null)
    let invocation = WebhookCall.Invocation(
      configuration: configuration, webhook: name, isMutating: isMutating, round: round,
      resource: versioned.request.resource.directory)
    return WebhookCall(
      invocation: invocation, clientConfig: clientConfig, timeoutSeconds: timeoutSeconds,
      reviewVersion: reviewVersion, request: request)
  }
}
