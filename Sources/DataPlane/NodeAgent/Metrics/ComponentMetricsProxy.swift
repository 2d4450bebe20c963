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
  private let proxySocket: String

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

  init(of node: NodeDirectory, address: String, loop: EventLoop) {
    (nodeAddress, proxySocket) = (address, node.proxyMetricsSocket)
    client = HTTPClient(loop: loop, settings: ChannelSettings())
  }

  func relayMetrics(_ component: Component, to stream: HTTPStreamID, of server: HTTPServer) {
    var endpoints = ["127.0.0.1", nodeAddress].map { Endpoint(host: $0, port: component.port) }
    if component == .proxy {
      // Only the socket has the Ingress metrics.
      endpoints.insert(Endpoint(host: "localhost", port: 80), at: 0)
      endpoints[0].socketPath = proxySocket
    }
    fetchMetrics(from: endpoints[...]) { outcome in
      switch outcome {
      case .success(let response):
        server.respond(response.status, text: response.body.text, on: stream)
      case .failure(let error): server.respond(.serviceUnavailable, text: "\(error)", on: stream)
      }
    }
  }

  /// Tries the endpoints in order until one accepts the connection.
  private func fetchMetrics(
    from endpoints: ArraySlice<Endpoint>, completion: @escaping (HTTPClient.Outcome) -> Void
  ) {
    let server = HTTPClient.Server(endpoints[endpoints.startIndex])
    client.send(.init("GET", "/metrics"), to: server, timeout: .seconds(5)) { outcome in
      guard case .failure(.unreachable) = outcome, endpoints.count > 1 else {
        return completion(outcome)
      }
      fetchMetrics(from: endpoints.dropFirst(), completion: completion)
    }
  }
}
