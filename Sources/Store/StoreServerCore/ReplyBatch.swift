public import Base
public import EtcdAPI

/// The responses of one `StoreMember.step`: messages as ranges of one buffer, and the final
/// statuses of streams.
public struct ReplyBatch: Sendable {
  public enum Reply: Sendable {
    /// A message of a stream, which stays open. `bytes` is a range of `buffer`.
    case message(RequestOrigin, bytes: Range<Int>)
    /// The response of a unary call, which then ends with status OK.
    case response(RequestOrigin, bytes: Range<Int>)
    /// The start of a unary response of `byteCount` bytes. Its `part` items and an `end` follow.
    case longResponse(RequestOrigin, byteCount: Int)
    case part(RequestOrigin, bytes: Range<Int>)
    case end(RequestOrigin, EtcdStatus)
  }

  public var items: [Reply] = []
  public var buffer = ByteBuffer()

  public init() {}

  public var isEmpty: Bool { items.isEmpty }

  /// An empty batch with the capacity of this one, because consecutive batches are usually similar.
  /// The capacity is limited, because an idle member retains it.
  var nextBatch: ReplyBatch {
    var next = ReplyBatch()
    next.items.reserveCapacity(min(items.count, 512))
    next.buffer.reserve(min(buffer.count, 128 << 10))
    return next
  }
}
