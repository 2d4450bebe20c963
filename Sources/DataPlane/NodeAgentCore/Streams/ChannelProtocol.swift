import Base
import HTTP

/// One of the protocols with which Kubernetes clients multiplex streams over one connection.
struct ChannelProtocol: Hashable, Sendable {
  let transport: Transport
  /// The version of `channel.k8s.io`. Version 3 added the terminal size stream to SPDY, version 4
  /// the exit code, and version 5 the closing of stdin over WebSocket.
  let version: Int

  enum Transport: Hashable {
    /// Each WebSocket message begins with the number of its stream.
    case channels
    /// Like `channels`, but as text: the number is a digit, and the rest is base64.
    case textChannels
    case spdy
    case tunnelledSPDY

    /// Whether the client opens each stream explicitly. Otherwise, streams have fixed numbers.
    var opensStreams: Bool { self == .spdy || self == .tunnelledSPDY }
  }

  init(_ transport: Transport, version: Int = 1) {
    self.transport = transport
    self.version = version
  }

  private static let commands = [
    ("v5.channel.k8s.io", ChannelProtocol(.channels, version: 5)),
    ("v4.channel.k8s.io", ChannelProtocol(.channels, version: 4)),
    ("v4.base64.channel.k8s.io", ChannelProtocol(.textChannels, version: 4)),
    ("channel.k8s.io", ChannelProtocol(.channels)),
    ("base64.channel.k8s.io", ChannelProtocol(.textChannels)),
    // kubectl offers version 5 over SPDY too, where it does not exist.
    ("v4.channel.k8s.io", ChannelProtocol(.spdy, version: 4)),
    ("v3.channel.k8s.io", ChannelProtocol(.spdy, version: 3)),
    ("v2.channel.k8s.io", ChannelProtocol(.spdy, version: 2)),
    ("channel.k8s.io", ChannelProtocol(.spdy)),
  ]

  private static let portForwards = [
    ("SPDY/3.1+portforward.k8s.io", ChannelProtocol(.tunnelledSPDY)),
    ("v4.channel.k8s.io", ChannelProtocol(.channels, version: 4)),
    ("v4.base64.channel.k8s.io", ChannelProtocol(.textChannels, version: 4)),
    ("portforward.k8s.io", ChannelProtocol(.spdy)),
  ]

  /// Selects the first supported protocol that the client offers, and returns the response headers.
  static func negotiate(
    _ fields: HeaderFields, for purpose: StreamOperation, sha1: (Bytes) -> Bytes
  ) throws(AgentHTTPError) -> (dialect: ChannelProtocol, answer: HeaderFields) {
    let supported = if case .command = purpose { commands } else { portForwards }
    if let handshake = WebSocketHandshake(fields) {
      guard !handshake.subprotocols.isEmpty else {
        return (ChannelProtocol(.channels), handshake.responseFields(subprotocol: nil, sha1: sha1))
      }
      let (name, selected) = try chooseProtocol(
        handshake.subprotocols, supported.filter { $1.transport != .spdy })
      return (selected, handshake.responseFields(subprotocol: name, sha1: sha1))
    }
    guard fields.upgrades.contains("spdy/3.1") else {
      throw AgentHTTPError(
        .badRequest, "unable to upgrade: expected SPDY/3.1, or WebSocket version 13 with a key")
    }
    let field: Bytes = "x-stream-protocol-version"
    let (name, selected) = try chooseProtocol(
      fields.listElements(field), supported.filter { $1.transport == .spdy })
    return (selected, ["connection": "Upgrade", "upgrade": "SPDY/3.1", field: Bytes(name)])
  }

  private static func chooseProtocol(
    _ offers: [String], _ supported: [(name: String, ChannelProtocol)]
  ) throws(AgentHTTPError) -> (String, ChannelProtocol) {
    for offer in offers {
      if let match = supported.first(where: { $0.name == offer }) { return match }
    }
    throw AgentHTTPError(
      .forbidden,
      "unable to upgrade: unable to negotiate protocol: "
        + "client supports [\(offers.joined(separator: " "))], "
        + "server accepts [\(supported.map(\.name).joined(separator: " "))]")
  }
}
