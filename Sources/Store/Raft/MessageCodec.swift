public import Base

/// An error in decoding a Raft message from a peer.
public enum MessageCodecError: Error, Equatable {
  case reader(ByteReaderError)
  case unknownVersion(UInt8)
  case unknownKind(UInt8)
  case unknownEntryKind(UInt8)
  /// A flag that is neither 0 nor 1.
  case invalidBoolean(UInt8)
  /// A term, index or count that is larger than a cluster can reach.
  case outOfRange(UInt64)
  case invalidConfiguration
  case trailingBytes(Int)
}

/// Encodes and decodes Raft messages. The format is little-endian: version (1 byte), kind (1), from
/// and to (8 each), term (varint), then the body. Numbers are bounded so that arithmetic on them
/// cannot overflow.
public enum MessageCodec {
  static let version: UInt8 = 1
  /// The exclusive upper bound of terms and indexes. No cluster runs long enough to reach it.
  static let numberMax: UInt64 = 1 << 62
  /// The minimum encoded size of an entry, used to validate the entry count.
  private static let entryBytesMin: UInt64 = 3

  private enum Kind: UInt8 {
    case preVote = 1
    case preVoteResponse = 2
    case vote = 3
    case voteResponse = 4
    case append = 5
    case commit = 6
    case appendAccepted = 7
    case appendRejected = 8
    case heartbeat = 9
    case heartbeatResponse = 10
    case snapshot = 11
    case snapshotInstalled = 12
    case timeoutNow = 13
    case readIndex = 14
    case readIndexResponse = 15
  }

  // MARK: - Encoding

  public static func encode(_ message: Message, into buffer: inout ByteBuffer) {
    encodeHeader(message, into: &buffer)
    guard case .append(_, let entries, _) = message.body else { return }
    for chunk in EncodedEntries(entries).chunks { buffer.write(chunk) }
  }

  /// Appends the message without the entries of an append. The caller adds `EncodedEntries`.
  public static func encodeHeader(_ message: Message, into buffer: inout ByteBuffer) {
    buffer.write(version)
    buffer.write(kind(of: message.body).rawValue)
    buffer.write(littleEndian: message.from.value)
    buffer.write(littleEndian: message.to.value)
    buffer.write(varint: message.term.value)
    switch message.body {
    case .preVote(let last):
      write(last, into: &buffer)
    case .preVoteResponse(let granted), .voteResponse(let granted):
      buffer.write(granted ? 1 as UInt8 : 0)
    case .vote(let last, let isTransfer):
      write(last, into: &buffer)
      buffer.write(isTransfer ? 1 as UInt8 : 0)
    case .append(let previous, _, let commit):
      write(previous, into: &buffer)
      buffer.write(varint: commit.value)
    case .commit(let index), .appendAccepted(let index), .snapshotInstalled(let index):
      buffer.write(varint: index.value)
    case .appendRejected(let rejected, let hint):
      buffer.write(varint: rejected.value)
      write(hint, into: &buffer)
    case .heartbeat(let commit, let read):
      buffer.write(varint: commit.value)
      buffer.write(varint: read)
    case .heartbeatResponse(let read):
      buffer.write(varint: read)
    case .snapshot(let metadata):
      write(metadata.last, into: &buffer)
      buffer.write(prefixed: metadata.configuration.encoded())
    case .timeoutNow:
      break
    case .readIndex(let requestID):
      buffer.write(littleEndian: requestID.value)
    case .readIndexResponse(let requestID, let index):
      buffer.write(littleEndian: requestID.value)
      buffer.write(index == nil ? 0 as UInt8 : 1)
      if let index { buffer.write(varint: index.value) }
    }
  }

  private static func write(_ id: EntryID, into buffer: inout ByteBuffer) {
    buffer.write(varint: id.term.value)
    buffer.write(varint: id.index.value)
  }

  private static func kind(of body: Message.Body) -> Kind {
    switch body {
    case .preVote: .preVote
    case .preVoteResponse: .preVoteResponse
    case .vote: .vote
    case .voteResponse: .voteResponse
    case .append: .append
    case .commit: .commit
    case .appendAccepted: .appendAccepted
    case .appendRejected: .appendRejected
    case .heartbeat: .heartbeat
    case .heartbeatResponse: .heartbeatResponse
    case .snapshot: .snapshot
    case .snapshotInstalled: .snapshotInstalled
    case .timeoutNow: .timeoutNow
    case .readIndex: .readIndex
    case .readIndexResponse: .readIndexResponse
    }
  }

  // MARK: - Decoding

  /// Decodes a message that fills all of `bytes`. Payloads share storage with `bytes`. The caller
  /// must check that `from` is the peer that the transport authenticated.
  public static func decode(_ bytes: Bytes) throws(MessageCodecError) -> Message {
    var reader = Reader(bytes)
    let version = try reader.readByte()
    guard version == MessageCodec.version else { throw .unknownVersion(version) }
    let rawKind = try reader.readByte()
    guard let kind = Kind(rawValue: rawKind) else { throw .unknownKind(rawKind) }
    let from = NodeID(try reader.readFixed64())
    let to = NodeID(try reader.readFixed64())
    let term = Term(try reader.readBoundedVarint())
    let body = try decodeBody(kind, &reader)
    guard reader.remaining == 0 else { throw .trailingBytes(reader.remaining) }
    return Message(from: from, to: to, term: term, body: body)
  }

