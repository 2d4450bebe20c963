import Base
import ClusterCore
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
  private let directory: ClusterDirectory
  private let logger: Logger
  private let loop: EventLoop
  private var server: HTTPServer?
  private var openRequests = 0

  private static let openRequestsMax = 64

  init(_ plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop, logger: Logger) throws {
    self.directory = directory
    self.logger = logger
    self.loop = loop
    let leaf = HealthEndpoint.certificate(of: try plan.requireMembership().host).name
    var settings = TLSSettings.server(
      directory.credentials(leaf),
      trustedFile: plan.caBundlePath(.storeNodes, in: directory), protocols: ["http/1.1"])
    settings.verification = .ifGiven
    settings.ignoresDates = true
    // Each request is authorized separately, and a removed host must be able to learn its status.
    settings.ignoresDenyList = true
    var limits = HTTPServerLimits()
    limits.bodyBytesMax = 16 << 10
    server = HTTPServer(loop: loop, delegate: self, logger: logger, limits: limits)
    try server?.listen(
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
    Task(executorPreference: loop) { [directory, loop, logger] in
      let (status, body) = await BootstrapListener.handle(
        request, in: directory, loop: loop, logger: logger)
      loop.submit { port.value.respond(status, body, on: stream) }
    }
  }

  private static func handle(
    _ request: HTTPRequest, in directory: ClusterDirectory, loop: EventLoop, logger: Logger
  ) async -> (StatusCode, JSONValue) {
    if request.path == HealthEndpoint.path {
      return await HealthEndpoint(directory: directory, loop: loop).respond(to: request)
    }
    guard request.method == "POST", request.path.hasPrefix("/v1/"),
      let method = BootstrapMethod(rawValue: request.path.dropFirst(4).text),
      let body = try? JSONValue(parsing: request.body)
    else { return (.notFound, ["error": .string(BootstrapServer.unknownRequestMessage)]) }
    let client = BootstrapServer.Client(
      address: request.peer.host,
      certificate: request.peer.identity.map { ($0.commonName, $0.organizations, $0.notAfter) })
    let shell = HostShell(directory, loop: loop)
    shell.logger = logger
    do {
      let state = try await shell.run(BootstrapServer(method, body: body, from: client).steps)
      return (.ok, state.response)
    } catch {
      let (status, body) = BootstrapServer.response(for: error)
      return (StatusCode(rawValue: UInt16(status)), body)
    }
  }

  private func respond(_ status: StatusCode, _ json: JSONValue, on stream: HTTPStreamID) {
    openRequests -= 1
    let body = Bytes(json.text() + "\n")
    server?.respond(status, ["content-type": "application/json"], body: body, on: stream)
  }

  func requestClosed(on stream: HTTPStreamID) {
    // Nothing is cancelled. The response is discarded when it is ready.
  }

  var grpcRejectionMessage: String { BootstrapServer.unknownRequestMessage }
}
