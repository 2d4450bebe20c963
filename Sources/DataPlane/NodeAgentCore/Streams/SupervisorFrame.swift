public import Base

/// A request to run a command in a container, or to attach to the container's standard streams.
public struct StreamRequest: Equatable, Sendable {
  public var container: String
  /// The command to run; empty to attach.
  public var command: [String]
  public var hasInput: Bool
  public var hasOutput: Bool
  public var hasErrors: Bool
  public var isTerminal: Bool

  public init(
    container: String, command: [String] = [], hasInput: Bool = false, hasOutput: Bool = true,
    hasErrors: Bool = true, isTerminal: Bool = false
  ) {
    self.container = container
    self.command = command
    self.hasInput = hasInput
    self.hasOutput = hasOutput
    self.hasErrors = hasErrors
    self.isTerminal = isTerminal
  }
}

/// A message on a pod's `streams` socket, which accepts one connection for each session:
///
///     client:      open (input | resize | inputEnd)* kill?
///     supervisor:  (output | errors)* (exited | failed)
///
/// The client closes the connection, so that no output is lost even if it reads slowly. A frame
/// consists of a one-byte kind, a four-byte payload length (big-endian), and the payload.
/// Supervisors keep running across agent upgrades, so a kind never changes its meaning.
public enum SupervisorFrame: Equatable, Sendable {
  case open(StreamRequest)
  case input(Bytes)
  case inputEnd
  case resize(columns: UInt16, rows: UInt16)
  case output(Bytes)
  case errors(Bytes)
  /// The command, or the container that the client was attached to, has exited.
  case exited(code: Int32)
  case failed(String)
  /// Kills the command, which otherwise outlives its client.
  case kill

  /// A reader rejects longer payloads.
  public static let payloadBytesMax = 4 << 20

  fileprivate enum Kind: UInt8 {
    case open = 1
    case input, inputEnd, resize, output, errors, exited, failed, kill
  }

  public var encoded: Bytes {
    let (kind, payload) = parts
    var frame = ByteBuffer(capacity: SupervisorFrameReader.headerBytes + payload.count)
    frame.write(kind.rawValue)
    frame.write(bigEndian: UInt32(clamping: payload.count))
    frame.write(payload)
    return frame.take()
  }

  private var parts: (Kind, payload: Bytes) {
    var payload = ByteBuffer()
    switch self {
    case .open(let request):
      for flag in [request.hasInput, request.hasOutput, request.hasErrors, request.isTerminal] {
        payload.write(UInt8(flag ? 1 : 0))
      }
      for argument in [request.container] + request.command {
        payload.write(prefixed: Bytes(argument))
      }
      return (.open, payload.take())
    case .input(let bytes): return (.input, bytes)
    case .inputEnd: return (.inputEnd, Bytes())
    case .kill: return (.kill, Bytes())
    case .resize(let columns, let rows):
      payload.write(bigEndian: columns)
      payload.write(bigEndian: rows)
      return (.resize, payload.take())
    case .output(let bytes): return (.output, bytes)
    case .errors(let bytes): return (.errors, bytes)
    case .exited(let code):
      payload.write(bigEndian: code)
      return (.exited, payload.take())
    case .failed(let message): return (.failed, Bytes(message))
    }
  }

  fileprivate init(_ kind: Kind, payload: Bytes) throws(ByteReaderError) {
    var reader = ByteReader(payload)
    switch kind {
    case .open:
      let flags = try reader.readBytes(4).array.map { $0 != 0 }
      var request = StreamRequest(
        container: try reader.readLengthPrefixed().text, hasInput: flags[0], hasOutput: flags[1],
        hasErrors: flags[2], isTerminal: flags[3])
      while !reader.isAtEnd { request.command.append(try reader.readLengthPrefixed().text) }
      self = .open(request)
    case .input: self = .input(payload)
    case .inputEnd: self = .inputEnd
    case .kill: self = .kill
    case .resize:
      self = .resize(
        columns: try reader.readInteger(bigEndian: UInt16.self),
        rows: try reader.readInteger(bigEndian: UInt16.self))
    case .output: self = .output(payload)
    case .errors: self = .errors(payload)
    case .exited: self = .exited(code: try reader.readInteger(bigEndian: Int32.self))
    case .failed: self = .failed(payload.text)
    }
  }
}

/// Splits a byte stream into frames. The input may be divided anywhere.
public struct SupervisorFrameReader: Sendable {
  private var pending = ByteBuffer()

  fileprivate static let headerBytes = 5

  /// After a failure the stream cannot be read further.
  public enum Failure: Error, Equatable, Sendable, CustomStringConvertible {
    case unknownKind(UInt8)
    case tooLong(bytes: Int)
    case tooShort(kind: UInt8)

    public var description: String {
      switch self {
      case .unknownKind(let kind): "unknown message type \(kind)"
      case .tooLong(let bytes): "a message of \(bytes) bytes exceeds the size limit"
      case .tooShort(let kind): "a message of type \(kind) is truncated"
      }
    }
  }

  public init() {}

  public mutating func readFrames(_ bytes: Bytes) throws(Failure) -> [SupervisorFrame] {
    pending.write(bytes)
    var rest = pending.bytes
    var frames: [SupervisorFrame] = []
    while rest.count >= Self.headerBytes {
      guard let kind = SupervisorFrame.Kind(rawValue: rest[0]) else { throw .unknownKind(rest[0]) }
      let length = (1..<Self.headerBytes).reduce(0) { $0 << 8 | Int(rest[$1]) }
      guard length <= SupervisorFrame.payloadBytesMax else { throw .tooLong(bytes: length) }
      let end = Self.headerBytes + length
      guard end <= rest.count else { break }
      do { frames.append(try SupervisorFrame(kind, payload: rest[Self.headerBytes..<end])) } catch {
        throw .tooShort(kind: kind.rawValue)
      }
      rest = rest.dropFirst(end)
    }
    if !frames.isEmpty {
      pending = ByteBuffer()
      pending.write(rest)
    }
    return frames
  }
}
