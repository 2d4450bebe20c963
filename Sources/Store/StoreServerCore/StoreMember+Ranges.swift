import Base
import EtcdAPI
import KVStore
import Protobuf

/// Ranges too long for one turn: they are read on, turn by turn, at the revision at which they
/// began. An answer too long for one turn is written part by part, as fast as its client takes it.
struct OpenRanges {
  struct ActiveRange {
    let read: WaitingRead
    let request: RangeRequest
    var reading: IncrementalRangeRead
  }

  struct PendingResponse {
    let origin: RequestOrigin
    var result: RangeResult
    /// Each part is a message of a RangeStream call.
    let isStream: Bool
  }

  /// Ranges of one size, which wait only for each other.
  struct Lane {
    var open = Deque<ActiveRange>()
    /// Wait for one of the open ones to end.
    var waiting = Deque<(read: WaitingRead, request: RangeRequest)>()

    var count: Int { open.count + waiting.count }
  }

  /// So many ranges of one lane are read at once. Each holds compactions back.
  static let openMax = 4
  /// A range that looks at no more keys takes the first lane, and any other the second.
  static let shortKeysMax = 2048
  /// Keys that one step looks at, and that one turn does.
  static let keysPerSlice = 256
  static let keysPerMemberStep = 8192
  /// A range that ends within so many steps is not kept open: a page of a list has 500 keys.
  static let initialSlices = 4
  static let partsPerStep = 4

  var lanes = [Lane(), Lane()]
  /// The keys that ranges have looked at in this part of the turn.
  var keysRead = 0

  /// The long answers whose clients take more, in the order of their turns.
  var sending = Deque<PendingResponse>()
  /// The long answers whose clients have not taken the last parts. Looked up only.
  var congested: [RequestOrigin: PendingResponse] = [:]

  var count: Int { lanes[0].count + lanes[1].count + sending.count + congested.count }
  var hasWork: Bool { count > congested.count }
}

extension StoreMember {
  /// Answers a range at once where that is a matter of one key, else step by step.
  mutating func serveRange(_ read: WaitingRead, _ request: RangeRequest) {
    if request.rangeEnd.isEmpty || request.countOnly {
      if case .rangeStream = read.query { return streamImmediately(read, request) }
      let start = reply.buffer.count
      do throws(KVError) {
        try keySpace.range(
          request, identity: read.identity, header: header, into: &reply.buffer)
        reply.items.append(.response(read.origin, bytes: start..<reply.buffer.count))
      } catch {
        reply.items.append(.end(read.origin, error.status))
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
      return reply.items.append(.end(read.origin, error.status))
    }
    let start = reply.buffer.count
    reply.buffer.write(bytes: response.take(), field: 1)
    reply.items.append(.message(read.origin, bytes: start..<reply.buffer.count))
    reply.items.append(.end(read.origin, .ok))
  }

  private mutating func startRange(_ read: WaitingRead, _ request: RangeRequest, in lane: Int) {
    var reading: IncrementalRangeRead
    do throws(KVError) {
      reading = try keySpace.startRange(request, identity: read.identity, header: header)
    } catch {
      reply.items.append(.end(read.origin, error.status))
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

  /// Reads on in the open ranges, and sends on. Lanes with work share what this turn has room for.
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
    let start = reply.buffer.count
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
    } while ranges.keysRead < keysMax && reply.buffer.count - start < bytesMax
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
      effects.append(.reply(announcement))
      return ranges.sending.append(
        OpenRanges.PendingResponse(origin: origin, result: result, isStream: false))
    }
    let start = reply.buffer.count
    result.write(into: &reply.buffer)
    reply.items.append(.response(origin, bytes: start..<reply.buffer.count))
  }

  /// Sends one part of each of the next few long answers. Each part has a small buffer of its own,
  /// which the allocator uses again, where a large one would be new pages every time.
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
      effects.append(.reply(part))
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

  /// The client is gone.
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

  /// Another state takes the place of this one: what is being read begins anew there.
  mutating func restartRanges() {
    for lane in ranges.lanes.indices {
      while let open = ranges.lanes[lane].open.popLast() {
        keySpace.abandonRange(open.reading)
        ranges.lanes[lane].waiting.prepend((open.read, open.request))
      }
    }
  }
}
