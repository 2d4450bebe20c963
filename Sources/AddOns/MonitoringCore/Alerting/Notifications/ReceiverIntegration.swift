public import JSON

/// One entry of a receiver's `webhookConfigs`, `slackConfigs` or `emailConfigs`.
public struct ReceiverIntegration: Sendable {
  public let origin: SourceObjectReference
  /// The entry as the user wrote it. The Secrets that it references are read for each notification,
  /// so that changes to them take effect.
  let configuration: JSONValue
  /// The name in the Prometheus Operator's format: `NAMESPACE/CONFIGURATION/RECEIVER`.
  let receiver: String
  /// The key of the integration's `NotificationOutbox`. It stays the same across edits and
  /// restarts.
  let key: String
  let path: String
  let sendsResolved: Bool
  let format: Format

  enum Kind: String, CaseIterable {
    case webhook = "webhookConfigs"
    case slack = "slackConfigs"
    case email = "emailConfigs"
  }

  enum Format {
    case webhook(alertsMax: Int?)
    /// The plain list of alerts that an Alertmanager's own API accepts.
    case alertmanager
    case slack(SlackMessage)
    case email(EmailMessage)
  }

  public enum DeliveryResult: Sendable, Equatable {
    case status(Int)
    /// The server has failed, and has specified a delay in `Retry-After`.
    case delayed(status: Int, by: Duration)
    case delivered
    /// The server rejected this message permanently.
    case rejected(reason: String)
    case failure(reason: String)
  }

  /// Throws if the entry cannot be used. Non-fatal errors are added to `errors`.
  init(
    _ field: JSONField, kind: Kind, origin: SourceObjectReference, receiver name: String,
    index: Int, errors: inout [JSONFieldError]
  ) throws(JSONFieldError) {
    switch kind {
    case .slack: format = .slack(try SlackMessage(field, errors: &errors))
    case .email: format = .email(try EmailMessage(field, errors: &errors))
    case .webhook:
      errors += field.ignoredMemberErrors(beside: [
        "url", "urlSecret", "sendResolved", "maxAlerts", "httpConfig",
      ])
      let url = field["url"].text
      guard field["urlSecret"].isPresent || url.hasPrefix("http://") || url.hasPrefix("https://")
      else {
        throw field["url"].error("expected an http:// or https:// URL; set either url or urlSecret")
      }
      let alertsMax = field["maxAlerts"].value.int64.flatMap { $0 > 0 ? Int($0) : nil }
      format = url.hasSuffix("/api/v2/alerts") ? .alertmanager : .webhook(alertsMax: alertsMax)
    }
    let options = [
      "authorization", "basicAuth", "bearerTokenSecret", "tlsConfig", "followRedirects", "proxyURL",
      "proxyUrl",
    ]
    if let fieldError = field["httpConfig"].unsupportedMemberErrors(beside: options).first {
      throw fieldError
    }
    self.origin = origin
    configuration = field.value
    receiver = "\(origin)/\(name)"
    key = "\(receiver)/\(kind == .webhook ? "" : kind.rawValue)\(index)"
    path = field.path
    sendsResolved = field["sendResolved"].value.bool ?? (kind == .webhook)
  }

  var isAlertmanager: Bool { if case .alertmanager = format { true } else { false } }

  public var followsRedirects: Bool { configuration["httpConfig"]?["followRedirects"] != false }

  /// The Prometheus Operator accepts both `proxyURL` and `proxyUrl`.
  var proxyURL: String? {
    ["proxyURL", "proxyUrl"].compactMap { configuration["httpConfig"]?[$0]?.string }
      .first { !$0.isEmpty }
  }

  /// Interprets an HTTP response. Slack's Web API reports errors in a body with the status 200.
  public func deliveryResult(status: Int, body: JSONValue?, retryAfter: Duration? = nil)
    -> DeliveryResult
  {
    if let retryAfter, status == 429 || status >= 500 {
      return .delayed(status: status, by: retryAfter)
    }
    guard case .slack = format, body?["ok"] == false else { return .status(status) }
    return .failure(reason: "Slack returned the error \((body?["error"] ?? "").text().prefix(100))")
  }
}