  private static func decodeBody(
    _ kind: Kind, _ reader: inout Reader
  ) throws(MessageCodecError) -> Message.Body {
    switch kind {
    case .preVote: return .preVote(last: try reader.readEntryID())
    case .preVoteResponse: return .preVoteResponse(granted: try reader.readBoolean())
    case .vote: return .vote(last: try reader.readEntryID(), isTransfer: try reader.readBoolean())
    case .voteResponse: return .voteResponse(granted: try reader.readBoolean())
    case .append:
      let previous = try reader.readEntryID()
      let commit = try reader.readIndex()
      return .append(
        previous: previous, entries: try decodeEntries(after: previous.index, &reader),
        commit: commit)
    case .commit: return .commit(try reader.readIndex())
    case .appendAccepted: return .appendAccepted(match: try reader.readIndex())
    case .appendRejected:
      return .appendRejected(rejected: try reader.readIndex(), hint: try reader.readEntryID())
    case .heartbeat:
      return .heartbeat(commit: try reader.readIndex(), read: try reader.readBoundedVarint())
    case .heartbeatResponse: return .heartbeatResponse(read: try reader.readBoundedVarint())
    case .snapshot:
      let last = try reader.readEntryID()
      guard let configuration = ClusterConfiguration(decoding: try reader.readLengthPrefixedBytes())
      else { throw .invalidConfiguration }
      return .snapshot(SnapshotMetadata(last: last, configuration: configuration))
    case .snapshotInstalled: return .snapshotInstalled(match: try reader.readIndex())
    case .timeoutNow: return .timeoutNow
    case .readIndex: return .readIndex(ReadContext(try reader.readFixed64()))
    case .readIndexResponse:
      let requestID = ReadContext(try reader.readFixed64())
      return .readIndexResponse(requestID, try reader.readBoolean() ? try reader.readIndex() : nil)
    }
  }

  private static func decodeEntries(
    after previous: LogIndex, _ reader: inout Reader
  ) throws(MessageCodecError) -> [Entry] {
    let count = try reader.readBoundedVarint()
    // Validate the count first, so that it cannot reserve more than the message could fill.
    guard count <= UInt64(reader.remaining) / entryBytesMin else { throw .outOfRange(count) }
    var entries: [Entry] = []
    entries.reserveCapacity(Int(count))
    var index = previous
    for _ in 0..<count {
      index = index.next
      let term = Term(try reader.readBoundedVarint())
      let rawKind = try reader.readByte()
      guard let kind = Entry.Kind(rawValue: rawKind) else { throw .unknownEntryKind(rawKind) }
      let payload = try reader.readLengthPrefixedBytes()
      if kind == .configuration, ClusterConfiguration(decoding: payload) == nil {
        throw .invalidConfiguration
      }
      entries.append(Entry(id: EntryID(term: term, index: index), kind: kind, payload: payload))
    }
    return entries
  }

  /// A byte reader that enforces this format's bounds and throws `MessageCodecError`.
  private struct Reader {
    private var reader: ByteReader

    init(_ bytes: Bytes) {
      reader = ByteReader(bytes)
    }

    var remaining: Int { reader.remaining }

    mutating func readByte() throws(MessageCodecError) -> UInt8 {
      do { return try reader.readUInt8() } catch { throw .reader(error) }
    }

    mutating func readFixed64() throws(MessageCodecError) -> UInt64 {
      do { return try reader.readInteger(littleEndian: UInt64.self) } catch {
        throw .reader(error)
      }
    }

    mutating func readBoundedVarint() throws(MessageCodecError) -> UInt64 {
      let value: UInt64
      do { value = try reader.readVarint() } catch { throw .reader(error) }
      guard value < MessageCodec.numberMax else { throw .outOfRange(value) }
      return value
    }

    mutating func readLengthPrefixedBytes() throws(MessageCodecError) -> Bytes {
      do { return try reader.readLengthPrefixed() } catch { throw .reader(error) }
    }

    mutating func readIndex() throws(MessageCodecError) -> LogIndex {
      LogIndex(try readBoundedVarint())
    }

    mutating func readEntryID() throws(MessageCodecError) -> EntryID {
      EntryID(term: Term(try readBoundedVarint()), index: try readIndex())
    }

    mutating func readBoolean() throws(MessageCodecError) -> Bool {
      let value = try readByte()
      guard value <= 1 else { throw .invalidBoolean(value) }
      return value == 1
    }
  }
}

extension MessageCodecError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .reader: "the message is truncated or contains a malformed integer"
    case .unknownVersion(let version): "unsupported message version \(version)"
    case .unknownKind(let kind): "unknown message type \(kind)"
    case .unknownEntryKind(let kind): "unknown log entry type \(kind)"
    case .invalidBoolean(let value): "a boolean field must be 0 or 1, but is \(value)"
    case .outOfRange(let value): "the term, index or count \(value) is out of range"
    case .invalidConfiguration: "the cluster membership in the message is invalid"
    case .trailingBytes(let count): "\(count) unexpected bytes follow the message"
    }
  }
}
