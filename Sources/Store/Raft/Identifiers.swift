import Base

/// A Raft election term (Raft §5.1). It is zero before the first election.
public struct Term: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let value: UInt64

  public init(_ value: UInt64) {
    self.value = value
  }

  public static let zero = Term(0)
  public var next: Term { Term(value + 1) }
  public static func < (left: Term, right: Term) -> Bool { left.value < right.value }
  public var description: String { String(value) }
}

/// A position in the log (Raft §5.3). The first entry has index 1, so zero precedes all entries.
public struct LogIndex: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let value: UInt64

  public init(_ value: UInt64) {
    self.value = value
  }

  public static let zero = LogIndex(0)
  public var next: LogIndex { LogIndex(value + 1) }
  public static func < (left: LogIndex, right: LogIndex) -> Bool { left.value < right.value }
  public var description: String { String(value) }
}

/// The term and index of a log entry. By the Log Matching property (Raft §5.3), two logs that
/// contain this entry are identical up to it.
public struct EntryID: Hashable, Sendable, CustomStringConvertible {
  public let term: Term
  public let index: LogIndex

  public init(term: Term, index: LogIndex) {
    self.term = term
    self.index = index
  }

  public static let zero = EntryID(term: .zero, index: .zero)
  public var description: String { "\(term)/\(index)" }

  /// Compares two logs by their last entries: first by term, then by index (Raft §5.4.1).
  public func isAtLeastAsUpToDate(as other: EntryID) -> Bool {
    term == other.term ? index >= other.index : term > other.term
  }
}

/// Identifies a linearizable read on the member that started it. Unique within one process.
public struct ReadContext: Hashable, Sendable {
  public let value: UInt64

  public init(_ value: UInt64) {
    self.value = value
  }
}

/// The sequence number of a node's request to persist state: 1, 2, 3, ...
public struct PersistSequence: Hashable, Comparable, Sendable {
  public let value: UInt64

  public init(_ value: UInt64) {
    self.value = value
  }

  public static let zero = PersistSequence(0)
  public var next: PersistSequence { PersistSequence(value + 1) }
  public static func < (left: PersistSequence, right: PersistSequence) -> Bool {
    left.value < right.value
  }
}
