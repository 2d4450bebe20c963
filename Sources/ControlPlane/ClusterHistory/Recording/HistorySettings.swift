/// The limits of one API server's copy of the history.
public struct HistorySettings: Sendable {
  public var retention = Duration.seconds(7 * 86_400)
  public var bytesMax = 1 << 30
  /// The number of other API servers from which gaps can be filled.
  public var peerCount = 0

  public init() {}

  /// The size of a segment file, and of a page that is sent to another API server.
  var segmentBytes: Int { min(4 << 20, bytesMax / 16) }
}
