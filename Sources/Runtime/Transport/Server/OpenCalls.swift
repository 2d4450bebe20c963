internal import Base
internal import HTTP

/// The open gRPC calls of one server connection, and their incomplete messages.
struct OpenCalls {
  /// The state of a call. It holds no references, so reading it costs no retain.
  struct Call {
    let tag: UInt32
    let usesGzip: Bool
    let hasDeadline: Bool
    var isHalfClosed = false
  }

  private let messageBytesMax: Int
  private var calls = IntegerMap<UInt32, Call>()
  /// The readers of the calls that have an incomplete message.
  private var readers = IntegerMap<UInt32, GRPCMessageReader>()
  private(set) var bufferedBytes = 0
  /// The most recently parsed request headers, cached because clients repeat them on each call.
  private var lastRequest: GRPCRequest?

  init(messageBytesMax: Int) {
    self.messageBytesMax = messageBytesMax
  }

  var streams: [UInt32] { calls.keys }

  // These methods are `mutating` only so that the owning class borrows this struct instead of
  // copying it.
  mutating func call(_ stream: UInt32) -> Call? { calls[stream] }
  mutating func contains(_ stream: UInt32) -> Bool { calls.index(forKey: stream) != nil }

  mutating func parseRequest(_ fields: HeaderFields) throws(GRPCRequestError) -> GRPCRequest {
    if let lastRequest, lastRequest.fields == fields { return lastRequest }
    let request = try GRPCRequest(fields)
    lastRequest = request
    return request
  }

  mutating func open(_ call: Call, on stream: UInt32) {
    calls[stream] = call
  }

  /// Consumes bytes from the front of `input` and returns the call's next complete message, or nil
  /// when all input is consumed.
  mutating func nextMessage(
    of call: Call, on stream: UInt32, from input: inout Bytes
  ) throws(GRPCStatus) -> Bytes? {
    var reader =
      removeReader(stream)
      ?? GRPCMessageReader(messageBytesMax: messageBytesMax, usesGzip: call.usesGzip)
    let message = try reader.nextMessage(from: &input)
    guard !reader.isAtBoundary else { return message }
    bufferedBytes += reader.bufferedBytes
    readers[stream] = reader
    return message
  }

  /// Records that the client has finished sending. Returns the call, or nil if it has ended. Throws
  /// if a message is incomplete.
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
