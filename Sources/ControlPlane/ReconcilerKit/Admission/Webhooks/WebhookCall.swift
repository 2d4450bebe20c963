public import Base
public import JSON
public import Objects

/// One question to a webhook. Two that are equal have the same answer, so only one is sent.
public struct WebhookCall: Hashable, Sendable {
  public let invocation: Invocation
  public let clientConfig: JSONObject
  public let timeoutSeconds: Int64
  /// It is `v1` or `v1beta1`.
  let reviewVersion: String
  /// This is the review's `request` without its uid.
  let request: JSONObject

  /// Names the place of a call within one attempt to write.
  public struct Invocation: Hashable, Sendable {
    public let configuration: String
    public let webhook: String
    public let isMutating: Bool
    let round: Int
    let resource: String
  }

  var apiVersion: String { "admission.k8s.io/\(reviewVersion)" }

  /// Returns the AdmissionReview that is posted.
  public func body(uid: String) -> Bytes {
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

/// A custom object that its definition's webhook has to turn into another version, because a
/// webhook or a policy speaks that one.
public struct ConversionCall: Hashable, Sendable {
  public let object: JSONObject
  public let version: Kind
  /// The versions of a kind are equal, so this tells two calls apart.
  private let apiVersion: String

  public init(_ object: JSONObject, to version: Kind) {
    self.object = object
    self.version = version
    apiVersion = version.apiVersion
  }
}

/// What webhooks have answered for one request.
///
/// A write is decided anew after each wait, and finds its earlier answers here. Each occasion keeps
/// its latest answer only.
public struct WebhookResponses: Sendable {
  private var latest: [WebhookCall.Invocation: (call: WebhookCall, answer: WebhookResponse)] = [:]
  public var conversions: [ConversionCall: Result<JSONObject, Denial>] = [:]

  public init() {}

  public subscript(call: WebhookCall) -> WebhookResponse? {
    guard let entry = latest[call.invocation], entry.call == call else { return nil }
    return entry.answer
  }

  public mutating func record(_ response: WebhookResponse, to call: WebhookCall) {
    latest[call.invocation] = (call, response)
  }
}
