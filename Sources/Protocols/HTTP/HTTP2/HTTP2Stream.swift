import Base

//                    HEADERS
//           idle ──────────────▶ open ──────────────────┐
//                     END_STREAM │ │ END_STREAM          │ RST_STREAM
//                     sent       │ │ received            │ either way
//            halfClosedLocal ◀───┘ └───▶ halfClosedRemote│
//                  │ END_STREAM            │ END_STREAM  │
//                  └ received ─▶ closed ◀──┴ sent ◀──────┘
//
// Idle and closed streams are not in the table: an ID above the highest used ID is idle, and any
// other is closed. The reserved states are omitted because server push is not supported.

/// One stream that is open in at least one direction (RFC 9113 §5.1).
struct HTTP2Stream: Sendable {
  /// The stream ID, or 0 if the slot is free.
  var id: UInt32 = 0

  // Receive state.
  var hasReceivedHeaders = false
  /// END_STREAM was received.
  var isRemoteClosed = false
  var receiveWindow = 0
  /// Received bytes that have not been returned with a WINDOW_UPDATE yet.
  var uncredited = 0
  var withholdsCredit = false
  /// The number of request bytes to read and discard after the response has ended. If 0, the stream
  /// is reset instead.
  var droppableBytes = 0
  /// The remaining bytes according to `content-length`, or nil if none was declared.
  var contentRemaining: UInt64?

  // Send state.
  var hasSentHeaders = false
  /// END_STREAM is in the output.
  var isLocalClosed = false
  /// Whether the caller has ended the local side, so nothing more may be sent.
  var isEnded = false
  /// Bytes that we may still send: negative after the peer shrank its initial window.
  var sendWindow = 0
  var queue = Deque<Bytes>()
  var queuedBytes = 0
  /// The trailer block to send after the queued data.
  var trailers: Bytes?
  var isCongested = false
  /// Whether the stream is in the connection's round-robin queue.
  var isScheduled = false
}

/// The streams of a connection, stored in reusable slots in no particular order.
struct HTTP2StreamTable: Sendable {
  private var slots: [HTTP2Stream] = []
  private var free: [Int] = []
  private var slotOfID = IntegerMap<UInt32, Int>()
  /// The slot of the last lookup. Consecutive calls usually refer to the same stream.
  private var lastFoundSlot = 0

  var count: Int { slotOfID.count }

  subscript(slot: Int) -> HTTP2Stream {
    _read { yield slots[slot] }
    _modify { yield &slots[slot] }
  }

  func findSlot(_ id: UInt32) -> Int? {
    if lastFoundSlot < slots.count && slots[lastFoundSlot].id == id && id != 0 {
      return lastFoundSlot
    }
    return slotOfID[id]
  }

  mutating func findAndCacheSlot(_ id: UInt32) -> Int? {
    guard let slot = findSlot(id) else { return nil }
    lastFoundSlot = slot
    return slot
  }

  mutating func insert(_ id: UInt32, sendWindow: Int, receiveWindow: Int) -> Int {
    let slot = free.popLast() ?? slots.count
    if slot == slots.count { slots.append(HTTP2Stream()) }
    slots[slot].id = id
    slots[slot].sendWindow = sendWindow
    slots[slot].receiveWindow = receiveWindow
    let replaced = slotOfID.updateValue(slot, forKey: id)
    precondition(id != 0 && replaced == nil, "a stream id is used once")
    lastFoundSlot = slot
    return slot
  }

  mutating func remove(slot: Int) {
    slotOfID[slots[slot].id] = nil
    slots[slot] = HTTP2Stream()
    free.append(slot)
  }

  mutating func removeAll() {
    slots = []
    free = []
    slotOfID = IntegerMap()
    lastFoundSlot = 0
  }

  /// The slots in use, in storage order. The order is deterministic, since it depends only on
  /// stream IDs.
  var usedSlots: [Int] { slots.indices.filter { slots[$0].id != 0 } }
}
