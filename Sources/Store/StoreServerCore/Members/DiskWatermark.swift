import Base
import Raft

/// The durable term and log index of a member. Neither decreases unless the disk is rolled back.
struct DurableRaftPosition: Equatable {
  var term = Term.zero
  /// A durable log index. In a `DiskWatermark`, the index is also committed, so no leader can
  /// truncate it.
  var index = LogIndex.zero

  func isBehind(_ other: DurableRaftPosition) -> Bool { term < other.term || index < other.index }
}

/// A durable term and log index that a member has reported to its peers. If the member restarts
/// with lower values, its disk was rolled back.
struct DiskWatermark: Equatable {
  /// A random number that identifies the process that reported the watermark.
  let incarnation: UInt64
  let position: DurableRaftPosition

  /// Returns whether a different process of the member started with a disk behind this watermark.
  func isViolated(by startup: DiskWatermark) -> Bool {
    startup.incarnation != incarnation && startup.position.isBehind(position)
  }

  func encode(into buffer: inout ByteBuffer) {
    buffer.write(littleEndian: incarnation)
    buffer.write(littleEndian: position.term.value)
    buffer.write(littleEndian: position.index.value)
  }
}

extension DiskWatermark {
  /// A watermark that no disk is behind, used for a peer that has not reported one.
  static let empty = DiskWatermark(incarnation: 0, position: DurableRaftPosition())

  init(from reader: inout ByteReader) throws(ByteReaderError) {
    incarnation = try reader.readInteger(littleEndian: UInt64.self)
    let term = Term(try reader.readInteger(littleEndian: UInt64.self))
    let index = LogIndex(try reader.readInteger(littleEndian: UInt64.self))
    position = DurableRaftPosition(term: term, index: index)
  }
}
