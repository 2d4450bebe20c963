import Base

/// One endpoint of an HTTP/2 connection (RFC 9113), as a state machine without I/O.
///
/// It has no clock: call `replenishAbuseBudgets()` once per second, and `takeOutput` once per event
/// loop iteration. Sends on a closed stream are ignored, since the caller may not have seen its
/// `.reset` yet. Any other misuse of a stream traps.
public struct HTTP2Connection: Sendable {
  public enum Role: Sendable { case server, client }

  public let role: Role
  public let limits: HTTP2Limits

  var streams = HTTP2StreamTable()
  var output: ByteBuffer
  /// The size of the last output, as an estimate for the next one.
  var lastOutputBytes = 0

  // Receive state.
  var decoder: HPACKDecoder
  /// The last request or response headers, and their validation result. Peers repeat the same
  /// headers on each call.
  var lastHeaders: (section: HPACKDecoder.HeaderSection, verdict: HeaderValidator.ValidationResult)?
  /// An incomplete preface, frame header or frame.
  var partial = ByteBuffer()
  var prefaceRemaining: Int
  var hasReceivedSettings = false
  var headerBlock: HeaderBlockInProgress?
  var longData: DataInProgress?
  /// Client only: streams ended by the peer's GOAWAY whose `.reset` event is still pending.
  var unreportedRefusedStreams = Deque<UInt32>()
  var receiveWindow: Int
  var uncredited = 0
  var lastPeerStream: UInt32 = 0
  /// Recently reset streams. Frames still in flight for them are not an error.
  var recentResets = Deque<UInt32>()

  // Send state.
  var peerSettings = HTTP2Settings()
  /// Whether the peer reduced the HPACK table size, so the next block must set the size to 0 (RFC
  /// 7541 §4.2).
  var needsTableSizeUpdate = false
  var sendWindow = 65_535
  /// Streams with queued bytes and an open window, in round-robin order.
  var readyStreams = Deque<UInt32>()
  var staleReadyCount = 0
  /// Client only: the ID that `openStream` returns next.
  var nextStream: UInt32 = 1

  var isFailed = false
  /// Set by `goAway`: the highest stream of the peer that is served.
  var lastAcceptedStream: UInt32?
  var hasReceivedGoAway = false

  var resetBudget: AbuseBudget
  var controlBudget: AbuseBudget
  /// The number of WINDOW_UPDATE frames that the peer may send for received data without spending
  /// `controlBudget`.
  var windowUpdatesAllowed = 0
  var streamErrorBudget: AbuseBudget

  /// A header block that is waiting for CONTINUATION frames.
  struct HeaderBlockInProgress: Sendable {
    let stream: UInt32
    let endStream: Bool
    var block: ByteBuffer
    var frames: Int
  }

  /// A long DATA frame that is delivered incrementally, to avoid copying it into a buffer.
  struct DataInProgress: Sendable {
    let header: FrameHeader
    var remaining: Int
    /// Whether the bytes are delivered to the stream rather than discarded.
    let isAccepted: Bool

    static let bytesMin = 4_096
  }

  static let recentResetsMax = 64

  /// The number of sent data bytes for which the peer may send one WINDOW_UPDATE. A peer that reads
  /// 1 KiB at a time sends two per read: one for the stream and one for the connection.
  static let bytesPerUpdate = 512
  /// The upper bound of `windowUpdatesAllowed`. Go clients allow 1 GiB of data in flight, and may
  /// send the window updates for all of it later.
  static let windowUpdatesAllowedMax = (1 << 30) / bytesPerUpdate

  /// Writes the connection preface and SETTINGS to the output.
  public init(role: Role, limits: HTTP2Limits = HTTP2Limits()) {
    precondition((65_535...0x7FFF_FFFF).contains(limits.streamWindow), "a stream's window")
    precondition((65_535...0x7FFF_FFFF).contains(limits.connectionWindow), "a connection's window")
    precondition((16_384...16_777_215).contains(limits.frameBytesMax), "a frame's size")
    self.role = role
    self.limits = limits
    decoder = HPACKDecoder(listBytesMax: limits.headerListBytesMax)
    prefaceRemaining = role == .server ? http2Preface.count : 0
    receiveWindow = limits.connectionWindow
    resetBudget = AbuseBudget(max: limits.resetsMax)
    controlBudget = AbuseBudget(max: limits.controlFramesMax)
    streamErrorBudget = AbuseBudget(max: limits.streamErrorsMax)
    output = ByteBuffer(capacity: 256)
    if role == .client { output.write(http2Preface) }
    writeSettings()
    if limits.connectionWindow > 65_535 {
      writeWindowUpdate(stream: 0, increment: limits.connectionWindow - 65_535)
    }
  }

  private mutating func writeSettings() {
    var settings = HTTP2Settings()
    settings.concurrentStreamsMax = UInt32(clamping: limits.concurrentStreamsMax)
    settings.initialWindow = UInt32(limits.streamWindow)
    settings.frameBytesMax = UInt32(limits.frameBytesMax)
    settings.headerListBytesMax = UInt32(clamping: limits.headerListBytesMax)
    settings.enablePush = role == .server
    let changed = settings.changed
    FrameHeader(length: 6 * changed.count, type: FrameType.settings, stream: 0)
      .write(into: &output)
    for setting in changed {
      output.write(bigEndian: setting.identifier)
      output.write(bigEndian: setting.value)
    }
  }

  // MARK: - State

  /// Returns the number of queued body bytes of a stream, or 0 if it is closed.
  public func pendingBytes(stream: UInt32) -> Int {
    streams.findSlot(stream).map { streams[$0].queuedBytes } ?? 0
  }

  /// Whether the stream exceeded `congestedBytes` and is waiting for `.writable`.
  public func isCongested(stream: UInt32) -> Bool {
    streams.findSlot(stream).map { streams[$0].isCongested } ?? false
  }

  /// Whether the stream's headers were sent, or the stream is closed.
  public func hasSentHeaders(stream: UInt32) -> Bool {
    streams.findSlot(stream).map { streams[$0].hasSentHeaders } ?? true
  }

  /// Whether the local side of the stream was ended, or the stream is closed.
  public func isEnded(stream: UInt32) -> Bool {
    streams.findSlot(stream).map { streams[$0].isEnded } ?? true
  }

  /// The number of streams that are not closed in both directions.
  public var openStreams: Int { streams.count }

  /// Whether GOAWAY was sent or received and no stream is left.
  public var isDrained: Bool {
    (lastAcceptedStream != nil || hasReceivedGoAway) && streams.count == 0
  }

  /// Resets the rate limits on the peer's resets, control frames and errors. Call it every second.
  public mutating func replenishAbuseBudgets() {
    resetBudget.refillCompletely()
    controlBudget.refillCompletely()
    streamErrorBudget.refillCompletely()
  }
}
