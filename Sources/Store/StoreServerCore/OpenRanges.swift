import Base
import EtcdAPI
import KVStore
import Protobuf

/// The range requests that take more than one `StoreMember.step`. They continue at the revision at
/// which they started. A large response is written in parts, as fast as its client reads it.
struct RangeReadsInProgress {
  typealias Query = (read: WaitingRead, request: RangeRequest)

  private struct PendingResponse {
    let origin: RequestOrigin
    var result: IncrementalRangeResponse
    /// Whether each part is a separate message of a RangeStream call.
    let isStream: Bool
  }

  /// A queue for ranges of one size class, so that short ranges do not wait for long ones.
  private struct SizeClassQueue {
    var open = Deque<(query: Query, reading: IncrementalRangeRead)>()
    /// The ranges that wait for an open range to finish.
    var waiting = Deque<Query>()

    var count: Int { open.count + waiting.count }
  }

  /// The maximum number of open ranges per size class. Each delays compaction.
  private static let openMax = 4
  /// The maximum number of keys that a range may read to be queued as a short range.
  private static let shortKeysMax = 2048
  /// The number of keys read from one range at a time (a slice), and in one `StoreMember.step`.
  private static let keysPerBatch = 256
  private static let keysPerMemberStep = 8192
  /// The slices that are read when a range starts, enough for a list page of 500 keys.
  private static let initialSlices = 4
  private static let partsPerStep = 4

  private let bytesPerStep: Int
  private var queues = [SizeClassQueue(), SizeClassQueue()]
  /// The number of keys read since the key budget was last reset.
  private var keysRead = 0
  /// The large responses whose clients are reading, in round-robin order.
  private var sending = Deque<PendingResponse>()
  /// The large responses whose clients have stopped reading. Never iterated.
  private var congested: [RequestOrigin: PendingResponse] = [:]

  init(bytesPerStep: Int) { self.bytesPerStep = bytesPerStep }

  var count: Int { queues[0].count + queues[1].count + sending.count + congested.count }
  var hasWork: Bool { count > congested.count }
  var hasKeyBudget: Bool { keysRead < Self.keysPerMemberStep }

  mutating func resetKeyBudget() { keysRead = 0 }

  /// Starts a range, or queues it if its size class is at the limit of open ranges.
  mutating func add(
    _ query: Query, reading keySpace: inout KeySpace, header: ResponseHeader,
    into output: inout MemberStepOutput
  ) {
    let queue = keySpace.estimatedKeysToScan(for: query.request) <= Self.shortKeysMax ? 0 : 1
    if queues[queue].open.count < Self.openMax, queues[queue].waiting.isEmpty {
      start(query, in: queue, &keySpace, header, &output)
    } else {
      queues[queue].waiting.append(query)
    }
  }

  private mutating func start(
    _ query: Query, in queue: Int, _ keySpace: inout KeySpace, _ header: ResponseHeader,
    _ output: inout MemberStepOutput
  ) {
    var reading: IncrementalRangeRead
    do throws(KVError) {
      reading = try keySpace.startRangeRead(
        query.request, identity: query.read.identity, header: header)
    } catch {
      return output.endCall(query.read.origin, error.status)
    }
    for _ in 0..<Self.initialSlices where !reading.isFinished {
      keySpace.continueRangeRead(&reading, keysMax: Self.keysPerBatch)
    }
    keysRead += reading.scannedKeyCount
    guard !reading.isFinished else { return send(reading.response, for: query.read, &output) }
    queues[queue].open.append((query, reading))
  }

  /// Continues reading the open ranges and sending large responses. The size classes that have work
  /// share the budget of keys and bytes equally.
  mutating func continueRanges(
    reading keySpace: inout KeySpace, header: ResponseHeader, into output: inout MemberStepOutput
  ) {
    let busy = queues.indices.filter { queues[$0].count > 0 }
    for queue in busy {
      keysRead = 0
      let firstByte = output.reply.buffer.count
      repeat {
        if queues[queue].open.count < Self.openMax, let next = queues[queue].waiting.popFirst() {
          start(next, in: queue, &keySpace, header, &output)
          continue
        }
        guard var open = queues[queue].open.popFirst() else { break }
        keySpace.continueRangeRead(&open.reading, keysMax: Self.keysPerBatch)
        keysRead += Self.keysPerBatch
        if open.reading.isFinished {
          send(open.reading.response, for: open.query.read, &output)
        } else {
          queues[queue].open.append(open)
        }
      } while keysRead < Self.keysPerMemberStep / busy.count
        && output.reply.buffer.count - firstByte < bytesPerStep / busy.count
    }
    sendLargeResponseParts(&output)
  }

  // MARK: - Sending

  private mutating func send(
    _ result: IncrementalRangeResponse, for read: WaitingRead, _ output: inout MemberStepOutput
  ) {
    var result = result
    let origin = read.origin
    if case .rangeStream = read.query {
      result.moveHeaderToEnd()
      return sending.append(PendingResponse(origin: origin, result: result, isStream: true))
    }
    guard result.byteCount <= bytesPerStep / 4 else {
      var announcement = ReplyBatch()
      announcement.items = [.longResponse(origin, byteCount: result.byteCount)]
      output.emit(.reply(announcement))
      return sending.append(PendingResponse(origin: origin, result: result, isStream: false))
    }
    let start = output.reply.buffer.count
    result.writeNextPart(into: &output.reply.buffer)
    output.respond(to: origin, from: start)
  }

  /// Sends one part of each of the next large responses. Each part has its own small buffer, which
  /// the allocator can reuse, whereas a large one would need new pages every time.
  private mutating func sendLargeResponseParts(_ output: inout MemberStepOutput) {
    for _ in 0..<min(Self.partsPerStep, sending.count) {
      guard var next = sending.popFirst() else { return }
      var part = ReplyBatch()
      next.result.writeNextPart(bytesMax: bytesPerStep / Self.partsPerStep / 2, into: &part.buffer)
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
        sending.append(next)
      }
      output.emit(.reply(part))
    }
  }

  mutating func setCongested(_ origin: RequestOrigin, _ isCongested: Bool) {
    guard let response = removeResponse(for: origin) else { return }
    if isCongested { congested[origin] = response } else { sending.append(response) }
  }

  private mutating func removeResponse(for origin: RequestOrigin) -> PendingResponse? {
    var found = congested.removeValue(forKey: origin)
    for _ in 0..<sending.count {
      guard let next = sending.popFirst() else { break }
      if next.origin == origin { found = next } else { sending.append(next) }
    }
    return found
  }

  // MARK: - Interruptions

  mutating func cancelRange(_ origin: RequestOrigin, in keySpace: inout KeySpace) {
    _ = removeResponse(for: origin)
    for queue in queues.indices {
      for _ in 0..<queues[queue].waiting.count {
        guard let next = queues[queue].waiting.popFirst() else { break }
        if next.read.origin != origin { queues[queue].waiting.append(next) }
      }
      for _ in 0..<queues[queue].open.count {
        guard let open = queues[queue].open.popFirst() else { break }
        if open.query.read.origin == origin {
          keySpace.cancelRangeRead(open.reading)
        } else {
          queues[queue].open.append(open)
        }
      }
    }
  }

  /// Requeues the open ranges before a snapshot replaces the state, so that they restart on the new
  /// one.
  mutating func requeueAll(in keySpace: inout KeySpace) {
    for queue in queues.indices {
      while let open = queues[queue].open.popLast() {
        keySpace.cancelRangeRead(open.reading)
        queues[queue].waiting.prepend(open.query)
      }
    }
  }
}
