public import Base

/// Frame parsing, and handling of control frames.
extension HTTP2Connection {
  /// Consumes bytes from the front of `input` and returns the next event, or nil when all input is
  /// consumed. No event follows `.failed`.
  public mutating func nextEvent(from input: inout Bytes) -> HTTP2Event? {
    if let stream = unreportedRefusedStreams.popFirst() {
      return .reset(stream: stream, .refusedStream)
    }
    guard !isFailed else { return nil }
    // An idle connection holds no buffer. Expect about as much output as last time.
    if output.isEmpty, !input.isEmpty { output.reserve(lastOutputBytes) }
    do throws(HTTP2ConnectionError) {
      if prefaceRemaining > 0 { try receivePreface(&input) }
      while !input.isEmpty {
        if let event = try receiveFrame(&input) { return event }
      }
      return nil
    } catch {
      return failConnection(error)
    }
  }

  public mutating func receive(_ bytes: Bytes, into events: inout [HTTP2Event]) {
    var input = bytes
    while let event = nextEvent(from: &input) { events.append(event) }
  }

  private mutating func receivePreface(_ input: inout Bytes) throws(HTTP2ConnectionError) {
    let seen = http2Preface.count - prefaceRemaining
    let part = input.prefix(prefaceRemaining)
    guard part == http2Preface[seen..<seen + part.count] else { throw .badPreface }
    prefaceRemaining -= part.count
    input = input.dropFirst(part.count)
  }

  /// Consumes one frame, or the available part of it. A complete frame is read in place; only a
  /// short, incomplete frame is copied.
  private mutating func receiveFrame(
    _ input: inout Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    if longData != nil { return receiveLongDataFramePart(&input) }
    if partial.isEmpty, input.count >= FrameHeader.bytes {
      let header = FrameHeader(input)
      try validateFrameHeader(header)
      let frameBytes = FrameHeader.bytes + header.length
      if input.count >= frameBytes {
        let payload = input[FrameHeader.bytes..<frameBytes]
        input = input.dropFirst(frameBytes)
        return try handleFrame(header, payload)
      }
      if isLongDataFrame(header) {
        input = input.dropFirst(FrameHeader.bytes)
        return try startLongDataFrame(header)
      }
    }
    bufferPartialFrame(to: FrameHeader.bytes, from: &input)
    guard partial.count >= FrameHeader.bytes else { return nil }
    let header = FrameHeader(partial.bytes)
    try validateFrameHeader(header)
    if isLongDataFrame(header) {
      partial.removeAll()
      return try startLongDataFrame(header)
    }
    bufferPartialFrame(to: FrameHeader.bytes + header.length, from: &input)
    guard partial.count == FrameHeader.bytes + header.length else { return nil }
    return try handleFrame(header, partial.take().dropFirst(FrameHeader.bytes))
  }

  private mutating func bufferPartialFrame(to count: Int, from input: inout Bytes) {
    let missing = count - partial.count
    guard missing > 0 else { return }
    partial.write(input.prefix(missing))
    input = input.dropFirst(missing)
  }

  /// Validates a frame header before its payload has arrived.
  private func validateFrameHeader(_ header: FrameHeader) throws(HTTP2ConnectionError) {
    guard header.length <= limits.frameBytesMax else { throw .frameTooLarge(bytes: header.length) }
    if !hasReceivedSettings {
      guard header.type == FrameType.settings, !header.has(FrameFlags.ack) else {
        throw .badPreface
      }
    }
    if let open = headerBlock {
      guard header.type == FrameType.continuation, header.stream == open.stream else {
        throw .brokenHeaderBlock(stream: open.stream)
      }
    } else if header.type == FrameType.continuation {
      throw .brokenHeaderBlock(stream: header.stream)
    }
  }

  private mutating func handleFrame(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    switch header.type {
    case FrameType.data: return try receiveData(header, payload)
    case FrameType.headers: return try receiveHeaders(header, payload)
    case FrameType.continuation: return try receiveContinuation(header, payload)
    case FrameType.priority: return try receivePriority(header, payload)
    case FrameType.reset: return try receiveReset(header, payload)
    case FrameType.settings: return try receiveSettings(header, payload)
    case FrameType.pushPromise: throw .unexpectedPush
    case FrameType.ping: return try receivePing(header, payload)
    case FrameType.goAway: return try receiveGoAway(header, payload)
    case FrameType.windowUpdate: return try receiveWindowUpdate(header, payload)
    default:
      try spendControlFrameBudget()  // RFC 9113 §5.5: unknown types are ignored.
      return nil
    }
  }

  mutating func spendControlFrameBudget(_ amount: Int = 1) throws(HTTP2ConnectionError) {
    try controlBudget.spend(amount, orThrow: .controlFlood)
  }

  /// Whether `stream` has not been opened yet (RFC 9113 §5.1, idle).
  func isIdle(_ stream: UInt32) -> Bool {
    let isPeerInitiated = (stream & 1 == 1) == (role == .server)
    return isPeerInitiated ? stream > lastPeerStream : role == .server || stream >= nextStream
  }

  /// The payload without padding (RFC 9113 §6.1, §6.2).
  func unpadded(_ header: FrameHeader, _ payload: Bytes) throws(HTTP2ConnectionError) -> Bytes {
    guard header.has(FrameFlags.padded) else { return payload }
    guard !payload.isEmpty else { throw header.sizeError }
    let padding = Int(payload[0])
    guard padding < payload.count else { throw .badPadding(stream: header.stream) }
    return payload[1..<payload.count - padding]
  }

