import Base
import EventLoop
import HTTP
import Linux
import Objects
import Transport

/// The kubelet API port that all hollow nodes of a process share. It serves no logs or streams.
///
///     GET  /usage/<node>
///
/// Use it only on the loop's thread.
final class HollowKubeletAPIServer: AgentPortDelegate {
  var usage: (_ node: String) -> NodeUsage? = { _ in nil }
  private(set) var address: SocketAddress
  private let configuration: AgentPortConfiguration
  private var server: HTTPServer?

  init(_ configuration: AgentPortConfiguration, loop: EventLoop, logger: Logger) throws(Errno) {
    self.configuration = configuration
    address = configuration.address
    let server = HTTPServer(loop: loop, delegate: self, logger: logger, limits: .agentPort)
    self.server = server
    address = try server.listen(as: configuration, logger: logger)
  }

  func close() { server?.close() }

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    let parts = request.path.text.split(byte: "/")
    if !configuration.isAPIServer(request.peer) {
      server?.respond(.forbidden, text: "Forbidden\n", on: stream)
    } else if request.method == "GET", parts.count == 2, parts[0] == "usage" {
      server?.respond(with: usage(String(parts[1])), on: stream)
    } else {
      server?.respond(
        .badRequest, text: "hollow nodes do not support logs, exec, attach or port forwarding",
        on: stream)
    }
  }

  func requestClosed(on stream: HTTPStreamID) {}
}
