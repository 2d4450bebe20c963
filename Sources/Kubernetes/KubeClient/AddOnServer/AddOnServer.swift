import Base
import Cryptography
public import EventLoop
import HTTP
import JSON
import KubeClientCore
public import Linux
public import Transport

/// The API that an add-on serves through an `AddOnServer`. It is called on the loop's thread.
public protocol AddOnService: AnyObject {
  /// Returns the permissions that the request needs. A request that needs none needs no token
  /// either.
  func requiredPermissions(for request: HTTPRequest) -> [AccessPermission]

  /// The service may respond immediately or later.
  func serve(_ call: AddOnRequest)
}

/// An HTTPS server for an add-on's own API. It authenticates clients with the cluster's tokens.
public final class AddOnServer: PlainHTTPDelegate {
  private(set) var server: HTTPServer?
  private let service: any AddOnService
  private let tokens: TokenReviewer
  private let loop: EventLoop
  private var requests: [HTTPStreamID: AddOnRequest] = [:]

  struct ListenFailure: Error, CustomStringConvertible {
    let address: SocketAddress
    let reason: Errno

    var description: String { "cannot listen on \(address): \(reason)" }
  }

  /// Starts listening. `serving.crt` and `serving.key` in the directory are reloaded when they are
  /// renewed.
  public init(
    to service: any AddOnService, at addresses: [SocketAddress],
    certificateDirectory directory: String, client: APIClient, loop: EventLoop, logger: Logger
  ) throws {
    self.service = service
    self.loop = loop
    tokens = TokenReviewer(client: client, loop: loop)
    let credentials = TLSCredentials(
      certificateFile: directory + "/serving.crt", privateKeyFile: directory + "/serving.key")
    let settings = ChannelSettings(tls: try TLSContext(.server(credentials)))
    var limits = HTTPServerLimits()
    limits.connectionsMax = 1000
    server = HTTPServer(loop: loop, delegate: self, logger: logger, limits: limits)
    for address in addresses {
      do {
        try server?.listen(on: address, settings: settings)
      } catch {
        throw ListenFailure(address: address, reason: error)
      }
    }
  }

  public func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    let call = AddOnRequest(request, on: stream, owner: self)
    requests[stream] = call
    authorize(call) { [service] result in
      switch result {
      case .success(let user):
        call.user = user
        service.serve(call)
      case .failure(let failure):
        let status = StatusCode(rawValue: UInt16(failure.status ?? 503))
        // A Basic challenge would make a browser store the token and send it with cross-site
        // requests.
        let fields: HeaderFields = status == .unauthorized ? ["www-authenticate": "Bearer"] : [:]
        call.respond(status, fields, json: ["message": .string(failure.description)])
      }
    }
  }

  public func requestClosed(on stream: HTTPStreamID) {
    // The service may be in the middle of a `send`, so notify it in a later loop iteration.
    guard let onClose = requests.removeValue(forKey: stream)?.onClose.take() else { return }
    loop.schedule(after: .zero, onClose)
  }

  func removeRequest(_ stream: HTTPStreamID) { requests.removeValue(forKey: stream)?.onClose = nil }

  func abort(_ stream: HTTPStreamID) {
    requestClosed(on: stream)
    server?.reset(stream, .cancel)
  }

  /// Periodically rechecks a stream's token, and aborts the stream if it is rejected. The stream
  /// stays open if the API server does not respond.
  func scheduleReauthorization(_ stream: HTTPStreamID) {
    loop.schedule(after: TokenReviewer.cacheTTL) { [self] in
      guard let call = requests[stream] else { return }
      authorize(call) { [self] result in
        if case .failure(let failure) = result, failure.status != nil { return abort(stream) }
        scheduleReauthorization(stream)
      }
    }
  }

  /// Authorizes a request. The result is dropped if the client disconnects first.
  private func authorize(
    _ call: AddOnRequest, then completion: @escaping (TokenReviewer.ReviewResult) -> Void
  ) {
    let permissions = service.requiredPermissions(for: call.request)
    guard !permissions.isEmpty else { return completion(.success("")) }
    tokens.authorize(call.request.fields, for: permissions) { [self, stream = call.stream] result in
      if requests[stream] != nil { completion(result) }
    }
  }

  public var grpcRejectionMessage: String { "this port does not serve gRPC" }
}