  // MARK: - Frames

  private mutating func receivePriority(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    guard header.stream != 0 else { throw header.streamError }
    try spendControlFrameBudget()
    // Priorities are deprecated and ignored (RFC 9113 §5.3.2), but the frame size is still checked
    // (§6.3).
    guard payload.count == 5 else {
      guard !isIdle(header.stream) else { throw header.sizeError }
      return try resetStreamWithError(header.stream, .frameSizeError)
    }
    return nil
  }

  private mutating func receiveReset(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    guard payload.count == 4 else { throw header.sizeError }
    guard header.stream != 0, !isIdle(header.stream) else { throw header.streamError }
    guard let slot = streams.findAndCacheSlot(header.stream) else {
      try spendControlFrameBudget()
      return nil
    }
    if role == .server { try resetBudget.spend(orThrow: .rapidReset) }
    removeStream(slot)
    let code = HTTP2ErrorCode(rawValue: payload.bigEndian32(at: 0))
    return .reset(stream: header.stream, code)
  }

  private mutating func receiveSettings(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    guard header.stream == 0 else { throw header.streamError }
    let isAck = header.has(FrameFlags.ack)
    guard payload.count % 6 == 0, !isAck || payload.isEmpty else { throw header.sizeError }
    hasReceivedSettings = true
    // SETTINGS can affect every stream, so it uses more of `controlBudget` than other control
    // frames.
    try spendControlFrameBudget(isAck ? 1 : 10)
    guard !isAck else { return nil }
    let before = peerSettings
    for offset in stride(from: 0, to: payload.count, by: 6) {
      let identifier = UInt16(payload[offset]) << 8 | UInt16(payload[offset + 1])
      let value = payload.bigEndian32(at: offset + 2)
      try peerSettings.apply(identifier: identifier, value: value)
      // RFC 7541 §4.2: a reduced table size must be signaled even if a later setting increases it
      // again.
      if identifier == HTTP2Settings.headerTableIdentifier && value < 4096 {
        needsTableSizeUpdate = true
      }
      // §6.5.2: a server must omit this setting or set it to 0.
      if identifier == HTTP2Settings.enablePushIdentifier && value == 1 && role == .client {
        throw .badSetting(identifier: identifier, value: value)
      }
    }
    let delta = Int(peerSettings.initialWindow) - Int(before.initialWindow)
    if delta != 0 { try adjustSendWindows(by: delta) }
    try checkOutputFlood()
    FrameHeader(length: 0, type: FrameType.settings, flags: FrameFlags.ack, stream: 0)
      .write(into: &output)
    return nil
  }

  /// Adjusts the send windows of all streams after the initial window size changed (RFC 9113
  /// §6.9.2).
  private mutating func adjustSendWindows(by delta: Int) throws(HTTP2ConnectionError) {
    for slot in streams.usedSlots {
      streams[slot].sendWindow += delta
      guard streams[slot].sendWindow <= 0x7FFF_FFFF else { throw .flowControl }
      scheduleStream(slot)
    }
  }

  private mutating func receivePing(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    guard header.stream == 0 else { throw header.streamError }
    guard payload.count == 8 else { throw header.sizeError }
    let opaque = UInt64(payload.bigEndian32(at: 0)) << 32 | UInt64(payload.bigEndian32(at: 4))
    try spendControlFrameBudget()
    if header.has(FrameFlags.ack) { return .pong(opaque) }
    try checkOutputFlood()
    writePing(opaque, flags: FrameFlags.ack)
    return nil
  }

  private mutating func receiveGoAway(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    guard header.stream == 0 else { throw header.streamError }
    guard payload.count >= 8 else { throw header.sizeError }
    try spendControlFrameBudget()
    let last = payload.bigEndian32(at: 0) & 0x7FFF_FFFF
    let code = HTTP2ErrorCode(rawValue: payload.bigEndian32(at: 4))
    hasReceivedGoAway = true
    if role == .client {
      for stream in streams.usedSlots.map({ streams[$0].id }).filter({ $0 > last }).sorted() {
        guard let slot = streams.findAndCacheSlot(stream) else { continue }
        removeStream(slot)
        unreportedRefusedStreams.append(stream)
      }
    }
    return .goAway(lastStream: last, code, debug: payload.dropFirst(8))
  }

  private mutating func receiveWindowUpdate(
    _ header: FrameHeader, _ payload: Bytes
  ) throws(HTTP2ConnectionError) -> HTTP2Event? {
    guard payload.count == 4 else { throw header.sizeError }
    if windowUpdatesAllowed > 0 { windowUpdatesAllowed -= 1 } else { try spendControlFrameBudget() }
    let increment = Int(payload.bigEndian32(at: 0) & 0x7FFF_FFFF)
    if header.stream == 0 {
      guard increment > 0 else { throw .zeroIncrement }
      sendWindow += increment
      guard sendWindow <= 0x7FFF_FFFF else { throw .flowControl }
      return nil
    }
    guard let slot = streams.findAndCacheSlot(header.stream) else {
      guard !isIdle(header.stream) else { throw header.streamError }
      return nil
    }
    guard increment > 0 else { return try resetStreamWithError(header.stream, .protocolError) }
    streams[slot].sendWindow += increment
    guard streams[slot].sendWindow <= 0x7FFF_FFFF else {
      return try resetStreamWithError(header.stream, .flowControlError)
    }
    scheduleStream(slot)
    return nil
  }
}
