public import Base
public import HTTP

/// Converts the body of a watch into WebSocket messages, one for each event.
public struct WebSocketWatch: Sendable {
  private let isProtobuf: Bool
  private var rest = Bytes()

  /// `fields` are those of the watch's response.
  public init(_ fields: HeaderFields) {
    isProtobuf = fields["content-type"]?.hasPrefix("application/vnd.kubernetes.protobuf") == true
  }

  /// Appends a part of the body, and returns the events that are now complete.
  public mutating func appendAndTakeMessages(_ part: Bytes) -> [WebSocketMessage] {
    rest = rest.isEmpty ? part : Bytes(joining: [rest, part])
    var messages: [WebSocketMessage] = []
    while let event = nextEvent {
      messages.append(WebSocketMessage(isProtobuf ? .binary : .text, rest[event]))
      rest = rest.dropFirst(event.upperBound)
    }
    return messages
  }

  /// The range of the next complete event. A JSON event is one line. A protobuf event has a length
  /// prefix, which a WebSocket message omits.
  private var nextEvent: Range<Int>? {
    guard isProtobuf else {
      return (0..<rest.count).first { rest[$0] == UInt8(ascii: "\n") }.map { 0..<$0 + 1 }
    }
    guard rest.count >= 4 else { return nil }
    let end = (0..<4).reduce(0) { $0 << 8 | Int(rest[$1]) } + 4
    return end <= rest.count ? 4..<end : nil
  }
}

extension HeaderFields {
  private static let subprotocols: Bytes = "sec-websocket-protocol"
  private static let tokenPrefix = "base64url.bearer.authorization.k8s.io."

  /// The headers, with a bearer token or dashboard key moved from the WebSocket subprotocols (the
  /// only header that browsers can set) to its own header, so that it is not echoed or forwarded.
  public var withoutTokenSubprotocol: HeaderFields {
    guard self[Self.subprotocols] != nil else { return self }
    var fields = self
    if let key = fields.removeSubprotocol(prefix: DashboardCookie.keyField.text + ".") {
      fields.append(DashboardCookie.keyField, Bytes(key))
    }
    guard let encoded = fields.removeSubprotocol(prefix: Self.tokenPrefix),
      self["authorization"] == nil
    else { return fields }
    // An invalid token must fail authentication rather than make the request anonymous.
    let token = Base64.decodeURL(encoded).flatMap { token in
      !token.isEmpty && token.array.allSatisfy { $0 > 0x20 && $0 < 0x7F } ? token.text : nil
    }
    fields.append("authorization", Bytes("Bearer " + (token ?? "invalid")))
    return fields
  }

  private mutating func removeSubprotocol(prefix: String) -> String? {
    let offered = listElements(Self.subprotocols)
    guard let value = offered.compactMap({ $0.removingPrefix(prefix) }).first else { return nil }
    self = HeaderFields(filter { $0.name != Self.subprotocols })
    let others = offered.filter { !$0.hasPrefix(bytes: prefix) }
    if !others.isEmpty { append(Self.subprotocols, Bytes(others.joined(separator: ", "))) }
    return String(value)
  }
}
