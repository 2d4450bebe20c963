import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import ImageStore
import ImageStoreCore
import Linux
import Transport

/// Sends signed requests to S3-compatible storage, and retries them after temporary failures. Every
/// call blocks.
struct S3Client {
  private let connectionSettings: S3ConnectionSettings
  private let connections: RegistryConnections
  private let proxies = HTTPProxySettings(environment: Machine.environmentValue)
  private let caFile: MemoryFile?
  private let hasResponded = Guarded(false)

  struct ErrorResponse: Error {
    let status: Int
    let document: S3XMLDocument
    var region: String?
    var retryAfter: Duration?

    var isTemporary: Bool {
      [408, 429, 500, 502, 503, 504].contains(status)
        || ["RequestTimeout", "InternalError", "SlowDown"].contains(document["Code"])
    }
  }

  /// An in-memory file for trusted certificates, which OpenSSL reads only from a file.
  private final class MemoryFile {
    let descriptor: FileDescriptor

    init(_ contents: String) throws(Errno) {
      descriptor = try Files.makeSealedExecutable(Bytes(contents), named: "s3-ca")
    }
  }

  /// The number of attempts for an endpoint that has never responded. It is low because such an
  /// endpoint is probably misconfigured, and the user is waiting.
  private static let firstContactAttemptsMax = 5
  private static let retryPeriod = Duration.seconds(300)
  private static let backoff = Backoff(first: .milliseconds(250), longest: .seconds(8))
  /// The connection timeout, which also limits the time for sending one part of an upload.
  private static let timeout = Duration.seconds(120)
  private static let documentBytesMax = 16 << 20

  init(_ access: S3ConnectionSettings) throws {
    self.connectionSettings = access
    caFile = try access.certificateAuthority.map(MemoryFile.init)
    connections = RegistryConnections(
      trustedFile: caFile.map { $0.descriptor.procPath }, timeout: Self.timeout)
  }

  @discardableResult
  func send(_ request: S3Request) throws -> (fields: HeaderFields, body: Bytes) {
    try retrying { _ in
      try sendOnce(request) { response in
        let body = try Self.readBody(of: response)
        // CompleteMultipartUpload can fail after it has sent the status 200.
        if let error = S3XMLDocument(body).elements("Error").first {
          throw ErrorResponse(status: Int(response.status.rawValue), document: error)
        }
        return (response.fields, body)
      }
    }
  }

  /// Passes each byte of an object to `write` once. An interrupted transfer resumes where it ended.
  func readObject(_ location: S3Location, write: (Bytes) throws -> Void) throws {
    var tag: Bytes?
    try retrying { offset in
      try sendOnce(S3Request("GET", location), from: offset) { response in
        guard offset == 0 || response.fields["etag"] == tag else {
          throw CommandError(
            "\(location) changed while it was being read", advice: "run the command again")
        }
        tag = response.fields["etag"]
        // A server may ignore the range.
        var bytesToSkip = response.status.rawValue == 206 ? 0 : offset
        while let part = try response.connection.readBodyChunk() {
          let new = part.dropFirst(min(bytesToSkip, part.count))
          bytesToSkip -= part.count - new.count
          try write(new)
          offset += new.count
        }
      }
    }
  }

  /// Retries `attempt` after temporary failures. The retry limits are reset whenever it makes
  /// progress.
  private func retrying<Value>(_ attempt: (_ progress: inout Int) throws -> Value) throws -> Value {
    var random = PRNG(seed: Machine.randomUInt64())
    var (progress, failures, since) = (0, 0, Machine.now())
    while true {
      let before = progress
      do {
        return try attempt(&progress)
      } catch {
        if progress > before { (failures, since) = (0, Machine.now()) }
        failures += 1
        guard Self.isTemporary(error), Machine.now() - since < Self.retryPeriod,
          failures < Self.firstContactAttemptsMax || hasResponded.withLock({ $0 })
        else { throw error }
        if failures == Self.firstContactAttemptsMax {
          printError(
            "Warning: requests to \(connectionSettings.endpoint) are failing; retrying for 5 minutes"
          )
        }
        let requested = (error as? ErrorResponse)?.retryAfter ?? .zero
        guard requested <= Self.retryPeriod else { throw error }
        let delay = max(requested, Self.backoff.delay(afterFailures: failures, random: &random))
        _ = try EventLoop().run(atMost: delay) { false }
      }
    }
  }

