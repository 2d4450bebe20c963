import Base

extension HTTP2Connection {
  mutating func receiveHeaders(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    // Client streams have odd IDs, and a server never opens a stream.
    guard header.stream & 1 == 1 else { throw header.streamError }
    if role == .client && isIdle(header.stream) { throw header.streamError }
    var block = try unpadded(header, payload)
    if header.has(FrameFlags.priority) {
      guard block.count >= 5 else { throw header.sizeError }
      block = block.dropFirst(5)
    }
    let endStream = header.has(FrameFlags.endStream)
    if header.has(FrameFlags.endHeaders) {
      return try receiveHeaderBlock(header.stream, block, endStream: endStream)
    }
    var buffer = ByteBuffer(capacity: block.count * 2)
    buffer.write(block)
    headerBlock = HeaderBlockInProgress(
      stream: header.stream, endStream: endStream, block: buffer, frames: 1)
    return nil
  }

  mutating func receiveContinuation(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    guard var open = headerBlock else { throw .brokenHeaderBlock(stream: header.stream) }
    headerBlock = nil
    open.frames += 1
    let bytes = open.block.count + payload.count
    guard open.frames <= limits.headerBlockFramesMax + bytes >> 13,
      bytes <= limits.headerBlockBytesMax
    else { throw .abuse(.headerFlood) }
    open.block.write(payload)
    guard header.has(FrameFlags.endHeaders) else {
      headerBlock = open
      return nil
    }
    return try receiveHeaderBlock(open.stream, open.block.take(), endStream: open.endStream)
  }

  private mutating func receiveHeaderBlock(
    _ stream: UInt32, _ block: Bytes, endStream: Bool
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    // Decode even if the stream is rejected, to keep the HPACK table in sync (§4.3).
    let section: HPACKDecoder.HeaderSection
    do { section = try decoder.decode(block) } catch { throw .compression(error) }
    if let slot = streams.findAndCacheSlot(stream) {
      if streams[slot].isRemoteClosed { return try resetStreamWithError(stream, .streamClosed) }
      // Oversized trailers or response headers can only be reported with a reset.
      if section.isTooLarge { return try resetStreamWithError(stream, .enhanceYourCalm) }
      if streams[slot].hasReceivedHeaders {
        return try receiveTrailers(slot, section, endStream: endStream)
      }
      return try receiveResponse(slot, section, endStream: endStream)
    }
    guard role == .server, isIdle(stream) else { return try receiveOnClosedStream(stream) }
    return try receiveRequest(stream, section, endStream: endStream)
  }

  private mutating func receiveRequest(
    _ stream: UInt32, _ section: HPACKDecoder.HeaderSection, endStream: Bool
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    lastPeerStream = stream
    guard lastAcceptedStream == nil, streams.count < limits.concurrentStreamsMax else {
      return try resetStreamWithError(stream, .refusedStream)
    }
    guard !section.isTooLarge else { return rejectOversizedHeaders(stream, endStream: endStream) }
    let validation = validate(section)
    let isLengthMismatch = endStream && (validation.contentLength ?? 0) != 0
    guard validation.isWellFormed, !isLengthMismatch else {
      return try resetStreamWithError(stream, .protocolError)
    }
    let slot = addStream(stream)
    streams[slot].hasReceivedHeaders = true
    streams[slot].contentRemaining = validation.contentLength
    if endStream { closeRemoteSide(slot) }
    return .headers(stream: stream, section.fields, endStream: endStream)
  }

  /// Validates the headers of a request on a server, or of a response on a client.
  private mutating func validate(_ section: HPACKDecoder.HeaderSection)
    -> HeaderValidator.ValidationResult
  {
    if let lastHeaders, lastHeaders.section == section { return lastHeaders.verdict }
    let result =
      role == .server
      ? HeaderValidator.validateRequest(section) : HeaderValidator.validateResponse(section)
    lastHeaders = (section, result)
    return result
  }

  /// Adds a stream with the initial flow-control windows, and returns its slot in `streams`.
  mutating func addStream(_ stream: UInt32) -> Int {
    streams.insert(
      stream, sendWindow: Int(peerSettings.initialWindow), receiveWindow: limits.streamWindow)
  }

  /// Keeps the stream open so that the server can send an error response (RFC 9113 §10.5.1).
  private mutating func rejectOversizedHeaders(_ stream: UInt32, endStream: Bool) -> HTTP2Event {
    let slot = addStream(stream)
    streams[slot].hasReceivedHeaders = true
    if endStream { closeRemoteSide(slot) }
    return .oversizedHeaders(stream: stream, endStream: endStream)
  }

  private mutating func receiveResponse(
    _ slot: Int, _ section: HPACKDecoder.HeaderSection, endStream: Bool
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    let stream = streams[slot].id
    let validation = validate(section)
    guard validation.isWellFormed, !(validation.isInformational && endStream) else {
      return try resetStreamWithError(stream, .protocolError)
    }
    if validation.isInformational {
      try spendControlFrameBudget()
      return nil
    }
    streams[slot].hasReceivedHeaders = true
    // A response to HEAD declares a length but has no body; END_STREAM is then set on these
    // headers.
    streams[slot].contentRemaining = validation.contentLength
    if endStream { closeRemoteSide(slot) }
    return .headers(stream: stream, section.fields, endStream: endStream)
  }

