import Base
public import KVStore
import Protobuf
public import Raft

/// A message between members. The first byte is the format version and the second is the kind.
/// Numbers are little-endian or varints. The transport authenticates the sender and checks lengths
/// and checksums; this type validates the content.
enum PeerFrame: Equatable {
  case raft(Message)
  /// Writes that a follower forwards to the leader of `term`, which proposes them in that term or
  /// never. `incarnation` and `number` identify the frame, so that the leader ignores duplicates.
  case forward(incarnation: UInt64, number: UInt64, term: Term, commands: [KVCommand])
  /// These requests, forwarded for `term`, were not proposed and may be sent again.
  case forwardRejected(term: Term, requests: [UInt64])
  /// Requests a file of the latest snapshot, from `offset` on. An empty file name means the
  /// manifest.
  case fetch(snapshot: LogIndex, file: Bytes, offset: UInt64)
  /// A part of a snapshot file. `total` is the file's length.
  case chunk(snapshot: LogIndex, file: Bytes, offset: UInt64, total: UInt64, bytes: Bytes)
  /// The snapshot was replaced by a newer one, so the transfer must restart.
  case snapshotExpired(snapshot: LogIndex)
  /// A member with an empty log queries whether it has participated in the cluster before.
  case bootstrapCheck
  /// `isKnown` is whether the sender's state contains that member's published attributes.
  case bootstrapCheckResponse(isKnown: Bool)
  /// The latest member list that the sender knows to be committed.
  case memberList(MemberList)
  /// The receiver was removed from the cluster, and may stop.
  case removed
  /// The sender's current `DiskWatermark`, its disk position at startup, and the last watermark
  /// that it has recorded for the receiver.
  case watermarks(DiskWatermark, startup: DiskWatermark, receiver: DiskWatermark)
  /// Requests an immediate `pong` with this number, to measure the round-trip time.
  case ping(UInt64)
  case pong(UInt64)
  /// The sender has left Raft to repair its checkpoint.
  case damaged
  case hashRequest(HashedLogPosition)
  case hashResponse(HashedLogPosition, UInt64)

  static let version: UInt8 = 1

  private enum Kind: UInt8 {
    case raft = 1
    case forward = 2
    case forwardRejected = 3
    case fetch = 4
    case chunk = 5
    case snapshotExpired = 6
    case bootstrapCheck = 7
    case bootstrapCheckResponse = 8
    case memberList = 9
    case removed = 10
    case watermarks = 11
    case ping = 12
    case pong = 13
    case damaged = 14
    case hashRequest = 15
    case hashResponse = 16
  }

  /// Encodes a Raft message without the entries of an append, which the caller adds.
  static func encodedHeader(of message: Message) -> Bytes {
    var buffer = ByteBuffer(capacity: 64)
    buffer.write(Self.version)
    buffer.write(Kind.raft.rawValue)
    MessageCodec.encodeHeader(message, into: &buffer)
    return buffer.take()
  }

  func encoded() -> Bytes {
    var buffer = ByteBuffer()
    buffer.write(Self.version)
    switch self {
    case .raft(let message):
      buffer.write(Kind.raft.rawValue)
      MessageCodec.encode(message, into: &buffer)
    case .forward(let incarnation, let number, let term, let commands):
      buffer.reserve(commands.reduce(64) { $0 + $1.body.count + 32 })
      buffer.write(Kind.forward.rawValue)
      buffer.write(littleEndian: incarnation)
      buffer.write(varint: number)
      buffer.write(varint: term.value)
      // The batch has no timestamps, because the leader assigns them.
      CommandBatch(
        clusterMilliseconds: 0, wallTime: WallTime(milliseconds: 0), commands: commands
      ).encode(into: &buffer)
    case .forwardRejected(let term, let requests):
      buffer.write(Kind.forwardRejected.rawValue)
      buffer.write(littleEndian: term.value)
      for request in requests { buffer.write(littleEndian: request) }
    case .fetch(let snapshot, let file, let offset):
      buffer.write(Kind.fetch.rawValue)
      buffer.write(varint: snapshot.value)
      buffer.write(prefixed: file)
      buffer.write(varint: offset)
    case .chunk(let snapshot, let file, let offset, let total, let bytes):
      buffer.reserve(bytes.count + file.count + 48)
      buffer.write(Kind.chunk.rawValue)
      buffer.write(varint: snapshot.value)
      buffer.write(prefixed: file)
      buffer.write(varint: offset)
      buffer.write(varint: total)
      buffer.write(bytes)
    case .snapshotExpired(let snapshot):
      buffer.write(Kind.snapshotExpired.rawValue)
      buffer.write(varint: snapshot.value)
    case .bootstrapCheck:
      buffer.write(Kind.bootstrapCheck.rawValue)
    case .bootstrapCheckResponse(let isKnown):
      buffer.write(Kind.bootstrapCheckResponse.rawValue)
      buffer.write(isKnown ? 1 as UInt8 : 0)
    case .memberList(let memberList):
      buffer.write(Kind.memberList.rawValue)
      buffer.write(memberList.encoded)
    case .removed:
      buffer.write(Kind.removed.rawValue)
    case .watermarks(let sender, let startup, let receiver):
      buffer.write(Kind.watermarks.rawValue)
      for watermark in [sender, startup, receiver] { watermark.encode(into: &buffer) }
    case .ping(let number):
      buffer.write(Kind.ping.rawValue)
      buffer.write(littleEndian: number)
    case .pong(let number):
      buffer.write(Kind.pong.rawValue)
      buffer.write(littleEndian: number)
    case .damaged: buffer.write(Kind.damaged.rawValue)
    case .hashRequest(let point):
      buffer.write(Kind.hashRequest.rawValue)
      point.encode(into: &buffer)
    case .hashResponse(let point, let hash):
      buffer.write(Kind.hashResponse.rawValue)
      point.encode(into: &buffer)
      buffer.write(littleEndian: hash)
    }
    return buffer.take()
  }

