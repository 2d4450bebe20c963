import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import ImageStore
import Linux
import Transport

/// Sends signed requests to S3-compatible storage, one at a time. Each attempt blocks.
final class S3Client {
  let steps: StepPrinter?
  private let settings: S3ConnectionSettings
  private let directory: ClusterDirectory
  private let loop: EventLoop
  private let connections: RegistryConnections
  private let proxies = HTTPProxySettings(environment: Machine.environmentValue)
  /// An in-memory file for trusted certificates, which OpenSSL reads only from a file.
  private let caFile: FileDescriptor?
  private var hasResponded = false
  private var response = Response()

  /// What the attempts of one request have received.
  struct Response {
    var tag: Bytes?
    /// The body, unless it is an object, which is passed to `write` instead.
    var document = Bytes()
    fileprivate var write: ((Bytes) throws -> Void)?
    fileprivate var writtenBytes = 0
  }

  /// The connection timeout, which also limits the time for sending one part of an upload.
  private static let timeout = Duration.seconds(120)
  private static let documentBytesMax = 16 << 20

  init(
    _ settings: S3ConnectionSettings, in directory: ClusterDirectory, loop: EventLoop,
    steps: StepPrinter? = nil
  ) throws {
    (self.settings, self.directory, self.loop, self.steps) = (settings, directory, loop, steps)
    var trusted: String?
    caFile = try settings.certificateAuthority.map { certificates in
      let file = try Files.makeSealedExecutable(Bytes(certificates), named: "s3-ca")
      trusted = file.procPath
      return file
    }
    connections = RegistryConnections(trustedFile: trusted, timeout: Self.timeout)
  }

  /// Sends a request with retries. `operation` names it in errors. `write` gets each byte of an
  /// object once, because an interrupted transfer resumes where it ended.
  @discardableResult
  func send(_ request: S3Request, to operation: String, write: ((Bytes) throws -> Void)? = nil)
    async throws -> Response
  {
    let shell = HostShell(directory, loop: loop)
    (shell.s3, response) = (self, Response(write: write))
    defer { response.write = nil }
    do {
      try await shell.run(request.send(to: settings.endpoint))
    } catch {
      if error is CommandError { throw error }
      throw CommandError(
        "cannot \(operation) (endpoint \(settings.endpoint)): \(error.messageWithoutAdvice)",
        advice: (error as? S3Failure)?.advice ?? "")
    }
    return response
  }

  /// Performs `DataEffect.sendToS3`.
  func sendOnce(_ request: S3Request) throws {
    let (url, offset) = (try URL(request.url(settings)), response.writtenBytes)
    var request = request
    if request.method == "PUT" { request.bodyMD5 = Digest.hash(request.body, .md5) }
    var fields = request.signedFields(
      host: url.authority, access: settings, now: Machine.wallTime()
    ) {
      Digest.hash($0, .sha256)
    }
    if offset > 0 { fields.append("range", Bytes("bytes=\(offset)-")) }
    do {
      try connections.send(
        Bytes(request.method), url, fields: fields, body: request.body,
        through: proxies.proxy(for: url)
      ) { try receive($0, of: request.location) }
    } catch let error as HTTPClientError {
      var failure = S3Failure("\(error)")
      failure.advice =
        hasResponded
        ? "check the network and the server"
        : "check --s3-endpoint, and --s3-ca-file for a private CA"
      switch error {
      case .rejectedByProxy(let status):
        (failure.isTemporary, failure.advice) = ((502...504).contains(status.rawValue), "")
      case .truncated, .timedOut, .unreachable: failure.isTemporary = true
      default: break
      }
      (failure.hasResponded, failure.hasProgressed) = (hasResponded, response.writtenBytes > offset)
      throw failure
    }
  }

  private func receive(_ reply: RegistryConnections.Response, of location: S3Location) throws {
    hasResponded = true
    guard let write = response.write, (200..<300).contains(reply.status.rawValue) else {
      return try receiveDocument(reply)
    }
    guard response.writtenBytes == 0 || reply.fields["etag"] == response.tag else {
      throw CommandError(
        "\(location) changed while it was being read", advice: "run the command again")
    }
    response.tag = reply.fields["etag"]
    // A server may ignore the range.
    var bytesToSkip = reply.status.rawValue == 206 ? 0 : response.writtenBytes
    while let part = try reply.connection.readBodyChunk() {
      let new = part.dropFirst(min(bytesToSkip, part.count))
      bytesToSkip -= part.count - new.count
      try write(new)
      response.writtenBytes += new.count
    }
  }

  private func receiveDocument(_ reply: RegistryConnections.Response) throws {
    var buffer = ByteBuffer()
    while let part = try reply.connection.readBodyChunk() {
      guard buffer.count < Self.documentBytesMax else {
        throw HTTPClientError.bodyTooLarge(bytesMax: Self.documentBytesMax)
      }
      buffer.write(part)
    }
    let body = buffer.take()
    let failure = S3Failure(
      status: reply.status, fields: reply.fields, body: body, settings: settings,
      now: Machine.wallTime())
    if let failure { throw failure }
    (response.tag, response.document) = (reply.fields["etag"], body)
  }
}
