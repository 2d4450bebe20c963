import Base
import HTTP

/// One of the ways in which Kubernetes' clients put several streams on one connection.
struct Dialect: Hashable, Sendable {
  let carrier: Carrier
  /// The generation of `channel.k8s.io`: 3 added SPDY's stream of terminal sizes, 4 the exit code,
  /// and 5 the end of input over WebSocket.
  let version: Int

  enum Carrier: Hashable {
    /// Each WebSocket message begins with the number of its stream.
    case channels
    /// The same in text: the number is a digit, and the rest is base64.
    case textChannels
    case spdy
    /// The bytes of SPDY travel in WebSocket messages.
    case tunnelledSPDY

    /// Whether the client opens its streams, or they have fixed numbers from the start.
    var opensStreams: Bool { self == .spdy || self == .tunnelledSPDY }
  }

  init(_ carrier: Carrier, version: Int = 1) {
    self.carrier = carrier
    self.version = version
  }

  private static let commands = [
    ("v5.channel.k8s.io", Dialect(.channels, version: 5)),
    ("v4.channel.k8s.io", Dialect(.channels, version: 4)),
    ("v4.base64.channel.k8s.io", Dialect(.textChannels, version: 4)),
    ("channel.k8s.io", Dialect(.channels)),
    ("base64.channel.k8s.io", Dialect(.textChannels)),
    // kubectl offers version 5 over SPDY too, where it does not exist.
    ("v4.channel.k8s.io", Dialect(.spdy, version: 4)),
    ("v3.channel.k8s.io", Dialect(.spdy, version: 3)),
    ("v2.channel.k8s.io", Dialect(.spdy, version: 2)),
    ("channel.k8s.io", Dialect(.spdy)),
  ]

  private static let portForwards = [
    ("SPDY/3.1+portforward.k8s.io", Dialect(.tunnelledSPDY)),
    ("v4.channel.k8s.io", Dialect(.channels, version: 4)),
    ("v4.base64.channel.k8s.io", Dialect(.textChannels, version: 4)),
    ("portforward.k8s.io", Dialect(.spdy)),
  ]

  /// Takes the first of the client's offers that serves, and words the answer's fields.
  static func negotiate(
    _ fields: HeaderFields, for purpose: StreamPurpose, sha1: (Bytes) -> Bytes
  ) throws(StreamRefusal) -> (dialect: Dialect, answer: HeaderFields) {
    let known = if case .command = purpose { commands } else { portForwards }
    if let handshake = WebSocketHandshake(fields) {
      guard !handshake.subprotocols.isEmpty else {
        return (Dialect(.channels), handshake.answer(subprotocol: nil, sha1: sha1))
      }
      let (name, dialect) = try choose(handshake.subprotocols, known.filter { $1.carrier != .spdy })
      return (dialect, handshake.answer(subprotocol: name, sha1: sha1))
    }
    guard fields.upgrades.contains("spdy/3.1") else {
      throw StreamRefusal(
        .badRequest, "unable to upgrade: expected SPDY/3.1, or WebSocket version 13 with a key")
    }
    let field: Bytes = "x-stream-protocol-version"
    let (name, dialect) = try choose(fields.list(field), known.filter { $1.carrier == .spdy })
    return (dialect, ["connection": "Upgrade", "upgrade": "SPDY/3.1", field: Bytes(name)])
  }

  private static func choose(
    _ offers: [String], _ known: [(name: String, Dialect)]
  ) throws(StreamRefusal) -> (String, Dialect) {
    for offer in offers {
      if let match = known.first(where: { $0.name == offer }) { return match }
    }
    throw StreamRefusal(
      .forbidden,
      "unable to upgrade: unable to negotiate protocol: "
        + "client supports [\(offers.joined(separator: " "))], "
        + "server accepts [\(known.map(\.name).joined(separator: " "))]")
  }
}
