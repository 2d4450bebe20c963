/// A `MappedFile` in heap memory whose content can be damaged, for the simulator.
@safe public final class MemoryFile: MappedFile {
  // Safety: allocated in init, freed in deinit, and never resized.
  private let storage: UnsafeMutableRawBufferPointer
  private let count: Int

  @unsafe public var bytes: UnsafeRawBufferPointer { unsafe UnsafeRawBufferPointer(storage) }

  public init(_ content: [UInt8]) {
    count = content.count
    unsafe storage = .allocate(byteCount: content.count, alignment: 16)
    overwrite(with: content)
  }

  deinit { unsafe storage.deallocate() }

  /// Replaces the content. Bytes past the end of `content` read as zeros, as after a truncation.
  public func overwrite(with content: [UInt8]) {
    let padding = [UInt8](repeating: 0, count: max(0, count - content.count))
    unsafe storage.copyBytes(from: Array(content.prefix(count)) + padding)
  }

  public func releasePages() {}
}
