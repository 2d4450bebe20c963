public import Base
public import JSON
public import Objects

/// One request to a webhook. Equal calls have the same response, so only one is sent.
public struct WebhookCall: Hashable, Sendable {
  public let invocation: Invocation
  public let clientConfig: JSONObject
  public let timeoutSeconds: Int64
  /// Either `v1` or `v1beta1`.
  let reviewVersion: String
  /// The AdmissionReview's `request`, without its uid.
  let request: JSONObject

  /// Identifies a call within one write attempt.
  public struct Invocation: Hashable, Sendable {
    public let configuration: String
    public let webhook: String
    public let isMutating: Bool
    let round: Int
    let resource: String
  }

  var apiVersion: String { "admission.k8s.io/\(reviewVersion)" }

  /// Returns the AdmissionReview that is posted.
  public func admissionReviewBody(uid: String) -> Bytes {
    let members = [JSONObject.Member(name: "uid", value: .string(uid))] + request.members
    let review: JSONValue = [
      "kind": "AdmissionReview", "apiVersion": .string(apiVersion),
      "request": .object(JSONObject(distinct: members)),
    ]
    var buffer = ByteBuffer()
    review.write(into: &buffer)
    return buffer.take()
  }
}

/// A custom object that its CRD's conversion webhook must convert, because an admission webhook or
/// policy uses another version.
public struct ConversionCall: Hashable, Sendable {
  public let object: JSONObject
  public let version: Kind
  /// Distinguishes calls, because all versions of a `Kind` compare equal.
  private let apiVersion: String

  public init(_ object: JSONObject, to version: Kind) {
    self.object = object
    self.version = version
    apiVersion = version.apiVersion
  }
}

/// The webhook responses received for one request.
///
/// A write is evaluated again after each webhook call, and finds the earlier responses here. Only
/// the latest response of each invocation is stored.
public struct WebhookResponses: Sendable {
  private var latest: [WebhookCall.Invocation: (call: WebhookCall, answer: WebhookResponse)] = [:]
  public var conversions: [ConversionCall: Result<JSONObject, AdmissionDenial>] = [:]

  public init() {}

  public subscript(call: WebhookCall) -> WebhookResponse? {
    guard let entry = latest[call.invocation], entry.call == call else { return nil }
    return entry.answer
  }

  public mutating func record(_ response: WebhookResponse, to call: WebhookCall) {
    latest[call.invocation] = (call, response)
  }
}
