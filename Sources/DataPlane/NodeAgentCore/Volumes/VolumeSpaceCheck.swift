/// Decides whether the space of a volume can be reserved on the node's disk.
public struct VolumeSpaceCheck: Sendable {
  private let availableBytes: Int64
  private let totalBytes: Int64

  public init(availableBytes: Int64, totalBytes: Int64) {
    self.availableBytes = availableBytes
    self.totalBytes = totalBytes
  }

  /// The largest allowed reservation. Claims are often far larger than their data, so a reservation
  /// takes at most half of the free space, and leaves twice the default eviction threshold free.
  public var bytesMax: Int64 {
    max(0, min(availableBytes / 2, availableBytes - min(totalBytes / 10, 1 << 30)))
  }

  /// Whether so little space is free that writes still in the page cache might not fit on the disk.
  public var isLow: Bool { availableBytes < 8 << 30 }
}
