import Base
public import EventLoop
import HTTP
import ReconcilerKit
public import Registry
public import Transport

/// Sends planned writes to the API servers for admission, concurrently. Connects on first use. All
/// methods must be called on the loop's thread.
public final class RemoteAdmissionClient {
  /// The API servers. The first one is currently in use.
  private var servers: [Endpoint]
  private let client: HTTPClient

  /// Slightly longer than the API server's own timeout of one minute, which covers all webhook
  /// calls of a request.
  private static let timeout = Duration.seconds(65)

  /// `servers` must not be empty. `settings` contains their CA and the client certificate.
  public init(servers: [Endpoint], settings: ChannelSettings, loop: EventLoop) {
    precondition(!servers.isEmpty, "a client needs a server")
    self.servers = servers
    client = HTTPClient(loop: loop, settings: settings)
  }

  /// `completion` is called once, asynchronously. If a server fails, the step is sent to the next
  /// one, which is safe because admission writes nothing.
  public func admit(
    _ step: DelegatedAdmissionRequest,
    completion: @escaping (DelegatedAdmissionRequest.AdmissionOutcome) -> Void
  ) {
    var request = HTTPClient.Request("POST", DelegatedAdmissionRequest.path)
    request.fields = ["content-type": "application/json", "user-agent": "keelson"]
    request.body = step.body
    send(request, to: servers[...], completion: completion)
  }

  public func close() { client.close() }

  private func send(
    _ request: HTTPClient.Request, to untried: ArraySlice<Endpoint>,
    completion: @escaping (DelegatedAdmissionRequest.AdmissionOutcome) -> Void
  ) {
    guard let server = untried.first else { preconditionFailure("a server is left") }
    let isLast = untried.count == 1
    client.send(request, to: .init(server, named: server.host), timeout: Self.timeout) { [self] in
      switch $0 {
      case .success(let response) where response.status.rawValue != 503 || isLast:
        completion(.init(code: Int(response.status.rawValue), body: response.body))
      case .failure(let error) where isLast:
        completion(
          .rejected(
            .failed(
              "a webhook or an admission policy requires an API server, "
                + "but none is responding: \(error)")))
      case .success, .failure:
        if servers.first == server { servers.append(servers.removeFirst()) }
        send(request, to: untried.dropFirst(), completion: completion)
      }
    }
  }
}
