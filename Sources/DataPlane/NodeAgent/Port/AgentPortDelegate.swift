import Base
import Cryptography
import EventLoop
import HTTP
import JSON
import Linux
import Objects
import Transport

/// The HTTP delegate for the kubelet API of a real or hollow agent. It rejects gRPC calls.
protocol AgentPortDelegate: PlainHTTPDelegate {}

extension AgentPortDelegate {
  var grpcRejectionMessage: String { "this port serves only logs, streams and metrics" }
}

extension AgentPortConfiguration {
  func isAPIServer(_ peer: HTTPPeer) -> Bool {
    (peer.identity?.commonName).map(apiServerNames.contains(exactly:)) ?? false
  }
}

extension HTTPServerLimits {
  /// A request body is read before authorization, so it must be small.
  static var agentPort: HTTPServerLimits {
    var limits = HTTPServerLimits()
    limits.bodyBytesMax = 4096
    return limits
  }
}

extension HTTPServer {
  func listen(as port: AgentPortConfiguration, logger: Logger) throws(Errno) -> SocketAddress {
    let settings = ChannelSettings(tls: port.tls, workers: try WorkerPool(threads: 1))
    do {
      let address = try listen(on: port.address, settings: settings)
      if port.address.host != .loopbackV4 {
        // Agents in the host's network, such as Fluent Bit, connect to the kubelet on loopback.
        do throws(Errno) {
          _ = try listen(on: SocketAddress(.loopbackV4, port: address.port), settings: settings)
        } catch {
          logger.info("not serving the kubelet API on 127.0.0.1", ["error": error])
        }
      }
      return address
    } catch {
      guard error == .addressInUse, port.allowsOtherPort else { throw error }
    }
    let address = try listen(on: SocketAddress(port.address.host, port: 0), settings: settings)
    logger.warn(
      "the default port of the kubelet API is in use; using a free port instead",
      ["default": port.address, "address": address])
    return address
  }

  func respond(_ status: StatusCode, text: String, on id: HTTPStreamID) {
    respond(status, ["content-type": "text/plain; charset=utf-8"], body: Bytes(text), on: id)
  }

  func respond(with usage: NodeUsage?, on id: HTTPStreamID) {
    guard let usage else {
      return respond(.serviceUnavailable, text: "node metrics are not available yet", on: id)
    }
    respond(json: usage.json, on: id)
  }

  func respond(json: JSONValue, on id: HTTPStreamID) {
    respond(.ok, ["content-type": "application/json"], body: Bytes(json.text()), on: id)
  }
}
