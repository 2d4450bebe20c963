/// The values that an endpoint advertises in SETTINGS (RFC 9113 §6.5.2). Sizes are in bytes.
public struct HTTP2Settings: Equatable, Sendable {
  /// Largest HPACK table that the other side may use when it sends to us.
  public var headerTableBytes: UInt32 = 4096
  /// The number of streams that the other side may have open concurrently.
  public var concurrentStreamsMax: UInt32 = .max
  /// Window of every new stream, 0...2^31-1.
  public var initialWindow: UInt32 = 65_535
  /// Largest frame payload, 16,384...16,777,215.
  public var frameBytesMax: UInt32 = 16_384
  public var headerListBytesMax: UInt32 = .max
  /// Whether the other side may push; a server never does.
  public var enablePush = true

  public init() {}

  static let headerTableIdentifier: UInt16 = 1
  static let enablePushIdentifier: UInt16 = 2
  static let concurrentStreamsIdentifier: UInt16 = 3
  static let initialWindowIdentifier: UInt16 = 4
  static let frameBytesIdentifier: UInt16 = 5
  static let headerListIdentifier: UInt16 = 6

  /// Validates and stores one received setting. Unknown identifiers are ignored.
  mutating func apply(identifier: UInt16, value: UInt32) throws(HTTP2ConnectionError) {
    switch identifier {
    case Self.headerTableIdentifier: headerTableBytes = value
    case Self.enablePushIdentifier where value <= 1: enablePush = value == 1
    case Self.concurrentStreamsIdentifier: concurrentStreamsMax = value
    case Self.initialWindowIdentifier where value <= 0x7FFF_FFFF: initialWindow = value
    case Self.frameBytesIdentifier where (16_384...16_777_215).contains(value):
      frameBytesMax = value
    case Self.headerListIdentifier: headerListBytesMax = value
    case Self.enablePushIdentifier, Self.initialWindowIdentifier, Self.frameBytesIdentifier:
      throw .badSetting(identifier: identifier, value: value)
    default: break
    }
  }

  /// The settings that differ from the defaults, ordered by identifier.
  var changed: [(identifier: UInt16, value: UInt32)] {
    zip(all, HTTP2Settings().all).filter { $0.value != $1.value }.map(\.0)
  }

  private var all: [(identifier: UInt16, value: UInt32)] {
    [
      (Self.headerTableIdentifier, headerTableBytes),
      (Self.enablePushIdentifier, enablePush ? 1 : 0),
      (Self.concurrentStreamsIdentifier, concurrentStreamsMax),
      (Self.initialWindowIdentifier, initialWindow), (Self.frameBytesIdentifier, frameBytesMax),
      (Self.headerListIdentifier, headerListBytesMax),
    ]
  }
}

/// The local limits of one connection, including those that SETTINGS does not advertise.
public struct HTTP2Limits: Equatable, Sendable {
  /// The number of streams that the peer may have open concurrently. Advertised in SETTINGS.
  public var concurrentStreamsMax = 10_000
  /// The receive window of each stream, in bytes. Advertised in SETTINGS.
  public var streamWindow = 1 << 20
  /// The receive window of the connection, in bytes.
  public var connectionWindow = 4 << 20
  /// The largest accepted frame payload, 16,384...16,777,215. Advertised in SETTINGS.
  public var frameBytesMax = 16_384
  /// The maximum decoded size of a header list (RFC 9113 §6.5.2), advertised in SETTINGS: 1 MiB
  /// plus the overhead of ten fields, as in Go's servers. A larger list ends its stream, or the
  /// connection if its encoded size also exceeds `headerBlockBytesMax`.
  public var headerListBytesMax = 1 << 20 + 320
  /// The maximum number of HEADERS and CONTINUATION frames per header block. One more frame is
  /// allowed for every 8 KiB received.
  public var headerBlockFramesMax = 64
  /// The number of unfinished streams that the peer may reset per second.
  public var resetsMax = 2_000
  /// The maximum encoded size of a header block. It leaves space for oversized blocks, which are
  /// read and then rejected.
  var headerBlockBytesMax: Int { 4 * headerListBytesMax }
  /// The number of control frames that the peer may send per second, in addition to those that
  /// requests and data transfer require.
  public var controlFramesMax = 10_000
  /// The number of stream errors allowed per second.
  public var streamErrorsMax = 1_000
  /// The maximum bytes of a rejected request that are read and discarded; see
  /// `discardRemainingRequest`.
  public var droppedBytesMax = 64 << 20
  /// The maximum bytes of unsent control frames while the peer is not reading.
  public var controlOutputBytesMax = 1 << 20
  /// The output size at which `takeOutput` stops dequeuing stream data.
  public var outputBytesMax = 256 << 10
  /// A stream with more unsent bytes than this is congested.
  public var congestedBytes = 256 << 10
  /// A congested stream produces `.writable` when its unsent bytes fall to this number.
  public var writableBytes = 64 << 10

  public init() {}
}
