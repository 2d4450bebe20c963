public import Base

extension HTTP2Connection {
  /// Opens a client stream. Returns nil at the peer's stream limit, after GOAWAY, or if stream IDs
  /// are exhausted.
  public mutating func openStream() -> UInt32? {
    precondition(role == .client, "a server opens no streams")
    guard !isFailed, !hasReceivedGoAway, lastAcceptedStream == nil, nextStream <= 0x7FFF_FFFF,
      streams.count < Int(peerSettings.concurrentStreamsMax)
    else { return nil }
    let stream = nextStream
    nextStream += 2
    _ = addStream(stream)
    return stream
  }

  /// Sends the header section of a stream. Call it once, before sending any data.
  public mutating func sendHeaders(stream: UInt32, _ fields: HeaderFields, endStream: Bool) {
    sendHeaders(stream: stream, encoded: HPACKEncoder.encode(fields), endStream: endStream)
  }

  public mutating func sendHeaders(stream: UInt32, encoded block: Bytes, endStream: Bool) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    precondition(!streams[slot].hasSentHeaders, "a message has one header section")
    streams[slot].hasSentHeaders = true
    streams[slot].isEnded = endStream
    writeHeaders(stream, block, endStream: endStream)
    if endStream { closeLocalSide(slot) }
  }

  /// Sends body bytes. They are queued while flow control or the output limit blocks them.
  public mutating func sendData(stream: UInt32, _ bytes: Bytes, endStream: Bool) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    checkSendable(slot)
    streams[slot].isEnded = endStream
    if canWriteNow(slot, bytes.count) {
      if !bytes.isEmpty || endStream {
        writeDataHeader(slot, bytes.count, endStream: endStream)
        output.write(bytes)
      }
      if endStream { closeLocalSide(slot) }
      return
    }
    enqueue(slot, bytes)
    scheduleStream(slot)
  }

  /// Sends a gRPC message with its 5-byte prefix (flag 0, length). The message is copied at most
  /// once.
  public mutating func sendMessage(stream: UInt32, _ message: Bytes, endStream: Bool = false) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    checkSendable(slot)
    precondition(message.count <= UInt32.max, "a gRPC message's length has 32 bits")
    streams[slot].isEnded = endStream
    let totalBytes = message.count + GRPCMessageReader.prefixBytes
    if canWriteNow(slot, totalBytes) {
      writeDataHeader(slot, totalBytes, endStream: endStream)
      output.write(UInt8(0))
      output.write(bigEndian: UInt32(message.count))
      output.write(message)
      if endStream { closeLocalSide(slot) }
      return
    }
    let isSmall = message.count < FrameLimits.dataBytesMax
    var prefix = ByteBuffer(capacity: isSmall ? totalBytes : GRPCMessageReader.prefixBytes)
    prefix.write(UInt8(0))
    prefix.write(bigEndian: UInt32(message.count))
    if isSmall { prefix.write(message) }
    appendToQueue(slot, prefix.take())
    if !isSmall { appendToQueue(slot, message) }
    scheduleStream(slot)
  }

  /// Sends trailers, which end the stream.
  public mutating func sendTrailers(stream: UInt32, _ fields: HeaderFields) {
    sendTrailers(stream: stream, encoded: HPACKEncoder.encode(fields))
  }

  public mutating func sendTrailers(stream: UInt32, encoded block: Bytes) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    checkSendable(slot)
    streams[slot].isEnded = true
    if streams[slot].queuedBytes == 0 {
      writeHeaders(stream, block, endStream: true)
      closeLocalSide(slot)
    } else {
      streams[slot].trailers = block
    }
  }

  /// Server only, before responding: reads and discards the rest of the request instead of
  /// resetting the stream. A reset makes some clients, such as curl 7.88, lose the response.
  public mutating func discardRemainingRequest(stream: UInt32) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    streams[slot].droppableBytes = limits.droppedBytesMax
  }

  /// Sends RST_STREAM. The stream's queued data is dropped, and it produces no more events.
  public mutating func reset(stream: UInt32, _ code: HTTP2ErrorCode) {
    guard let slot = streams.findAndCacheSlot(stream) else { return }
    // A client's stream without HEADERS is idle for the server, which must not see RST_STREAM.
    if role == .server || streams[slot].hasSentHeaders { writeReset(stream: stream, code) }
    removeStream(slot)
  }

  /// Sends a PING. The peer's acknowledgement produces `.pong` with the same number.
  public mutating func ping(_ opaque: UInt64) {
    guard !isFailed else { return }
    writePing(opaque, flags: 0)
  }

  /// Sends GOAWAY: new streams are rejected, and open streams continue. After an error code, close
  /// the connection soon.
  public mutating func goAway(_ code: HTTP2ErrorCode, debug: Bytes = Bytes()) {
    guard !isFailed else { return }
    lastAcceptedStream = lastPeerStream
    writeGoAway(last: lastPeerStream, code, debug: debug)
  }

  // MARK: - Frames

  private func checkSendable(_ slot: Int) {
    precondition(streams[slot].hasSentHeaders, "headers come before a body")
    precondition(!streams[slot].isEnded, "nothing is sent after the end of a stream")
  }

  /// Whether data can bypass the queues. Small responses may, unless other streams are waiting.
  private func canWriteNow(_ slot: Int, _ bytes: Int) -> Bool {
    if streams[slot].queuedBytes > 0 { return false }
    if bytes == 0 { return true }
    return readyStreams.count == staleReadyCount && bytes <= streams[slot].sendWindow
      && bytes <= sendWindow && bytes <= FrameLimits.dataBytesMax
      && output.count + bytes <= limits.outputBytesMax / 2
  }

  /// Queues bytes. A small slice is copied, because a slow reader would otherwise retain one large
  /// buffer per slice.
  private mutating func enqueue(_ slot: Int, _ bytes: Bytes) {
    guard bytes.count < FrameLimits.dataBytesMax else { return appendToQueue(slot, bytes) }
    guard !bytes.isEmpty else { return }
    var copy = ByteBuffer(capacity: bytes.count)
    copy.write(bytes)
    appendToQueue(slot, copy.take())
  }

  private mutating func appendToQueue(_ slot: Int, _ bytes: Bytes) {
    streams[slot].queue.append(bytes)
    streams[slot].queuedBytes += bytes.count
    if streams[slot].queuedBytes > limits.congestedBytes { streams[slot].isCongested = true }
  }

  mutating func writeDataHeader(_ slot: Int, _ bytes: Int, endStream: Bool) {
    FrameHeader(
      length: bytes, type: FrameType.data, flags: endStream ? FrameFlags.endStream : 0,
      stream: streams[slot].id
    ).write(into: &output)
    streams[slot].sendWindow -= bytes
    sendWindow -= bytes
    // Allow the peer more control frames, because it responds to data with a WINDOW_UPDATE for each
    // read, and with PINGs to measure the connection.
    controlBudget.replenish(4)
    windowUpdatesAllowed = min(
      windowUpdatesAllowed + bytes / Self.bytesPerUpdate, Self.windowUpdatesAllowedMax)
  }

  mutating func writeHeaders(_ stream: UInt32, _ block: Bytes, endStream: Bool) {
    let flag = endStream ? FrameFlags.endStream : 0
    let update = needsTableSizeUpdate ? 1 : 0
    let first = min(block.count, FrameLimits.dataBytesMax - update)
    let fitsOneFrame = first == block.count
    FrameHeader(
      length: first + update, type: FrameType.headers,
      flags: flag | (fitsOneFrame ? FrameFlags.endHeaders : 0), stream: stream
    ).write(into: &output)
    if needsTableSizeUpdate {
      output.write(UInt8(0x20))  // RFC 7541 §6.3: sets the dynamic table size to 0.
      needsTableSizeUpdate = false
    }
    guard !fitsOneFrame else { return output.write(block) }
    output.write(block.prefix(first))
    var written = first
    while written < block.count {
      let part = block.dropFirst(written).prefix(FrameLimits.dataBytesMax)
      written += part.count
      FrameHeader(
        length: part.count, type: FrameType.continuation,
        flags: written == block.count ? FrameFlags.endHeaders : 0, stream: stream
      ).write(into: &output)
      output.write(part)
    }
  }

  mutating func writePing(_ opaque: UInt64, flags: UInt8) {
    FrameHeader(length: 8, type: FrameType.ping, flags: flags, stream: 0).write(into: &output)
    output.write(bigEndian: opaque)
  }

  mutating func writeGoAway(last: UInt32, _ code: HTTP2ErrorCode, debug: Bytes) {
    FrameHeader(length: 8 + debug.count, type: FrameType.goAway, stream: 0).write(into: &output)
    output.write(bigEndian: last)
    output.write(bigEndian: code.rawValue)
    output.write(debug)
  }
}

/// Frame limits that every peer accepts without negotiation.
enum FrameLimits {
  /// RFC 9113 §4.2. Larger frames would only make other streams wait longer.
  static let dataBytesMax = 16_384
}
