import Base
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import Linux
import Transport

/// Serves a `BootstrapServer` over HTTPS. Client certificates are optional, and expired ones are
/// accepted.
final class BootstrapListener: PlainHTTPDelegate {
  private let bootstrapServer: BootstrapServer
  private let loop: EventLoop
  private var server: HTTPServer?
  private var openRequests = 0

  private static let openRequestsMax = 64
  private static let bodyBytesMax = 16 << 10

  init(_ bootstrapServer: BootstrapServer, plan: ClusterPlan, loop: EventLoop) throws {
    self.bootstrapServer = bootstrapServer
    self.loop = loop
    let directory = bootstrapServer.directory
    let leaf = HealthEndpoint.certificate(of: try plan.requireMembership().host).name
    var settings = TLSSettings.server(
      directory.credentials(leaf),
      trustedFile: plan.caBundlePath(.storeNodes, in: directory), protocols: ["http/1.1"])
    settings.verification = .ifGiven
    settings.ignoresDates = true
    // Each request is authorized separately, and a removed host must be able to learn its status.
    settings.ignoresDenyList = true
    var limits = HTTPServerLimits()
    limits.bodyBytesMax = Self.bodyBytesMax
    let server = HTTPServer(
      loop: loop, delegate: self, logger: bootstrapServer.logger, limits: limits)
    self.server = server
    try server.listen(
      on: SocketAddress(.anyV4, port: HostMembership.hostAgentPort),
      settings: ChannelSettings(tls: try TLSContext(settings)))
  }

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    guard openRequests < Self.openRequestsMax else {
      server?.respond(.tooManyRequests, on: stream)
      return
    }
    openRequests += 1
    let port = LoopBound(self, on: loop)
    Task(executorPreference: loop) { [bootstrapServer, loop] in
      let (status, responseBody) = await bootstrapServer.respond(request)
      loop.submit { port.value.respond(status, responseBody, on: stream) }
    }
  }

  private func respond(_ status: StatusCode, _ responseBody: JSONValue, on stream: HTTPStreamID) {
    openRequests -= 1
    server?.respond(
      status, ["content-type": "application/json"], body: Bytes(responseBody.text() + "\n"),
      on: stream)
  }

  func requestClosed(on stream: HTTPStreamID) {
    // Nothing is cancelled. The response is discarded when it is ready.
  }

  var grpcRejectionMessage: String { "this port serves only keelson join" }
}