  private mutating func receiveTrailers(
    _ slot: Int, _ section: HPACKDecoder.HeaderSection, endStream: Bool
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    let stream = streams[slot].id
    guard endStream, HeaderValidator.areValidTrailers(section),
      (streams[slot].contentRemaining ?? 0) == 0
    else { return try resetStreamWithError(stream, .protocolError) }
    closeRemoteSide(slot)
    return .trailers(stream: stream, section.fields)
  }

  // MARK: - Closing streams

  /// Handles a frame on a closed stream. It is ignored shortly after a local reset, and is an error
  /// otherwise.
  mutating func receiveOnClosedStream(_ stream: UInt32) throws(HTTP2ConnectionError) -> HTTP2Event?
  {
    for position in 0..<recentResets.count where recentResets[position] == stream { return nil }
    return try resetStreamWithError(stream, .streamClosed)
  }

  /// Resets one stream and leaves the connection open (RFC 9113 §5.4.2).
  mutating func resetStreamWithError(
    _ stream: UInt32, _ code: HTTP2ErrorCode
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    try streamErrorBudget.spend(orThrow: .streamErrors)
    try checkOutputFlood()
    let slot = streams.findAndCacheSlot(stream)
    writeReset(stream: stream, code)
    guard let slot else { return nil }
    removeStream(slot)
    return .reset(stream: stream, code)
  }

  mutating func closeRemoteSide(_ slot: Int) {
    streams[slot].isRemoteClosed = true
    if streams[slot].isLocalClosed {
      removeStream(slot)
    } else if role == .client {
      // RFC 9113 §8.1: the response is complete, so the rest of the request is of no use.
      writeReset(stream: streams[slot].id, .noError)
      removeStream(slot)
    }
  }

  /// Closes the local side after END_STREAM was written.
  mutating func closeLocalSide(_ slot: Int) {
    streams[slot].isLocalClosed = true
    if streams[slot].isRemoteClosed {
      removeStream(slot)
      resetBudget.replenish(1)
    } else if role == .server && streams[slot].droppableBytes == 0 {
      writeReset(stream: streams[slot].id, .noError)
      removeStream(slot)
    }
  }

  mutating func removeStream(_ slot: Int) {
    if streams[slot].isScheduled {
      streams[slot].isScheduled = false
      recordClosedStreamInReadyQueue()
    }
    streams.remove(slot: slot)
  }

  mutating func writeReset(stream: UInt32, _ code: HTTP2ErrorCode) {
    FrameHeader(length: 4, type: FrameType.reset, stream: stream).write(into: &output)
    output.write(bigEndian: code.rawValue)
    if recentResets.count == Self.recentResetsMax { _ = recentResets.popFirst() }
    recentResets.append(stream)
  }

  /// Sends GOAWAY with the error code and stops processing input (RFC 9113 §5.4.1).
  mutating func failConnection(_ error: HTTP2ConnectionError) -> HTTP2Event {
    writeGoAway(last: lastPeerStream, error.code, debug: Bytes())
    isFailed = true
    streams.removeAll()
    readyStreams.removeAll()
    staleReadyCount = 0
    partial = ByteBuffer()
    headerBlock = nil
    return .failed(error)
  }

  /// Throws if the peer keeps triggering replies without reading them.
  func checkOutputFlood() throws(HTTP2ConnectionError) {
    guard output.count <= limits.outputBytesMax + limits.controlOutputBytesMax else {
      throw .abuse(.outputFlood)
    }
  }

  // MARK: - Flow control

  mutating func updateConnectionWindow() {
    guard uncredited >= limits.connectionWindow / 2 else { return }
    writeWindowUpdate(stream: 0, increment: uncredited)
    receiveWindow += uncredited
    uncredited = 0
  }

  mutating func updateStreamWindow(_ slot: Int) {
    guard !streams[slot].withholdsCredit, streams[slot].uncredited >= limits.streamWindow / 2 else {
      return
    }
    writeWindowUpdate(stream: streams[slot].id, increment: streams[slot].uncredited)
    streams[slot].receiveWindow += streams[slot].uncredited
    streams[slot].uncredited = 0
  }

  mutating func writeWindowUpdate(stream: UInt32, increment: Int) {
    FrameHeader(length: 4, type: FrameType.windowUpdate, stream: stream).write(into: &output)
    output.write(bigEndian: UInt32(increment))
  }

  /// Stops sending WINDOW_UPDATE for the stream, so the peer can send at most one more window.
  public mutating func pauseWindowUpdates(stream: UInt32) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    streams[slot].withholdsCredit = true
  }

  /// Resumes sending WINDOW_UPDATE for the stream, including the withheld credit.
  public mutating func resumeWindowUpdates(stream: UInt32) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    streams[slot].withholdsCredit = false
    if !streams[slot].isRemoteClosed { updateStreamWindow(slot) }
  }
}