  /// Runs `body`, and converts its errors to a message that names the operation and the fix.
  func withErrorContext<Value>(_ operation: String, _ body: () throws -> Value) throws -> Value {
    let subject = "cannot \(operation) (endpoint \(connectionSettings.endpoint))"
    do {
      return try body()
    } catch let error as CommandError {
      throw error
    } catch let error as ErrorResponse {
      // Some messages repeat the access key ID, and nodes can read the errors of scheduled backups.
      let detail = [error.document["Code"], error.document["Message"]].compactMap(\.self)
        .joined(separator: ": ").replacing(
          bytes: connectionSettings.accessKeyID, with: "ACCESS_KEY_ID")
      throw CommandError(
        "\(subject): HTTP \(error.status) \(detail.filter { !$0.isNewline }.prefix(300))",
        advice: Self.advice(for: error))
    } catch HTTPClientError.rejectedByProxy(let status) {
      throw CommandError("\(subject): \(HTTPClientError.rejectedByProxy(status))")
    } catch let error as HTTPClientError {
      let advice =
        hasResponded.withLock { $0 }
        ? "check the network and the server"
        : "check --s3-endpoint, and --s3-ca-file for a private CA"
      throw CommandError("\(subject): \(error)", advice: advice)
    } catch {
      throw CommandError("\(subject): \(error)")
    }
  }

  private func sendOnce<Value>(
    _ request: S3Request, from offset: Int = 0, read: (RegistryConnections.Response) throws -> Value
  ) throws -> Value {
    var request = request
    if request.method == "PUT" { request.bodyMD5 = Digest.hash(request.body, .md5) }
    let url = try URL(request.url(connectionSettings))
    let signed = request.signedFields(
      host: url.authority, access: connectionSettings, now: Machine.wallTime()
    ) {
      Digest.hash($0, .sha256)
    }
    var fields = HeaderFields()
    for field in signed { fields.append(Bytes(field.name), Bytes(field.value)) }
    if offset > 0 { fields.append("range", Bytes("bytes=\(offset)-")) }
    return try connections.send(
      Bytes(request.method), url, fields: fields, body: request.body,
      through: try proxies.proxy(for: url)
    ) { response in
      hasResponded.withLock { $0 = true }
      let status = Int(response.status.rawValue)
      guard (200..<300).contains(status) else {
        let document = S3XMLDocument(try Self.readBody(of: response))
        let region = response.fields["x-amz-bucket-region"]?.text ?? document["Region"]
        throw ErrorResponse(
          status: status, document: document,
          region: region == connectionSettings.region ? nil : region,
          retryAfter: RetryPolicy.retryAfter(response.fields, now: Machine.wallTime()))
      }
      return try read(response)
    }
  }

  private static func readBody(of response: RegistryConnections.Response) throws -> Bytes {
    var body = ByteBuffer()
    while let part = try response.connection.readBodyChunk() {
      guard body.count < documentBytesMax else {
        throw HTTPClientError.bodyTooLarge(bytesMax: documentBytesMax)
      }
      body.write(part)
    }
    return body.take()
  }

  private static func isTemporary(_ error: any Error) -> Bool {
    switch error as? HTTPClientError {
    case .rejectedByProxy(let status): (502...504).contains(status.rawValue)
    case .truncated, .timedOut, .unreachable: true
    default: (error as? ErrorResponse)?.isTemporary ?? false
    }
  }

  private static func advice(for error: ErrorResponse) -> String {
    if let region = error.region, [301, 307, 400].contains(error.status), S3Flags.isRegion(region) {
      return "the bucket is in another region; use --s3-region \(region)"
    }
    return switch error.document["Code"] {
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
