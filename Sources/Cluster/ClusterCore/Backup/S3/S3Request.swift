public import Base
public import HTTP

/// A request to S3, signed with AWS Signature Version 4.
public struct S3Request: Sendable {
  public let method: String
  public let body: Bytes
  /// The MD5 hash of the body. A bucket with Object Lock rejects uploads without it.
  public var bodyMD5: Bytes?
  public let location: S3Location
  private let query: String

  /// An empty key addresses the bucket.
  public init(
    _ method: String, _ location: S3Location, query: [String: String] = [:], body: Bytes = Bytes()
  ) {
    self.method = method
    self.body = body
    self.location = location
    self.query = query.map {
      (name: PercentEncoding.encoded($0), value: PercentEncoding.encoded($1))
    }
    .sorted { $0.name < $1.name }.map { "\($0.name)=\($0.value)" }.joined(separator: "&")
  }

  public func url(_ access: S3ConnectionSettings) -> String {
    let bucket = access.isVirtualHosted ? location.bucket + "." : ""
    return access.endpoint.replacing(bytes: "://", with: "://" + bucket) + path(access)
      + (query.isEmpty ? "" : "?" + query)
  }

  private func path(_ access: S3ConnectionSettings) -> String {
    let parts = [access.isVirtualHosted ? "" : location.bucket, location.key]
    let path = "/" + parts.filter { !$0.isEmpty }.joined(separator: "/")
    return PercentEncoding.encoded(path).replacing(bytes: "%2F", with: "/")
  }

  /// Returns the header fields to send in addition to `host`. The signature covers the body, so
  /// the server rejects a body that was corrupted in transit.
  public func signedFields(
    host: String, access: S3ConnectionSettings, now: WallTime, sha256: (Bytes) -> Bytes
  ) -> HeaderFields {
    let (time, bodyHash) = (now.basicFormat, Hex.encode(sha256(body)))
    var fields = [("x-amz-content-sha256", bodyHash), ("x-amz-date", time)]
    if let token = access.sessionToken { fields.append(("x-amz-security-token", token)) }
    if let bodyMD5 { fields.append(("content-md5", Base64.encode(bodyMD5))) }
    let signed = ([("host", host)] + fields).sorted { $0.0 < $1.0 }
    let names = signed.map(\.0).joined(separator: ";")
    let canonicalFields = signed.map { "\($0):\($1)\n" }.joined()
    let canonical = [method, path(access), query, canonicalFields, names, bodyHash].joined(
      separator: "\n")
    let scopeParts = [String(time.prefix(8)), access.region, "s3", "aws4_request"]
    let scope = scopeParts.joined(separator: "/")
    let message = "AWS4-HMAC-SHA256\n\(time)\n\(scope)\n\(Hex.encode(sha256(Bytes(canonical))))"
    let signature = (scopeParts + [message]).reduce(Bytes("AWS4" + access.secretAccessKey)) {
      Self.hmac(key: $0, Bytes($1), sha256)
    }
    let authorization =
      "AWS4-HMAC-SHA256 Credential=\(access.accessKeyID)/\(scope), SignedHeaders=\(names), "
      + "Signature=\(Hex.encode(signature))"
    return HeaderFields(
      (fields + [("authorization", authorization)]).map { .init(Bytes($0), Bytes($1)) })
  }

  /// RFC 2104, with the block size of SHA-256.
  private static func hmac(key: Bytes, _ message: Bytes, _ sha256: (Bytes) -> Bytes) -> Bytes {
    let short = (key.count > 64 ? sha256(key) : key).array
    let block = short + [UInt8](repeating: 0, count: 64 - short.count)
    let inner = sha256(Bytes(joining: [Bytes(block.map { $0 ^ 0x36 }), message]))
    return sha256(Bytes(joining: [Bytes(block.map { $0 ^ 0x5C }), inner]))
  }

}
