public import ImageStoreCore

/// The pull progress of one image layer. A layer is unpacked after all its bytes are received.
public struct LayerProgress: Equatable, Sendable {
  public let blob: BlobDescriptor
  public var receivedBytes: Int64 = 0
  public var isUnpacked = false

  /// Called for every change, serially but on any thread. It must return quickly.
  public typealias Observer = @Sendable ([LayerProgress]) -> Void
}

extension PullProgress {
  public init(_ layers: [LayerProgress]) {
    self.init(
      receivedBytes: layers.reduce(0) { $0 + $1.receivedBytes },
      totalBytes: layers.reduce(0) { $0 + $1.blob.sizeBytes })
  }
}
