import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import MonitoringCore
import Transport

/// The request for one target's metrics, and the connection that is reused between its scrapes.
final class TargetConnection {
  private let client: HTTPClient
  private let server: HTTPClient.Server
  private var request: HTTPClient.Request
  private let timeout: Duration

  init(to url: URL, _ settings: ScrapeSettings, over channel: ChannelSettings, loop: EventLoop) {
    client = HTTPClient(loop: loop, settings: channel)
    let endpoint = Endpoint(host: url.host, port: url.effectivePort ?? 80)
    server = HTTPClient.Server(endpoint, named: settings.tls.serverName ?? url.host)
    timeout = settings.effectiveTimeout
    request = HTTPClient.Request("GET", url.target)
    request.fields = [
      "accept": ScrapeResponse.acceptedTypes, "user-agent": "keelson-monitor",
      "x-prometheus-scrape-timeout-seconds": Bytes(String(timeout / .seconds(1))),
    ]
    if let value = settings.authorization { request.fields.append("authorization", Bytes(value)) }
  }

  func fetch(completion: @escaping (HTTPClient.Outcome) -> Void) {
    client.send(request, to: server, timeout: timeout, completion: completion)
  }

  func close() { client.close() }
}

/// A TLS context that is shared by the targets with the same TLS settings.
final class TargetTLSContext {
  let context: TLSContext
  /// An in-memory file for a key from a Secret, because OpenSSL reads keys from files.
  private let keyFile: FileDescriptor

  private struct InvalidClientCertificateError: Error, CustomStringConvertible {
    let description = "cert must be a PEM certificate, and keySecret its unencrypted private key"
  }

  init(_ configuration: ScrapeTLS) throws {
    var settings = TLSSettings.client(trustedFile: nil, protocols: ["http/1.1"])
    switch configuration.trust {
    case .system: break
    case .file(let path): settings.trustedFile = path
    case .pem(let text): settings.trustedPEM = text
    case .skipVerification: settings.verification = .none
    }
    let text = if case .pem(let text) = configuration.identity { text } else { Bytes() }
    let keyFile = try Files.makeSealedExecutable(text, named: "credentials")
    let path = "/proc/self/fd/\(keyFile.rawValue)"
    switch configuration.identity {
    case nil: break
    case .files(let certificate, let key):
      settings.credentials = TLSCredentials(certificateFile: certificate, privateKeyFile: key)
    case .pem: settings.credentials = TLSCredentials(certificateFile: path, privateKeyFile: path)
    }
    do {
      context = try TLSContext(settings)
    } catch {
      // Hide the path of the in-memory key file, which would mean nothing to the author of the
      // Secret.
      switch error {
      case .file(path, _, _), .encryptedKey(path), .keyMismatch(path, _):
        throw InvalidClientCertificateError()
      default: throw error
      }
    }
    self.keyFile = keyFile
  }
}
