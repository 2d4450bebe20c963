import Base
import Cryptography
import DeliveryCore
import EventLoop
import HTTP
import Linux
import Transport

/// Serves `POST /collect` over HTTPS, only to cluster administrators.
final class RegistryAdminServer: PlainHTTPDelegate {
  private let collector: RegistryGarbageCollector
  private var server: HTTPServer?

  init(collector: RegistryGarbageCollector, loop: EventLoop, logger: Logger) throws {
    self.collector = collector
    let certificates = RegistryMountPaths.certificates
    let credentials = TLSCredentials(
      certificateFile: certificates + "/serving.crt", privateKeyFile: certificates + "/serving.key")
    let tls = try TLSContext(
      .server(credentials, trustedFile: certificates + "/ca.crt", protocols: ["http/1.1"]))
    server = HTTPServer(loop: loop, delegate: self, logger: logger, limits: HTTPServerLimits())
    try server?.listen(
      on: SocketAddress(.anyV4, port: RegistryServerRole.controlPort),
      settings: ChannelSettings(tls: tls))
  }

  func close() { server?.close() }

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    guard request.peer.identity?.organizations.contains("system:masters") == true else {
      return respond(.forbidden, "only the group system:masters may use this port", on: stream)
    }
    guard request.method == "POST", request.path == "/collect" else {
      return respond(.notFound, grpcRejectionMessage, on: stream)
    }
    collector.collect { [self] outcome in
      switch outcome {
      case .success(let summary): respond(.ok, summary, on: stream)
      case .failure(let error): respond(.serviceUnavailable, "\(error)", on: stream)
      }
    }
  }

  private func respond(_ status: StatusCode, _ text: String, on stream: HTTPStreamID) {
    server?.respond(status, ["content-type": "text/plain"], body: Bytes(text), on: stream)
  }

  func requestClosed(on stream: HTTPStreamID) {
    // A running garbage collection continues after the client disconnects, and its response is
    // dropped.
  }

  var grpcRejectionMessage: String { "this port is only for 'keelson registry collect'" }
}
