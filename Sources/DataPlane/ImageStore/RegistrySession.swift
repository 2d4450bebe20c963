import Base
import Crypto
import HTTP
import ImageStoreCore
import Transport

/// Carries out the fetches of one pull on one route. They may run on several threads at once, and
/// share the token.
final class RegistrySession: Sendable {
  private let route: PullPlan.Route
  private let settings: RegistrySettings
  private let authorization = Guarded<String?>(nil)
  /// Reading the system's authorities takes longer than fetching a small layer.
  private let contexts = Guarded<[RegistrySettings.Server: TLSContext]>([:])

  /// No token and no error's text is read beyond this.
  private static let answerBytesMax = 256 << 10

  init(_ route: PullPlan.Route, settings: RegistrySettings) {
    self.route = route
    self.settings = settings
  }

  /// The pod's secret, if the registry has asked for one.
  var secretShown: RegistryCredential? { authorization.with { $0 } == nil ? nil : route.secret }

  /// Adds what the draft lacks, and stops once it holds more than `bytesMax`. Answers the digest
  /// that the server states, if it states one.
  @discardableResult
  func fetch(
    _ resource: RegistryFetch.Resource, into draft: BlobDraft, bytesMax: Int64,
    progress: (Int64) -> Void = { _ in }
  ) throws -> ContentDigest? {
    var fetch = RegistryFetch(resource, on: route, authorization: authorization.with { $0 })
    while true {
      let download = try HTTPDownload(
        fetch.url, fields: fetch.fields(from: draft.sizeBytes), tls: context(for: fetch.url),
        patience: settings.stallTimeout)
      do {
        let head = try download.head()
        guard let offset = fetch.contentOffset(head.status, head.fields) else {
          try fetch.answered(head.status, head.fields, body: Self.answer(of: download))
          continue
        }
        authorization.with { $0 = fetch.authorization ?? $0 }
        if offset == 0 { try draft.empty() }
        while draft.sizeBytes <= bytesMax, let part = try download.read() {
          try draft.append(part)
          progress(min(draft.sizeBytes, bytesMax))
        }
        return head.fields["docker-content-digest"]?.utf8.flatMap { ContentDigest($0) }
      } catch let error as HTTPClientError {
        let failure: ImageError =
          error == .timedOut
          ? .stalled(subject: fetch.subject, for: settings.stallTimeout)
          : .connection(subject: fetch.subject, reason: error.description)
        try fetch.broke(failure, at: draft.sizeBytes)
      }
    }
  }

  private static func answer(of download: HTTPDownload) throws(HTTPClientError) -> Bytes {
    var body = ByteBuffer()
    while body.count < answerBytesMax, let part = try download.read() { body.write(part) }
    return body.take()
  }

  private func context(for url: URL) throws(ImageError) -> TLSContext? {
    guard url.scheme == "https" else { return nil }
    let server = settings.server(at: url)
    if let known = contexts.with({ $0[server] }) { return known }
    var tls = TLSSettings.client(trustedFile: server.trustedFile, protocols: ["http/1.1"])
    if server.skipsVerification { tls.verification = .none }
    if let certificate = server.certificateFile, let key = server.keyFile {
      tls.credentials = TLSCredentials(certificateFile: certificate, privateKeyFile: key)
    }
    do throws(CryptoError) {
      let context = try TLSContext(tls)
      contexts.with { $0[server] = context }
      return context
    } catch {
      throw .connection(subject: "TLS for \(url.authority)", reason: error.description)
    }
  }
}

extension RegistryCredential {
  /// Stands for the credential in the catalog, which keeps no password.
  var fingerprint: String { ContentDigest(of: Bytes(basic)).hex }
}
