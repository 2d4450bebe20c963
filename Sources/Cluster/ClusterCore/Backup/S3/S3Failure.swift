public import Base
public import HTTP

/// The failure of one attempt at an S3 request.
public struct S3Failure: AdvisingError {
  public let message: String
  public var advice = ""
  public var isTemporary = false
  /// Whether the server has responded to any request of the command.
  public var hasResponded = true
  /// Whether the attempt has received a new part of an object.
  public var hasProgressed = false
  var code: String?
  var retryAfter = Duration.zero

  public init(_ message: String) { self.message = message }

  /// Returns nil if the response reports no error.
  public init?(
    status: StatusCode, fields: HeaderFields, body: Bytes, settings: S3ConnectionSettings,
    now: WallTime
  ) {
    let document = S3XMLDocument(body)
    // CompleteMultipartUpload can fail after it has sent the status 200.
    if (200..<300).contains(status.rawValue), document.elements("Error").isEmpty { return nil }
    code = document["Code"]
    // Some messages repeat the access key ID, and nodes can read the errors of scheduled backups.
    let detail = [code, document["Message"]].compactMap(\.self).joined(separator: ": ")
      .replacing(bytes: settings.accessKeyID, with: "ACCESS_KEY_ID")
    message = "HTTP \(status.rawValue) \(detail.filter { !$0.isNewline }.prefix(300))"
    isTemporary =
      RetryPolicy.isTemporary(status)
      || ["RequestTimeout", "InternalError", "SlowDown"].contains(code)
    retryAfter = RetryPolicy.retryAfter(fields, now: now) ?? .zero
    let region = fields["x-amz-bucket-region"]?.text ?? document["Region"] ?? settings.region
    let isMisdirected = region != settings.region && [301, 307, 400].contains(status.rawValue)
    advice =
      isMisdirected && S3ConnectionSettings.isRegion(region)
      ? "the bucket is in another region; use --s3-region \(region)" : Self.advice(for: code)
  }

  private static func advice(for code: String?) -> String {
    switch code {
    case "InvalidAccessKeyId", "SignatureDoesNotMatch":
      "check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
    case "ExpiredToken", "InvalidToken": "renew the credentials and AWS_SESSION_TOKEN"
    case "AccessDenied": "allow these credentials to list, read, write and delete the objects"
    case "NoSuchBucket": "create the bucket, or correct its name"
    case "NoSuchKey": "to use the newest backup below a prefix, end the URL with a slash"
    case "RequestTimeTooSkewed": "synchronize this host's clock"
    case "AuthorizationHeaderMalformed", "PermanentRedirect", "TemporaryRedirect":
      "set --s3-region to the bucket's region"
    default: ""
    }
  }
}