  init(decoding bytes: Bytes) throws(PeerFrameError) {
    guard bytes.count >= 2 else { throw .malformed }
    guard bytes[0] == Self.version else { throw .unknownVersion(bytes[0]) }
    guard let kind = Kind(rawValue: bytes[1]) else { throw .unknownKind(bytes[1]) }
    let body = bytes.dropFirst(2)
    switch kind {
    case .raft:
      do throws(MessageCodecError) {
        self = .raft(try MessageCodec.decode(body))
      } catch {
        throw .message(error)
      }
    case .forward: self = try Self.decodeForward(body)
    case .forwardRejected: self = try Self.decodeForwardRejected(body)
    case .bootstrapCheck, .removed:
      guard body.isEmpty else { throw .malformed }
      self = kind == .bootstrapCheck ? .bootstrapCheck : .removed
    case .memberList:
      do { self = .memberList(try MemberList(decoding: body)) } catch { throw .malformed }
    case .bootstrapCheckResponse:
      guard body.count == 1, body[0] <= 1 else { throw .malformed }
      self = .bootstrapCheckResponse(isKnown: body[0] == 1)
    case .watermarks, .ping, .pong, .damaged, .hashRequest, .hashResponse:
      self = try Self.decodeFixedSize(kind, body)
    case .fetch, .chunk, .snapshotExpired:
      do { self = try Self.decodeSnapshotFrame(kind, body) } catch { throw .malformed }
    }
  }

  /// Decodes a frame whose length is determined by its kind.
  private static func decodeFixedSize(_ kind: Kind, _ body: Bytes) throws(PeerFrameError)
    -> PeerFrame
  {
    var reader = ByteReader(body)
    let frame: PeerFrame
    do throws(ByteReaderError) {
      switch kind {
      case .watermarks:
        let (sender, startup) = (try DiskWatermark(from: &reader), try DiskWatermark(from: &reader))
        frame = .watermarks(sender, startup: startup, receiver: try DiskWatermark(from: &reader))
      case .damaged: frame = .damaged
      case .hashRequest: frame = .hashRequest(try HashedLogPosition(from: &reader))
      case .hashResponse:
        frame = .hashResponse(
          try HashedLogPosition(from: &reader), try reader.readInteger(littleEndian: UInt64.self))
      default:
        let number = try reader.readInteger(littleEndian: UInt64.self)
        frame = kind == .ping ? .ping(number) : .pong(number)
      }
    } catch {
      throw .malformed
    }
    guard reader.isAtEnd else { throw .malformed }
    return frame
  }

  private static func decodeForward(_ body: Bytes) throws(PeerFrameError) -> PeerFrame {
    var reader = ByteReader(body)
    guard let incarnation = try? reader.readInteger(littleEndian: UInt64.self),
      let number = try? reader.readVarint(), let term = try? Term(reader.readVarint())
    else { throw .malformed }
    do throws(KVFormatError) {
      let batch = try CommandBatch(decoding: body.dropFirst(reader.offset))
      return .forward(
        incarnation: incarnation, number: number, term: term, commands: batch.commands)
    } catch {
      throw .commands(error)
    }
  }

  private static func decodeForwardRejected(_ body: Bytes) throws(PeerFrameError) -> PeerFrame {
    var reader = ByteReader(body)
    var requests: [UInt64] = []
    do throws(ByteReaderError) {
      let term = Term(try reader.readInteger(littleEndian: UInt64.self))
      while !reader.isAtEnd {
        requests.append(try reader.readInteger(littleEndian: UInt64.self))
      }
      return .forwardRejected(term: term, requests: requests)
    } catch {
      throw .malformed
    }
  }

  private static func decodeSnapshotFrame(
    _ kind: Kind, _ body: Bytes
  ) throws(ByteReaderError) -> PeerFrame {
    var reader = ByteReader(body)
    let snapshot = LogIndex(try reader.readVarint())
    if kind == .snapshotExpired { return .snapshotExpired(snapshot: snapshot) }
    let file = try reader.readLengthPrefixed()
    let offset = try reader.readVarint()
    if kind == .fetch { return .fetch(snapshot: snapshot, file: file, offset: offset) }
    let total = try reader.readVarint()
    return .chunk(
      snapshot: snapshot, file: file, offset: offset, total: total,
      bytes: body.dropFirst(reader.offset))
  }
}

extension HashedLogPosition {
  fileprivate init(from reader: inout ByteReader) throws(ByteReaderError) {
    index = LogIndex(try reader.readInteger(littleEndian: UInt64.self))
    revision = try reader.readInteger(littleEndian: Int64.self)
    compactRevision = try reader.readInteger(littleEndian: Int64.self)
  }

  fileprivate func encode(into buffer: inout ByteBuffer) {
    buffer.write(littleEndian: index.value)
    buffer.write(littleEndian: revision)
    buffer.write(littleEndian: compactRevision)
  }
}

/// An error in decoding a peer's frame.
public enum PeerFrameError: Error, Equatable {
  case unknownVersion(UInt8)
  case unknownKind(UInt8)
  case malformed
  case message(MessageCodecError)
  case commands(KVFormatError)
}

extension PeerFrameError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .unknownVersion(let version):
      "unsupported message version \(version); the peer may run a newer Keelson version"
    case .unknownKind(let kind):
      "unknown message type \(kind); the peer may run a newer Keelson version"
    case .malformed: "the message is truncated or has an invalid field"
    case .message(let error): "invalid Raft message: \(error)"
    case .commands(let error): "invalid data in the message: \(error)"
    }
  }
}
