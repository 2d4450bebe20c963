public import Base
public import EtcdAPI

/// What the core hands back in one turn: messages as ranges of one buffer, and how streams end.
public struct ReplyBatch: Sendable {
  public enum Item: Sendable {
    /// A message: `bytes` is a range of `buffer`. A stream stays open behind it.
    case message(RequestOrigin, bytes: Range<Int>)
    /// A unary call's only message: the stream ends with status OK behind it.
    case response(RequestOrigin, bytes: Range<Int>)
    /// A unary call's only message has so many bytes. They follow in parts, and then its `end`.
    case longResponse(RequestOrigin, byteCount: Int)
    case part(RequestOrigin, bytes: Range<Int>)
    /// The stream ends with this status.
    case end(RequestOrigin, EtcdStatus)
  }

  public var items: [Item]
  public var buffer: ByteBuffer

  public init() {
    items = []
    buffer = ByteBuffer()
  }

  public var isEmpty: Bool { items.isEmpty }

  /// An empty batch with room for as much as this one holds, since a turn mostly answers about as
  /// much as the turn before it. The room is bounded, for an idle member keeps it.
  var nextBatch: ReplyBatch {
    var next = ReplyBatch()
    next.items.reserveCapacity(min(items.count, 512))
    next.buffer.reserve(min(buffer.count, 128 << 10))
    return next
  }
}
