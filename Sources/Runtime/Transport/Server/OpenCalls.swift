internal import Base
internal import HTTP

/// The gRPC calls that are open on one connection of a server, and their unfinished messages.
struct OpenCalls {
  /// A call holds no reference, so that a look at it costs no retain.
  struct Call {
    /// The server's user knows the call by this number.
    let tag: UInt32
    let usesGzip: Bool
    let hasDeadline: Bool
    var isHalfClosed = false
  }

  private let messageBytesMax: Int
  private var calls = IntegerMap<UInt32, Call>()
  /// Only a call that stands within a message has a reader here.
  private var readers = IntegerMap<UInt32, GRPCMessageReader>()
  /// The bytes that those readers keep.
  private(set) var bufferedBytes = 0
  /// A client repeats its header section call after call, and it is read once.
  private var lastRequest: GRPCRequest?

  init(messageBytesMax: Int) {
    self.messageBytesMax = messageBytesMax
  }

  var streams: [UInt32] { calls.keys }

  // These are mutating only because a class then lends the table, and does not copy it.
  mutating func call(_ stream: UInt32) -> Call? { calls[stream] }
  mutating func contains(_ stream: UInt32) -> Bool { calls.index(forKey: stream) != nil }

  /// Reads a header section as that of a call.
  mutating func request(_ fields: HeaderFields) throws(GRPCRequestError) -> GRPCRequest {
    if let lastRequest, lastRequest.fields == fields { return lastRequest }
    let request = try GRPCRequest(fields)
    lastRequest = request
    return request
  }

  mutating func open(_ call: Call, on stream: UInt32) {
    calls[stream] = call
  }

  /// Returns the call's next message that is whole with `input`, and takes its bytes off the front.
  /// Nil means that all of the input is taken.
  mutating func nextMessage(
    of call: Call, on stream: UInt32, from input: inout Bytes
  ) throws(GRPCStatus) -> Bytes? {
    var reader =
      removeReader(stream)
      ?? GRPCMessageReader(messageBytesMax: messageBytesMax, usesGzip: call.usesGzip)
    let message = try reader.next(from: &input)
    guard !reader.isAtBoundary else { return message }
    bufferedBytes += reader.bufferedBytes
    readers[stream] = reader
    return message
  }

  /// Notes that the client sends no more. Returns the call, or nil where it is over, and throws
  /// where the client stopped within a message.
  mutating func halfClose(_ stream: UInt32) throws(GRPCStatus) -> Call? {
    guard let position = calls.index(forKey: stream) else { return nil }
    guard removeReader(stream) == nil else {
      throw GRPCStatus(.internalError, "the request contains a truncated message")
    }
    calls[at: position].isHalfClosed = true
    return calls[at: position]
  }

  mutating func remove(_ stream: UInt32) -> Call? {
    _ = removeReader(stream)
    return calls.removeValue(forKey: stream)
  }

  private mutating func removeReader(_ stream: UInt32) -> GRPCMessageReader? {
    guard readers.count > 0, let reader = readers.removeValue(forKey: stream) else { return nil }
    bufferedBytes -= reader.bufferedBytes
    return reader
  }
}
