public import ImageStoreCore

/// How far one layer of an image has come. Once all its bytes are here it is being unpacked.
public struct LayerProgress: Equatable, Sendable {
  public let blob: Descriptor
  public var receivedBytes: Int64 = 0
  public var isUnpacked = false

  /// Hears of every change, on any thread but on one at a time, and must return quickly.
  public typealias Observer = @Sendable ([LayerProgress]) -> Void
}

extension PullProgress {
  public init(_ layers: [LayerProgress]) {
    self.init(
      receivedBytes: layers.reduce(0) { $0 + $1.receivedBytes },
      totalBytes: layers.reduce(0) { $0 + $1.blob.sizeBytes })
  }
}
