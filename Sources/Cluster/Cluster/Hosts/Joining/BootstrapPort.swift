import Base
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import Linux
import Transport

/// Serves a `BootstrapServer` over HTTPS. A client needs no certificate, and one that has ended
/// counts too.
final class BootstrapPort: HTTPServerDelegate {
  private let registrar: BootstrapServer
  private let loop: EventLoop
  private var server: HTTPServer?
  private var openRequests = 0

  private static let openRequestsMax = 64
  private static let bodyBytesMax = 16 << 10

  init(_ registrar: BootstrapServer, plan: ClusterPlan, loop: EventLoop) throws {
    self.registrar = registrar
    self.loop = loop
    let folder = registrar.folder
    let leaf = HealthEndpoint.certificate(of: try plan.requireMembership().host).name
    var settings = TLSSettings.server(
      TLSCredentials(certificateFile: folder.certificate(leaf), privateKeyFile: folder.key(leaf)),
      trustedFile: plan.trusted(.storeNodes, in: folder), protocols: ["http/1.1"])
    settings.verification = .ifGiven
    settings.ignoresDates = true
    // Each call checks the host list, and a removed host has to learn of its removal here.
    settings.ignoresDenyList = true
    var limits = HTTPServerLimits()
    limits.bodyBytesMax = Self.bodyBytesMax
    let server = HTTPServer(loop: loop, delegate: self, logger: registrar.logger, limits: limits)
    self.server = server
    try server.listen(
      on: SocketAddress(.anyV4, port: Membership.keeperPort),
      settings: ChannelSettings(tls: try TLSContext(settings)))
  }

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    guard openRequests < Self.openRequestsMax else {
      server?.respond(.tooManyRequests, on: stream)
      return
    }
    openRequests += 1
    let port = LoopBound(self, on: loop)
    Task(executorPreference: loop) { [registrar, loop] in
      let (status, answer) = await registrar.answer(request)
      loop.submit { port.value.respond(status, answer, on: stream) }
    }
  }

  private func respond(_ status: StatusCode, _ answer: JSONValue, on stream: HTTPStreamID) {
    openRequests -= 1
    server?.respond(
      status, ["content-type": "application/json"], body: Bytes(answer.text() + "\n"), on: stream)
  }

  func requestClosed(on stream: HTTPStreamID) {
    // Its answer is dropped when it comes.
  }

  // MARK: - No calls

  func callOpened(_ call: GRPCRequest, on stream: HTTPStreamID, from peer: HTTPPeer)
    -> CallAdmission
  {
    .refuse(GRPCStatus(.unimplemented, "this port serves only keelson join"))
  }

  func callReceived(_ message: Bytes, on stream: HTTPStreamID, tag: UInt32) {}
  func callHalfClosed(on stream: HTTPStreamID, tag: UInt32) {}
  func callClosed(on stream: HTTPStreamID, tag: UInt32) {}
  func callWritable(on stream: HTTPStreamID, tag: UInt32) {}
}
