internal import Base
internal import EventLoop
internal import HTTP

extension HTTP2ServerHandler {
  /// Opens or rejects a call. Returns false if the headers are those of a plain request.
  func startCall(_ stream: UInt32, _ fields: HeaderFields, for delegate: Delegate) -> Bool {
    do throws(GRPCRequestError) {
      openCall(try calls.parseRequest(fields), on: stream, for: delegate)
    } catch {
      guard case .rejected(let status) = error else { return false }
      http2.sendStatus(stream: stream, status)
    }
    return true
  }

  private func openCall(_ request: GRPCRequest, on stream: UInt32, for delegate: Delegate) {
    switch delegate?.callOpened(request, on: streamID(stream), from: peer) {
    case nil: break
    case .reject(let status): http2.sendStatus(stream: stream, status)
    case .rejectUnprocessed: http2.reset(stream: stream, .refusedStream)
    case .accept(let tag):
      let timeout = request.timeoutNanoseconds
      let call = OpenCalls.Call(tag: tag, usesGzip: request.usesGzip, hasDeadline: timeout != nil)
      calls.open(call, on: stream)
      guard let timeout else { return }
      let server = connection.server
      let delay = Duration.nanoseconds(Int64(clamping: min(timeout, 1 << 60)))
      server.setDeadline(server.loop.now + delay, streamID(stream))
    }
  }

  /// Passes each gRPC message in `bytes` to the delegate as soon as it is complete.
  func receiveMessages(
    _ bytes: Bytes, of call: OpenCalls.Call, on stream: UInt32, for delegate: Delegate
  ) {
    var input = bytes
    do throws(GRPCStatus) {
      while let message = try calls.nextMessage(of: call, on: stream, from: &input) {
        delegate?.callReceived(message, on: streamID(stream), tag: call.tag)
        // The delegate may have ended the call.
        guard !input.isEmpty, calls.contains(stream) else { return }
      }
    } catch {
      failCall(stream, error)
    }
  }

  func halfClose(_ stream: UInt32, for delegate: Delegate) {
    do throws(GRPCStatus) {
      guard let call = try calls.halfClose(stream) else { return }
      delegate?.callHalfClosed(on: streamID(stream), tag: call.tag)
    } catch {
      failCall(stream, error)
    }
  }

  /// Ends a call with an error and notifies the delegate.
  private func failCall(_ stream: UInt32, _ status: GRPCStatus) {
    http2.sendStatus(stream: stream, status)
    handleStreamClosed(stream)
  }

  func handleDeadlineExceeded(_ stream: UInt32) {
    guard let call = calls.call(stream), call.hasDeadline else { return }
    failCall(stream, GRPCStatus(.deadlineExceeded, "context deadline exceeded"))
    if !call.isHalfClosed { http2.reset(stream: stream, .cancel) }
  }

  // MARK: - Responses

  func sendUnaryResponse(_ message: Bytes, on stream: UInt32) {
    guard calls.remove(stream) != nil else { return }
    http2.sendUnaryResponse(stream: stream, message)
  }

  func sendCallHeaders(on stream: UInt32) {
    guard calls.contains(stream), !http2.hasSentHeaders(stream: stream) else { return }
    http2.sendResponseHeaders(stream: stream)
  }

  func sendMessage(_ message: Bytes, on stream: UInt32) {
    guard calls.contains(stream) else { return }
    if !http2.hasSentHeaders(stream: stream) { http2.sendResponseHeaders(stream: stream) }
    http2.sendMessage(stream: stream, message)
  }

  func startMessage(byteCount: UInt32, on stream: UInt32) {
    sendCallHeaders(on: stream)
    // The prefix of a gRPC message: not compressed, and its length.
    var prefix = ByteBuffer()
    prefix.write(UInt8(0))
    prefix.write(bigEndian: byteCount)
    sendMessagePart(prefix.take(), on: stream)
  }

  func sendMessagePart(_ part: Bytes, on stream: UInt32) {
    guard calls.contains(stream) else { return }
    http2.sendData(stream: stream, part, endStream: false)
  }

  func sendStatus(_ status: GRPCStatus, on stream: UInt32) {
    guard calls.remove(stream) != nil else { return }
    http2.sendStatus(stream: stream, status)
  }
}
