public import Base

/// The output scheduler, which serves streams with queued data in round-robin order.
extension HTTP2Connection {
  /// Returns the next bytes to write, or nil: control frames and headers first, then one frame per
  /// stream in round-robin order, up to `HTTP2Limits.outputBytesMax`. Call it again after writing
  /// the result.
  public mutating func takeOutput(into events: inout [HTTP2Event]) -> Bytes? {
    while sendWindow > 0, output.count < limits.outputBytesMax, let stream = readyStreams.popFirst()
    {
      guard let slot = streams.findAndCacheSlot(stream) else {
        staleReadyCount -= 1
        continue
      }
      streams[slot].isScheduled = false
      writeNextFrame(slot, &events)
    }
    guard !output.isEmpty else {
      // Release capacity that was reserved but not used, so that an idle connection holds no
      // buffer.
      if lastOutputBytes > 4_096 { output = ByteBuffer() }
      return nil
    }
    lastOutputBytes = min(output.count, limits.outputBytesMax)
    return output.take()
  }

  public var hasOutput: Bool {
    !output.isEmpty || (sendWindow > 0 && readyStreams.count > staleReadyCount)
  }

  /// Writes one DATA frame of a stream, and ends the stream if it is finished and its queue is
  /// empty.
  private mutating func writeNextFrame(_ slot: Int, _ events: inout [HTTP2Event]) {
    let stream = streams[slot].id
    let window = min(streams[slot].sendWindow, sendWindow)
    let length = min(FrameLimits.dataBytesMax, window, streams[slot].queuedBytes)
    guard length > 0 else { return }
    let isLast = length == streams[slot].queuedBytes
    let endsHere = isLast && streams[slot].isEnded && streams[slot].trailers == nil
    reserveOutput(forData: min(window, streams[slot].queuedBytes))
    writeDataHeader(slot, length, endStream: endsHere)
    moveQueuedBytesToOutput(slot, length)
    if streams[slot].isCongested && streams[slot].queuedBytes <= limits.writableBytes {
      streams[slot].isCongested = false
      if !streams[slot].isEnded { events.append(.writable(stream: stream)) }
    }
    if !isLast {
      scheduleStream(slot)
    } else if endsHere {
      closeLocalSide(slot)
    } else if let trailers = streams[slot].trailers {
      streams[slot].trailers = nil
      writeHeaders(stream, trailers, endStream: true)
      closeLocalSide(slot)
    }
  }

  /// Reserves space for the DATA frames of `sendableBytes` that fit in this output. Otherwise the
  /// earlier frames would be copied each time the output grows.
  private mutating func reserveOutput(forData sendableBytes: Int) {
    let bytes = min(sendableBytes, limits.outputBytesMax + FrameLimits.dataBytesMax - output.count)
    let (frames, trailerBytes) = (bytes / FrameLimits.dataBytesMax + 1, 64)
    output.reserve(bytes + frames * FrameHeader.bytes + trailerBytes)
  }

  /// Moves `length` queued bytes to the output. This is the only time they are copied.
  private mutating func moveQueuedBytesToOutput(_ slot: Int, _ length: Int) {
    streams[slot].queuedBytes -= length
    var remaining = length
    while remaining > 0, let chunk = streams[slot].queue.popFirst() {
      let part = chunk.prefix(remaining)
      output.write(part)
      remaining -= part.count
      if part.count < chunk.count { streams[slot].queue.prepend(chunk.dropFirst(part.count)) }
    }
  }

  /// Appends the stream to `readyStreams` if it has queued bytes and an open window.
  mutating func scheduleStream(_ slot: Int) {
    guard !streams[slot].isScheduled, streams[slot].queuedBytes > 0, streams[slot].sendWindow > 0
    else { return }
    streams[slot].isScheduled = true
    readyStreams.append(streams[slot].id)
  }

  /// Records that a stream in `readyStreams` was closed. Its ID stays in the queue and is skipped;
  /// the queue is compacted when it has too many such IDs.
  mutating func recordClosedStreamInReadyQueue() {
    staleReadyCount += 1
    guard staleReadyCount > 64, staleReadyCount > readyStreams.count / 2 else { return }
    var active = Deque<UInt32>()
    for position in 0..<readyStreams.count {
      let stream = readyStreams[position]
      if let slot = streams.findSlot(stream), streams[slot].isScheduled { active.append(stream) }
    }
    readyStreams = active
    staleReadyCount = 0
  }
}
