import Base
import EtcdAPI
import Protobuf

/// Writes WatchResponses, with fields in numeric order.
struct WatchResponseWriter {
  private let header: ResponseHeader
  /// The size limit for a response with several events, if the watcher allows fragments.
  private let fragmentBytes: Int

  init(_ header: ResponseHeader, fragmentBytes: Int = .max) {
    self.header = header
    self.fragmentBytes = fragmentBytes
  }

  func writeCreated(
    _ stream: UInt64, _ id: Int64, revision: Int64, into output: inout WatchOutput
  ) {
    writeResponse(stream, id, revision, into: &output) { $0.write(varint: 1, field: 3) }
  }

  /// Writes the response for a rejected watch: both created and canceled, with ID -1.
  func writeRejected(
    _ stream: UInt64, revision: Int64, reason: String, into output: inout WatchOutput
  ) {
    writeResponse(stream, -1, revision, into: &output) { buffer in
      buffer.write(varint: 1, field: 3)
      buffer.write(varint: 1, field: 4)
      buffer.write(string: reason, field: 6)
    }
  }

  func writeCanceled(
    _ stream: UInt64, _ id: Int64, revision: Int64, reason: String = "",
    into output: inout WatchOutput
  ) {
    writeResponse(stream, id, revision, into: &output) { buffer in
      buffer.write(varint: 1, field: 4)
      if !reason.isEmpty { buffer.write(string: reason, field: 6) }
    }
  }

  /// Writes the response that cancels a watch because of a compaction. As in etcd, the header's
  /// revision is 0, and clients read compact_revision.
  func writeCompacted(
    _ stream: UInt64, _ id: Int64, compactRevision: Int64, into output: inout WatchOutput
  ) {
    writeResponse(stream, id, 0, into: &output) { buffer in
      buffer.write(varint: 1, field: 4)
      buffer.write(varint: UInt64(bitPattern: compactRevision), field: 5)
    }
  }

  func writeProgress(
    _ stream: UInt64, _ id: Int64, revision: Int64, into output: inout WatchOutput
  ) {
    writeResponse(stream, id, revision, into: &output) { _ in }
  }

  /// Writes events (ranges of `encoded`) in one response, or in fragments if allowed.
  func writeEvents(
    _ watcher: Watcher, _ events: [Range<Int>], of encoded: ByteBuffer, revision: Int64,
    into output: inout WatchOutput
  ) {
    output.eventCount += events.count
    var first = 0
    let head = responseLengthWithoutEvents(watcher.id, revision)
    let totalBytes = events.reduce(head) { $0 + encodedFieldLength($1) }
    // etcd's rule (`sendFragments`): each fragment has at least one event and otherwise stays below
    // the limit.
    let isSplit = watcher.mayFragment && totalBytes >= fragmentBytes
    while first < events.count {
      var end = first
      var bytes = head + Self.fragmentFieldBytes
      while end < events.count {
        let length = encodedFieldLength(events[end])
        if isSplit && end > first && bytes + length >= fragmentBytes { break }
        bytes += length
        end += 1
      }
      writeResponse(watcher.stream, watcher.id, revision, into: &output) { buffer in
        if end < events.count { buffer.write(varint: 1, field: 7) }
        buffer.reserve(bytes)
        for event in events[first..<end] {
          buffer.write(11 << 3 | 2 as UInt8)
          buffer.write(varint: UInt64(event.count))
          buffer.write(event, of: encoded)
        }
      }
      first = end
    }
  }

  private static let fragmentFieldBytes = 2

  private func encodedFieldLength(_ event: Range<Int>) -> Int {
    1 + varintLength(UInt64(event.count)) + event.count
  }

  /// Returns the size of a response without its events: the header and the watch ID.
  private func responseLengthWithoutEvents(_ id: Int64, _ revision: Int64) -> Int {
    var header = self.header
    header.revision = revision
    let length = header.encodedLength
    let idBytes = id == 0 ? 0 : 1 + varintLength(UInt64(bitPattern: id))
    return 1 + varintLength(UInt64(length)) + length + idBytes
  }

  private func writeResponse(
    _ stream: UInt64, _ id: Int64, _ revision: Int64, into output: inout WatchOutput,
    _ body: (inout ByteBuffer) -> Void
  ) {
    let start = output.buffer.count
    var header = self.header
    header.revision = revision
    output.buffer.write(message: header, field: 1)
    if id != 0 { output.buffer.write(varint: UInt64(bitPattern: id), field: 2) }
    body(&output.buffer)
    output.items.append(
      WatchOutput.EncodedResponse(stream: stream, bytes: start..<output.buffer.count))
  }
}
