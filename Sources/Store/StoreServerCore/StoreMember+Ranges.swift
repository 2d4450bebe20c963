import Base
import EtcdAPI
import KVStore
import Protobuf

/// The range requests that take more than one step. They continue at the revision at which they
/// started. A large response is written in parts, as fast as its client reads it.
struct OpenRanges {
  struct ActiveRange {
    let read: WaitingRead
    let request: RangeRequest
    var reading: IncrementalRangeRead
  }

  struct PendingResponse {
    let origin: RequestOrigin
    var result: RangeResult
    /// Whether each part is a separate message of a RangeStream call.
    let isStream: Bool
  }

  /// A queue for ranges of one size class, so that short ranges do not wait for long ones.
  struct Lane {
    var open = Deque<ActiveRange>()
    /// The ranges that wait for an open range to finish.
    var waiting = Deque<(read: WaitingRead, request: RangeRequest)>()

    var count: Int { open.count + waiting.count }
  }

  /// The maximum number of open ranges per lane. Each delays compaction.
  static let openMax = 4
  /// The maximum number of keys to read for a range in the first lane. Longer ranges use the
  /// second.
  static let shortKeysMax = 2048
  /// The number of keys read in one slice of a range, and in one step of the member.
  static let keysPerSlice = 256
  static let keysPerMemberStep = 8192
  /// The slices that are read when a range starts, enough for a list page of 500 keys.
  static let initialSlices = 4
  static let partsPerStep = 4

  var lanes = [Lane(), Lane()]
  /// The number of keys read in the current phase of the step.
  var keysRead = 0

  /// The large responses whose clients are reading, in round-robin order.
  var sending = Deque<PendingResponse>()
  /// The large responses whose clients have stopped reading. Never iterated.
  var congested: [RequestOrigin: PendingResponse] = [:]

  var count: Int { lanes[0].count + lanes[1].count + sending.count + congested.count }
  var hasWork: Bool { count > congested.count }
}

extension StoreMember {
  /// Serves a single-key or count-only range immediately, and any other range in slices.
  mutating func serveRange(_ read: WaitingRead, _ request: RangeRequest) {
    if request.rangeEnd.isEmpty || request.countOnly {
      if case .rangeStream = read.query { return streamImmediately(read, request) }
      let start = output.reply.buffer.count
      do throws(KVError) {
        try keySpace.range(
          request, identity: read.identity, header: header, into: &output.reply.buffer)
        output.respond(to: read.origin, from: start)
      } catch {
        output.end(read.origin, error.status)
      }
      return
    }
    let lane = keySpace.keysToRead(for: request) <= OpenRanges.shortKeysMax ? 0 : 1
    if ranges.lanes[lane].open.count < OpenRanges.openMax, ranges.lanes[lane].waiting.isEmpty {
      startRange(read, request, in: lane)
    } else {
      ranges.lanes[lane].waiting.append((read, request))
    }
  }

  private mutating func streamImmediately(_ read: WaitingRead, _ request: RangeRequest) {
    var response = ByteBuffer()
    do throws(KVError) {
      try keySpace.range(request, identity: read.identity, header: header, into: &response)
    } catch {
      return output.end(read.origin, error.status)
    }
    let start = output.reply.buffer.count
    output.reply.buffer.write(bytes: response.take(), field: 1)
    output.reply.items.append(.message(read.origin, bytes: start..<output.reply.buffer.count))
    output.end(read.origin, .ok)
  }

  private mutating func startRange(_ read: WaitingRead, _ request: RangeRequest, in lane: Int) {
    var reading: IncrementalRangeRead
    do throws(KVError) {
      reading = try keySpace.startRange(request, identity: read.identity, header: header)
    } catch {
      output.end(read.origin, error.status)
      return
    }
    for _ in 0..<OpenRanges.initialSlices where !reading.isFinished {
      keySpace.continueRange(&reading, keysMax: OpenRanges.keysPerSlice)
    }
    ranges.keysRead += reading.scannedKeyCount
    guard !reading.isFinished else { return send(reading.response, for: read) }
    ranges.lanes[lane].open.append(
      OpenRanges.ActiveRange(read: read, request: request, reading: reading))
  }

  /// Continues reading the open ranges and sending large responses. Busy lanes share the step's
  /// budget.
  mutating func continueRanges() {
    let busy = ranges.lanes.indices.filter { ranges.lanes[$0].count > 0 }
    for lane in busy {
      continueRanges(
        in: lane, keysMax: OpenRanges.keysPerMemberStep / busy.count,
        bytesMax: configuration.limits.readBytesPerStep / busy.count)
    }
    sendParts()
  }

