import Base
import HTTP

/// Joins pairs of streams to TCP connections into the pod: one stream carries the data, and the
/// other the reason if no connection can be made.
struct ForwardConversation: Conversation {
  /// Over plain channels each port of the request has one connection, and no other ever follows.
  private let fixedPorts: [UInt16]
  /// Error streams by the name of their pair. Clients open the data stream second.
  private var unpaired: [Bytes: UInt32] = [:]
  /// The key is the number of the data stream, which the link has too.
  private var connections: [UInt32: Connection] = [:]

  private struct Connection {
    let errorStream: UInt32
    let port: UInt16
    var hasClientEnded = false
    var hasPodEnded = false
  }

  static let connectionsMax = 512

  init(fixedPorts: [UInt16]) {
    self.fixedPorts = fixedPorts
  }

  mutating func begin(into moves: inout [Move]) {
    for (index, port) in fixedPorts.enumerated() {
      let stream = UInt32(2 * index)
      var label = ByteBuffer()
      label.write(littleEndian: port)
      moves += [stream, stream + 1].map { .client(.send($0, label.bytes)) }
      connect(stream, Connection(errorStream: stream + 1, port: port), &moves)
    }
  }

  mutating func interrupt(because reason: String, into moves: inout [Move]) {
    moves.append(.client(.finish))
  }

  private mutating func connect(_ stream: UInt32, _ connection: Connection, _ moves: inout [Move]) {
    connections[stream] = connection
    moves.append(.link(LinkID(stream), .connect(.port(connection.port))))
  }

  // MARK: - From the client

  mutating func hear(_ event: ClientEvent, into moves: inout [Move]) {
    switch event {
    case .opened(let stream, let fields): open(stream, fields, &moves)
    case .data(let stream, let bytes):
      guard connections[stream]?.hasClientEnded == false else { return }
      moves.append(.link(LinkID(stream), .send(bytes)))
    case .ended(let stream):
      guard let connection = connections[stream], !connection.hasClientEnded else { return }
      if connection.hasPodEnded { return remove(stream, &moves) }
      connections[stream]?.hasClientEnded = true
      moves.append(.link(LinkID(stream), .endOutput))
    case .reset(let stream):
      unpaired = unpaired.filter { $0.value != stream }
      remove(stream, &moves)
    }
  }

  private mutating func open(_ stream: UInt32, _ fields: HeaderFields, _ moves: inout [Move]) {
    let (type, pair) = (fields["streamtype"], fields["requestid"] ?? Bytes())
    let port = UInt16(fields["port"]?.text ?? "") ?? 0
    if type == "error", port > 0, unpaired.count + connections.count < Self.connectionsMax {
      unpaired[pair] = stream
      moves.append(.client(.accept(stream)))
    } else if type == "data", port > 0, let errorStream = unpaired.removeValue(forKey: pair) {
      moves.append(.client(.accept(stream)))
      connect(stream, Connection(errorStream: errorStream, port: port), &moves)
    } else {
      moves.append(.client(.refuse(stream)))
    }
  }

  // MARK: - From the pod

  mutating func hear(_ event: LinkEvent, on link: LinkID, into moves: inout [Move]) {
    let stream = link.number
    guard let connection = connections[stream] else { return }
    switch event {
    case .received(let bytes): moves.append(.client(.send(stream, bytes)))
    case .unreachable(let reason):
      let words = "error forwarding port \(connection.port) to pod: \(reason)"
      moves.append(.client(.send(connection.errorStream, Bytes(words))))
      remove(stream, &moves)
    // Plain channels cannot tell that one direction has ended.
    case .ended where !connection.hasClientEnded && fixedPorts.isEmpty: endStreams(stream, &moves)
    // A broken connection is no error to tell: kubectl would give up all the others with it.
    case .ended, .closed: remove(stream, &moves)
    }
  }

  /// kubectl keeps its own client waiting until the error stream has ended as well.
  private mutating func endStreams(_ stream: UInt32, _ moves: inout [Move]) {
    guard let connection = connections[stream], !connection.hasPodEnded else { return }
    connections[stream]?.hasPodEnded = true
    moves += [stream, connection.errorStream].map { .client(.end($0)) }
  }

  private mutating func remove(_ stream: UInt32, _ moves: inout [Move]) {
    endStreams(stream, &moves)
    guard connections.removeValue(forKey: stream) != nil else { return }
    moves.append(.link(LinkID(stream), .disconnect))
    if connections.isEmpty, !fixedPorts.isEmpty { moves.append(.client(.finish)) }
  }
}
