import Base

/// Receiving DATA frames. Short frames are delivered complete, long frames incrementally.
extension HTTP2Connection {
  mutating func receiveData(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    let body = try unpadded(header, payload)
    switch try applyFlowControlToDataFrame(header, bodyBytes: body.count) {
    case .discarded(let event): return event
    case .accepted(let slot):
      finishDataFrame(header, slot)
      let endStream = header.has(FrameFlags.endStream)
      guard !body.isEmpty || endStream else { return nil }
      return .data(stream: header.stream, body, endStream: endStream)
    }
  }

  private enum DataFrameDecision {
    case accepted(slot: Int)
    case discarded(HTTP2Event?)
  }

  /// Subtracts a DATA frame's size from the flow-control windows and the remaining content length.
  /// `bodyBytes` excludes padding.
  private mutating func applyFlowControlToDataFrame(
    _ header: FrameHeader, bodyBytes: Int
  ) throws(HTTP2ConnectionError) -> DataFrameDecision {
    let stream = header.stream
    guard stream != 0 else { throw header.streamError }
    guard header.length <= receiveWindow else { throw .flowControl }
    receiveWindow -= header.length
    uncredited += header.length
    updateConnectionWindow()
    let endStream = header.has(FrameFlags.endStream)
    if bodyBytes == 0 && !endStream { try spendControlFrameBudget() }
    guard let slot = streams.findAndCacheSlot(stream) else {
      guard !isIdle(stream) else { throw header.streamError }
      return .discarded(try receiveOnClosedStream(stream))
    }
    if streams[slot].isRemoteClosed {
      return .discarded(try resetStreamWithError(stream, .streamClosed))
    }
    guard streams[slot].hasReceivedHeaders else {
      return .discarded(try resetStreamWithError(stream, .protocolError))
    }
    guard header.length <= streams[slot].receiveWindow else {
      return .discarded(try resetStreamWithError(stream, .flowControlError))
    }
    streams[slot].receiveWindow -= header.length
    if role == .server && streams[slot].isLocalClosed {
      streams[slot].droppableBytes -= header.length
      guard streams[slot].droppableBytes > 0 else {
        writeReset(stream: stream, .noError)
        removeStream(slot)
        return .discarded(.reset(stream: stream, .noError))
      }
    }
    if let remaining = streams[slot].contentRemaining {
      let length = UInt64(bodyBytes)
      guard length <= remaining, !endStream || length == remaining else {
        return .discarded(try resetStreamWithError(stream, .protocolError))
      }
      streams[slot].contentRemaining = remaining - length
    }
    return .accepted(slot: slot)
  }

  /// Updates the stream after the last byte of an accepted frame has been delivered.
  private mutating func finishDataFrame(_ header: FrameHeader, _ slot: Int) {
    if header.has(FrameFlags.endStream) {
      closeRemoteSide(slot)
    } else {
      streams[slot].uncredited += header.length
      updateStreamWindow(slot)
    }
  }

  // MARK: - Long frames

  func isLongDataFrame(_ header: FrameHeader) -> Bool {
    header.type == FrameType.data && !header.has(FrameFlags.padded)
      && header.length >= DataInProgress.bytesMin
  }

  mutating func startLongDataFrame(_ header: FrameHeader) throws(HTTP2ConnectionError)
    -> HTTP2Event?
  {
    switch try applyFlowControlToDataFrame(header, bodyBytes: header.length) {
    case .discarded(let event):
      longData = DataInProgress(header: header, remaining: header.length, isAccepted: false)
      return event
    case .accepted:
      longData = DataInProgress(header: header, remaining: header.length, isAccepted: true)
      return nil
    }
  }

  /// Delivers the received part of a long frame.
  mutating func receiveLongDataFramePart(_ input: inout Bytes) -> HTTP2Event? {
    guard var data = longData else { return nil }
    let part = input.prefix(data.remaining)
    input = input.dropFirst(part.count)
    data.remaining -= part.count
    longData = data.remaining == 0 ? nil : data
    // The stream may have been closed since the frame started.
    guard data.isAccepted, let slot = streams.findAndCacheSlot(data.header.stream) else {
      return nil
    }
    if data.remaining == 0 { finishDataFrame(data.header, slot) }
    let endsHere = data.remaining == 0 && data.header.has(FrameFlags.endStream)
    return .data(stream: data.header.stream, part, endStream: endsHere)
  }
}