  private mutating func continueRanges(in lane: Int, keysMax: Int, bytesMax: Int) {
    ranges.keysRead = 0
    let start = output.reply.buffer.count
    repeat {
      if ranges.lanes[lane].open.count < OpenRanges.openMax,
        let next = ranges.lanes[lane].waiting.popFirst()
      {
        startRange(next.read, next.request, in: lane)
        continue
      }
      guard var open = ranges.lanes[lane].open.popFirst() else { return }
      keySpace.continueRange(&open.reading, keysMax: OpenRanges.keysPerSlice)
      ranges.keysRead += OpenRanges.keysPerSlice
      if open.reading.isFinished {
        send(open.reading.response, for: open.read)
      } else {
        ranges.lanes[lane].open.append(open)
      }
    } while ranges.keysRead < keysMax && output.reply.buffer.count - start < bytesMax
  }

  // MARK: - Sending

  private mutating func send(_ result: RangeResult, for read: WaitingRead) {
    var result = result
    let origin = read.origin
    if case .rangeStream = read.query {
      result.moveHeaderToEnd()
      return ranges.sending.append(
        OpenRanges.PendingResponse(origin: origin, result: result, isStream: true))
    }
    guard result.byteCount <= configuration.limits.readBytesPerStep / 4 else {
      var announcement = ReplyBatch()
      announcement.items = [.longResponse(origin, byteCount: result.byteCount)]
      output.emit(.reply(announcement))
      return ranges.sending.append(
        OpenRanges.PendingResponse(origin: origin, result: result, isStream: false))
    }
    let start = output.reply.buffer.count
    result.write(into: &output.reply.buffer)
    output.respond(to: origin, from: start)
  }

  /// Sends one part of each of the next large responses. Each part has its own small buffer, which
  /// the allocator can reuse, whereas a large one would need new pages every time.
  private mutating func sendParts() {
    let partBytes = configuration.limits.readBytesPerStep / OpenRanges.partsPerStep / 2
    for _ in 0..<min(OpenRanges.partsPerStep, ranges.sending.count) {
      guard var next = ranges.sending.popFirst() else { return }
      var part = ReplyBatch()
      next.result.write(bytesMax: partBytes, into: &part.buffer)
      if next.isStream {
        let response = part.buffer.take()
        part.buffer.write(bytes: response, field: 1)
        part.items = [.message(next.origin, bytes: 0..<part.buffer.count)]
      } else {
        part.items = [.part(next.origin, bytes: 0..<part.buffer.count)]
      }
      if next.result.isWritten {
        part.items.append(.end(next.origin, .ok))
      } else {
        ranges.sending.append(next)
      }
      output.emit(.reply(part))
    }
  }

  mutating func setResponseCongested(_ origin: RequestOrigin, _ isCongested: Bool) {
    if isCongested {
      ranges.congested[origin] = removeResponse(for: origin)
    } else if let response = removeResponse(for: origin) {
      ranges.sending.append(response)
    }
  }

  private mutating func removeResponse(for origin: RequestOrigin) -> OpenRanges.PendingResponse? {
    var found = ranges.congested.removeValue(forKey: origin)
    for _ in 0..<ranges.sending.count {
      guard let next = ranges.sending.popFirst() else { break }
      if next.origin == origin { found = next } else { ranges.sending.append(next) }
    }
    return found
  }

  // MARK: - Interruptions

  mutating func abandonRange(of origin: RequestOrigin) {
    _ = removeResponse(for: origin)
    for lane in ranges.lanes.indices {
      for _ in 0..<ranges.lanes[lane].waiting.count {
        guard let next = ranges.lanes[lane].waiting.popFirst() else { break }
        if next.read.origin != origin { ranges.lanes[lane].waiting.append(next) }
      }
      for _ in 0..<ranges.lanes[lane].open.count {
        guard let open = ranges.lanes[lane].open.popFirst() else { break }
        if open.read.origin == origin {
          keySpace.abandonRange(open.reading)
        } else {
          ranges.lanes[lane].open.append(open)
        }
      }
    }
  }

  /// Requeues the open ranges before a snapshot replaces the state, so that they restart on the new
  /// one.
  mutating func restartRanges() {
    for lane in ranges.lanes.indices {
      while let open = ranges.lanes[lane].open.popLast() {
        keySpace.abandonRange(open.reading)
        ranges.lanes[lane].waiting.prepend((open.read, open.request))
      }
    }
  }
}
