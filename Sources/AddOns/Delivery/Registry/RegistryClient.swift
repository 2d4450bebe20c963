import Base
public import Cryptography
import DeliveryCore
public import EventLoop
import HTTP
public import ImageStore
public import ImageStoreCore
import JSON
import Linux
import Transport

/// Calls the cluster's registry from one of the cluster's hosts.
public struct RegistryClient: Sendable {
  private let http: HTTPClient
  private let address: String
  private let authorization: Bytes

  /// A blob is sent in parts of this size, so that memory does not grow with a layer.
  private static let partBytes = 16 << 20
  private static let timeout = Duration.seconds(300)

  public init(_ access: ClusterRegistryAccess, password: String, loop: EventLoop)
    throws(CryptoError)
  {
    address = access.address
    http = HTTPClient(loop: loop, settings: ChannelSettings(tls: try TLSContext(access.tls)))
    authorization = Bytes("Basic " + Base64.encode(Bytes("\(RegistryServerRole.user):\(password)")))
  }

  /// Triggers a garbage collection, and returns a summary of what was removed.
  public func collectGarbage() async throws -> String {
    try await send("POST", "https://\(address):\(RegistryServerRole.controlPort)/collect").body.text
  }

  /// Pushes an image from the directory under the path and tag of `name`. Blobs that the repository
  /// already has are skipped.
  public func push(
    _ image: ImageCatalogEntry, of directory: ImageDirectory, as name: ImageReference
  )
    async throws
  {
    let repository = "https://\(address)/v2/\(name.path)"
    for digest in image.layers + [image.id] {
      let known = try await send("HEAD", "\(repository)/blobs/\(digest)")
      if known.status != .ok {
        try await upload(directory.blobPath(digest), as: digest, to: repository)
      }
    }
    let manifest = try Files.read(directory.blobPath(image.manifest))
    let type = try JSONValue(parsing: manifest)["mediaType"]?.string ?? ImageManifest.mediaType
    try await send("PUT", "\(repository)/manifests/\(name.version)", body: manifest, as: type)
  }

  /// Uploads a blob. Each response has the URL for the next request (OCI distribution, "Pushing a
  /// blob in chunks").
  private func upload(_ path: String, as digest: ContentDigest, to repository: String) async throws
  {
    let file = try Files.open(path, .read)
    var response = try await send("POST", repository + "/blobs/uploads/")
    while case let part = try file.read(Self.partBytes), !part.isEmpty {
      response = try await send("PATCH", response.fields["location"]?.text ?? "", body: part)
    }
    try await send("PUT", "\(response.fields["location"]?.text ?? "")&digest=\(digest)")
  }

  /// Throws for an error status, except for HEAD, whose response has no error message.
  @discardableResult
  private func send(
    _ method: Bytes, _ url: String, body: Bytes = Bytes(),
    as type: String = "application/octet-stream"
  ) async throws -> HTTPResponse {
    let subject = "the registry at \(address)"
    var fields = HeaderFields()
    fields.append("authorization", authorization)
    fields.append("content-type", Bytes(type))
    let response: HTTPResponse
    do {
      response = try await http.send(
        method, URL(url), fields: fields, body: body, timeout: Self.timeout)
    } catch {
      throw ImageError.connection(
        subject: subject, reason: "\(error); run 'keelson addon list' to check the registry add-on")
    }
    guard response.status.rawValue < 300 || method == "HEAD" else {
      throw ImageError.rejected(
        subject: subject, status: response.status.rawValue, detail: response.body.text)
    }
    return response
  }
}
