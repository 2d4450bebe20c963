import Base
public import HTTP

/// A plain-text error response to a request on the agent's port.
public struct AgentHTTPError: Error, Equatable, Sendable {
  public let status: StatusCode
  public let text: String

  public init(_ status: StatusCode, _ text: String) {
    self.status = status
    self.text = text
  }
}

/// The operation that a client requests on a pod, parsed from a query in the kubelet's format.
public enum StreamOperation: Equatable, Sendable {
  /// Runs a command in a container, or attaches to one.
  case command(StreamRequest)
  /// Connects to ports of the pod. SPDY clients specify them later.
  case portForward(ports: [UInt16])

  /// Each port uses two channels, and the channel of a base64 message must be an ASCII character.
  private static let portsMax = 40

  public static func parseExec(in container: String, _ query: URLQuery) throws(AgentHTTPError)
    -> Self
  {
    var request = try parseStreamRequest(container, query)
    request.command = query.values(of: "command")
    guard !request.command.isEmpty else {
      throw AgentHTTPError(.badRequest, "you must specify a command")
    }
    return .command(request)
  }

  public static func parseAttach(to container: String, _ query: URLQuery) throws(AgentHTTPError)
    -> Self
  {
    .command(try parseStreamRequest(container, query))
  }

  public static func parsePortForward(_ query: URLQuery) throws(AgentHTTPError) -> Self {
    var ports: [UInt16] = []
    for text in query.values(of: "port").flatMap({ $0.split(byte: ",") }) {
      guard let port = UInt16(text), port > 0 else {
        throw AgentHTTPError(.badRequest, "unable to parse \"\(text)\" as a port")
      }
      ports.append(port)
    }
    guard ports.count <= portsMax else {
      throw AgentHTTPError(.badRequest, "a request can specify at most \(portsMax) ports")
    }
    return .portForward(ports: ports)
  }

  private static func parseStreamRequest(
    _ container: String, _ query: URLQuery
  ) throws(AgentHTTPError) -> StreamRequest {
    // A terminal combines stdout and stderr, so it has no separate error stream.
    let isTerminal = query["tty"] == "1"
    let request = StreamRequest(
      container: container, hasInput: query["input"] == "1", hasOutput: query["output"] == "1",
      hasErrors: query["error"] == "1" && !isTerminal, isTerminal: isTerminal)
    guard request.hasInput || request.hasOutput || request.hasErrors else {
      throw AgentHTTPError(.badRequest, "you must specify at least 1 of stdin, stdout, stderr")
    }
    return request
  }
}
