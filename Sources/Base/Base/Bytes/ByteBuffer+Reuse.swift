/// Support for buffers that are filled in place and used again.
extension ByteBuffer {
  /// The number of bytes that the buffer can hold without allocating memory.
  @inlinable public var capacity: Int { storage.capacity }

  /// The contents in storage of their own size, so that they do not retain the buffer.
  public var copiedBytes: Bytes {
    // Safety: the array copies the borrowed bytes.
    unsafe withUnsafeBytes { unsafe Bytes(Array($0)) }
  }

  /// Appends up to `countMax` bytes that `fill` produces in place. `fill` must initialize a prefix
  /// of the memory that it is given, and return the length of that prefix.
  @inlinable
  public mutating func write<Failure>(
    atMost countMax: Int, _ fill: (UnsafeMutableRawBufferPointer) throws(Failure) -> Int
  ) throws(Failure) {
    try storage.append(addingCapacity: countMax) { span throws(Failure) in
      // Safety: only the bytes that `fill` has initialized become part of the array.
      try unsafe span.withUnsafeMutableBufferPointer { memory, count throws(Failure) in
        let filled = try unsafe fill(UnsafeMutableRawBufferPointer(memory))
        precondition((0...memory.count).contains(filled), "more bytes than there is memory for")
        count = filled
      }
    }
  }
}

#if SWIFT_6_2_LIBRARY
  extension [UInt8] {
    /// A replacement for the method of Swift 6.3, because the arm64 package links Debian's older
    /// standard library. It needs one more allocation and copy.
    @inlinable
    mutating func append<Failure>(
      addingCapacity countMax: Int,
      initializingWith fill: (inout OutputSpan<UInt8>) throws(Failure) -> Void
    ) throws(Failure) {
      // Safety: only the bytes that `fill` has initialized are copied, before the memory is freed.
      let memory = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: countMax)
      defer { unsafe memory.deallocate() }
      var span = unsafe OutputSpan(buffer: memory, initializedCount: 0)
      try fill(&span)
      let count = unsafe span.finalize(for: memory)
      unsafe append(contentsOf: UnsafeMutableBufferPointer(rebasing: memory[..<count]))
    }
  }
#endif
