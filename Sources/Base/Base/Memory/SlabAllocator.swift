/// An allocator that serves small blocks of raw memory from large chunks, and reuses them by size
/// class.
///
/// Blocks of up to `classBytesMax` bytes are rounded up to a multiple of 16 and reused through free
/// lists. Larger blocks come from the system allocator. All memory is freed when the slab is
/// destroyed.
@safe struct SlabAllocator: ~Copyable {
  /// The largest block size that is allocated from chunks.
  static let classBytesMax = 4096
  private static let chunkBytes = 1 << 18

  private var chunks: [UInt] = []
  /// The start of the unused part of the newest chunk.
  private var next: UInt = 0
  private var left = 0
  /// The heads of the free lists, by size / 16. A free block's first word is the address of the
  /// next one, or 0 at the end.
  private var free = [UInt](repeating: 0, count: SlabAllocator.classBytesMax / 16 + 1)
  /// Large blocks in use, so that `deinit` can free them.
  private var large: Set<UInt> = []
  /// The bytes allocated from the system.
  private var bytesHeld = 0
  /// The bytes allocated from the system, excluding the unused part of the newest chunk.
  var bytesUsed: Int { bytesHeld - left }

  deinit {
    // Safety: every chunk was allocated here and no block outlives its slab.
    for chunk in chunks { unsafe SlabAllocator.pointer(chunk).deallocate() }
    for block in large { unsafe SlabAllocator.pointer(block).deallocate() }
  }

  private static func pointer(_ address: UInt) -> UnsafeMutableRawPointer {
    guard let pointer = unsafe UnsafeMutableRawPointer(bitPattern: address) else {
      preconditionFailure("no block lies at address zero")
    }
    return unsafe pointer
  }

  /// Returns an uninitialized block of at least `size` bytes, aligned to 16.
  mutating func allocate(_ size: Int) -> UnsafeMutableRawPointer {
    let rounded = (max(size, 1) + 15) & ~15
    guard rounded <= SlabAllocator.classBytesMax else {
      let block = UnsafeMutableRawPointer.allocate(byteCount: rounded, alignment: 16)
      large.insert(UInt(bitPattern: block))
      bytesHeld += rounded
      return unsafe block
    }
    if free[rounded / 16] != 0 {
      // Safety: a free block is at least 16 bytes and holds the next address in its first word.
      let block = unsafe SlabAllocator.pointer(free[rounded / 16])
      free[rounded / 16] = unsafe block.load(as: UInt.self)
      return unsafe block
    }
    if left < rounded {
      let chunk = UnsafeMutableRawPointer.allocate(byteCount: Self.chunkBytes, alignment: 16)
      next = UInt(bitPattern: chunk)
      chunks.append(next)
      left = SlabAllocator.chunkBytes
      bytesHeld += SlabAllocator.chunkBytes
    }
    // Safety: `rounded` bytes are left in the chunk.
    let block = unsafe SlabAllocator.pointer(next)
    next += UInt(rounded)
    left -= rounded
    return unsafe block
  }

  /// Frees a block that `allocate` returned for `size` bytes.
  mutating func deallocate(_ block: UnsafeMutableRawPointer, _ size: Int) {
    let rounded = (max(size, 1) + 15) & ~15
    guard rounded <= SlabAllocator.classBytesMax else {
      precondition(large.remove(UInt(bitPattern: block)) != nil, "not a block of this slab")
      bytesHeld -= rounded
      // Safety: allocated above and now unknown to the slab.
      return unsafe block.deallocate()
    }
    // Safety: the block is at least 16 bytes and no longer used.
    unsafe block.storeBytes(of: free[rounded / 16], as: UInt.self)
    free[rounded / 16] = UInt(bitPattern: block)
  }
}
