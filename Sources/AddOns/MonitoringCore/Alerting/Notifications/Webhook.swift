public import JSON

/// One entry of a receiver's `webhookConfigs`.
public struct Webhook: Sendable {
  public let origin: Origin
  /// The entry as it was written. Its Secrets are read for each post, so they may change.
  public let configuration: JSONValue
  /// The operator names a receiver so: `NAMESPACE/CONFIGURATION/RECEIVER`.
  let receiver: String
  /// The key finds the webhook's outbox again after an edit or a restart.
  let key: String
  let path: String
  let sendsResolved: Bool
  let alertsMax: Int?
  /// The URL is that of an Alertmanager's own API, which takes a plain list of alerts.
  let isAlertmanager: Bool

  static let fields = ["url", "urlSecret", "sendResolved", "maxAlerts", "httpConfig"]

  /// A post ends in one of these ways.
  public enum Answer: Sendable {
    case status(Int)
    case failure(reason: String)
  }

  init(_ field: JSONField, origin: Origin, receiver name: String, index: Int) throws(JSONFieldError)
  {
    let url = field["url"].text
    guard field["urlSecret"].isPresent || url.hasPrefix("http://") || url.hasPrefix("https://")
    else {
      throw field["url"].error("expected an http:// or https:// URL; set either url or urlSecret")
    }
    let options = [
      "authorization", "basicAuth", "bearerTokenSecret", "tlsConfig", "followRedirects",
    ]
    if let mistake = field["httpConfig"].unsupported(beside: options).first { throw mistake }
    self.origin = origin
    configuration = field.value
    receiver = "\(origin)/\(name)"
    key = "\(receiver)/\(index)"
    path = field.path
    sendsResolved = field["sendResolved"].value != false
    alertsMax = field["maxAlerts"].value.int64.flatMap { $0 > 0 ? Int($0) : nil }
    isAlertmanager = url.hasSuffix("/api/v2/alerts")
  }
}
