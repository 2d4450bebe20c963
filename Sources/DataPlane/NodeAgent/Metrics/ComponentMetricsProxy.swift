import Base
import EventLoop
import HTTP
import Transport

/// Fetches the metrics of the other components on the agent's host.
///
/// In a multi-host cluster they listen only on loopback, because they require no credentials. A
/// remote monitor reads them through the agent, which authenticates it.
struct ComponentMetricsProxy {
  private let client: HTTPClient
  /// In a single-host cluster, the proxy and the DNS server listen on the node's address.
  private let nodeAddress: String

  /// A component whose metrics can be fetched. The raw value is the name of its subcommand.
  enum Component: String {
    case proxy, dns, scheduler
    case controllerManager = "controller-manager"

    /// The default port of the component's `--metrics-address`.
    fileprivate var port: UInt16 {
      switch self {
      case .proxy: 10_249
      case .dns: 9153
      case .scheduler: 10_259
      case .controllerManager: 10_257
      }
    }
  }

  init(nodeAddress: String, loop: EventLoop) {
    self.nodeAddress = nodeAddress
    client = HTTPClient(loop: loop, settings: ChannelSettings())
  }

  func relayMetrics(_ component: Component, to stream: HTTPStreamID, of server: HTTPServer) {
    fetchMetrics(component, from: ["127.0.0.1", nodeAddress]) { outcome in
      switch outcome {
      case .success(let response):
        server.respond(response.status, text: response.body.text, on: stream)
      case .failure(let error): server.respond(.serviceUnavailable, text: "\(error)", on: stream)
      }
    }
  }

  /// Tries the addresses in order until one accepts the connection.
  private func fetchMetrics(
    _ component: Component, from addresses: ArraySlice<String>,
    completion: @escaping (HTTPClient.Outcome) -> Void
  ) {
    let server = HTTPClient.Server(
      Endpoint(host: addresses[addresses.startIndex], port: component.port))
    client.send(.init("GET", "/metrics"), to: server, timeout: .seconds(5)) { outcome in
      guard case .failure(.unreachable) = outcome, addresses.count > 1 else {
        return completion(outcome)
      }
      fetchMetrics(component, from: addresses.dropFirst(), completion: completion)
    }
  }
}
