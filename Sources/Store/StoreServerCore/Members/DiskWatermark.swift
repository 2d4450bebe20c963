import Base
import Raft

/// How far a member's disk is, in two numbers that never go down while it is the same disk.
struct DiskPosition: Equatable {
  /// The term that is durable.
  var term = Term.zero
  /// The log is durable up to here. In a promise this is also committed, so no leader cuts it off.
  var index = LogIndex.zero

  func isBehind(_ other: DiskPosition) -> Bool { term < other.term || index < other.index }
}

/// A member's word that its disk will never again be behind a position.
struct DiskWatermark: Equatable {
  /// A random number that names the start in which the member gave it.
  let incarnation: UInt64
  let position: DiskPosition

  /// Whether a disk that was found at `position` in the start `incarnation` is older than this promise.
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
  /// Anybody keeps this one, so it stands for a peer of which nothing is remembered.
  static let empty = DiskWatermark(incarnation: 0, position: DiskPosition())

  init(from reader: inout ByteReader) throws(ByteReaderError) {
    incarnation = try reader.readInteger(littleEndian: UInt64.self)
    let term = Term(try reader.readInteger(littleEndian: UInt64.self))
    let index = LogIndex(try reader.readInteger(littleEndian: UInt64.self))
    position = DiskPosition(term: term, index: index)
  }
}
