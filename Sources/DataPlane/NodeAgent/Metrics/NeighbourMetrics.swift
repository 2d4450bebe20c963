import Base
import EventLoop
import HTTP
import Transport

/// Fetches the metrics of the other components of the agent's host.
///
/// On one host of several they serve only the loopback, because they ask for no credentials. A
/// monitor on another host reads them through the agent, which does.
struct NeighbourMetrics {
  private let client: HTTPClient

  /// The raw values are the subcommands.
  enum Component: String {
    case proxy, dns, scheduler
    case controllerManager = "controller-manager"

    /// This is the default of the component's `--metrics-address`.
    fileprivate var port: UInt16 {
      switch self {
      case .proxy: 10_249
      case .dns: 9153
      case .scheduler: 10_259
      case .controllerManager: 10_257
      }
    }
  }

  init(loop: EventLoop) {
    client = HTTPClient(loop: loop, settings: ChannelSettings())
  }

  func relay(_ component: Component, to stream: HTTPStreamID, of server: HTTPServer) {
    let endpoint = Endpoint(host: "127.0.0.1", port: component.port)
    let neighbour = HTTPClient.Server(endpoint, named: endpoint.host)
    client.send(.init("GET", "/metrics"), to: neighbour, timeout: .seconds(5)) { outcome in
      switch outcome {
      case .success(let page): server.respond(page.status, text: page.body.text, on: stream)
      case .failure(let error): server.respond(.serviceUnavailable, text: "\(error)", on: stream)
      }
    }
  }
}
