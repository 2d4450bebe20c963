import Base
import HTTP

/// Connects pairs of streams to TCP connections into the pod. One stream carries the data, and the
/// other the error if the connection fails.
struct PortForwardStreamHandler: SessionStreamHandler {
  /// With WebSocket channels, each requested port has exactly one connection.
  private let fixedPorts: [UInt16]
  /// The error streams whose data stream the client has not opened yet, by request ID.
  private var unpaired: [Bytes: UInt32] = [:]
  /// The connections by data stream ID, which is also their `PodConnectionID`.
  private var connections: [UInt32: Connection] = [:]

  private struct Connection {
    let errorStream: UInt32
    let port: UInt16
    var hasClientClosed = false
    var hasPodClosed = false
  }

  static let connectionsMax = 512

  init(fixedPorts: [UInt16]) {
    self.fixedPorts = fixedPorts
  }

  mutating func start(into actions: inout [StreamAction]) {
    for (index, port) in fixedPorts.enumerated() {
      let stream = UInt32(2 * index)
      var label = ByteBuffer()
      label.write(littleEndian: port)
      actions += [stream, stream + 1].map { .client(.send($0, label.bytes)) }
      connectToPodPort(stream, Connection(errorStream: stream + 1, port: port), &actions)
    }
  }

  mutating func terminateSession(because reason: String, into actions: inout [StreamAction]) {
    actions.append(.client(.finish))
  }

  private mutating func connectToPodPort(
    _ stream: UInt32, _ connection: Connection, _ actions: inout [StreamAction]
  ) {
    connections[stream] = connection
    actions.append(.link(PodConnectionID(stream), .connect(.port(connection.port))))
  }

  // MARK: - From the client

  mutating func handle(_ event: ClientStreamEvent, into actions: inout [StreamAction]) {
    switch event {
    case .opened(let stream, let fields): handleStreamOpened(stream, fields, &actions)
    case .data(let stream, let bytes):
      guard connections[stream]?.hasClientClosed == false else { return }
      actions.append(.link(PodConnectionID(stream), .send(bytes)))
    case .ended(let stream):
      guard let connection = connections[stream], !connection.hasClientClosed else { return }
      if connection.hasPodClosed { return removeConnection(stream, &actions) }
      connections[stream]?.hasClientClosed = true
      actions.append(.link(PodConnectionID(stream), .endOutput))
    case .reset(let stream):
      unpaired = unpaired.filter { $0.value != stream }
      removeConnection(stream, &actions)
    }
  }

  private mutating func handleStreamOpened(
    _ stream: UInt32, _ fields: HeaderFields, _ actions: inout [StreamAction]
  ) {
    let (type, pair) = (fields["streamtype"], fields["requestid"] ?? Bytes())
    let port = UInt16(fields["port"]?.text ?? "") ?? 0
    if type == "error", port > 0, unpaired.count + connections.count < Self.connectionsMax {
      unpaired[pair] = stream
      actions.append(.client(.accept(stream)))
    } else if type == "data", port > 0, let errorStream = unpaired.removeValue(forKey: pair) {
      actions.append(.client(.accept(stream)))
      connectToPodPort(stream, Connection(errorStream: errorStream, port: port), &actions)
    } else {
      actions.append(.client(.reject(stream)))
    }
  }

  // MARK: - From the pod

  mutating func handle(
    _ event: PodConnectionEvent, on link: PodConnectionID, into actions: inout [StreamAction]
  ) {
    let stream = link.number
    guard let connection = connections[stream] else { return }
    switch event {
    case .received(let bytes): actions.append(.client(.send(stream, bytes)))
    case .unreachable(let reason):
      let message = "error forwarding port \(connection.port) to pod: \(reason)"
      actions.append(.client(.send(connection.errorStream, Bytes(message))))
      removeConnection(stream, &actions)
    // WebSocket channels cannot signal a half-close.
    case .ended where !connection.hasClientClosed && fixedPorts.isEmpty:
      endStreams(stream, &actions)
    // A broken connection is not reported as an error, or kubectl would close all the others too.
    case .ended, .closed: removeConnection(stream, &actions)
    }
  }

  /// kubectl keeps its own client waiting until the error stream has ended as well.
  private mutating func endStreams(_ stream: UInt32, _ actions: inout [StreamAction]) {
    guard let connection = connections[stream], !connection.hasPodClosed else { return }
    connections[stream]?.hasPodClosed = true
    actions += [stream, connection.errorStream].map { .client(.end($0)) }
  }

  private mutating func removeConnection(_ stream: UInt32, _ actions: inout [StreamAction]) {
    endStreams(stream, &actions)
    guard connections.removeValue(forKey: stream) != nil else { return }
    actions.append(.link(PodConnectionID(stream), .disconnect))
    if connections.isEmpty, !fixedPorts.isEmpty { actions.append(.client(.finish)) }
  }
}
