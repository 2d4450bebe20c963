/// A fixed-size, append-only block of memory. Written bytes never move or change.
///
/// It is not Sendable: one thread appends and reads. Offsets are in bytes from the block's start,
/// so that a full block can also be backed by a mapped file.
@safe public final class AppendOnlyBuffer {
  @usableFromInline let base: UnsafeMutableRawPointer
  public let capacity: Int
  @inlinable public var count: Int { written }
  // Safety: no access lasts beyond its statement. Exclusivity checks would take a tenth of a store
  // member's startup time.
  @safe @exclusivity(unchecked) @usableFromInline var written = 0
  /// The file that backs the block, or nil if this object owns the memory.
  public let file: (any MappedFile)?

  public init(capacity: Int) {
    precondition(capacity > 0, "an empty block holds nothing")
    self.capacity = capacity
    file = nil
    // Safety: owned by this object, freed in deinit; only bytes below `written` are ever read.
    unsafe base = .allocate(byteCount: capacity, alignment: 16)
  }

  /// Creates a full block with a copy of `bytes`, which must not be empty.
  public convenience init(copying bytes: Bytes) {
    self.init(capacity: bytes.count)
    append(bytes)
  }

  /// Creates a full block that is backed by a file. Returns nil if the file is empty.
  public init?(_ file: any MappedFile) {
    let bytes = unsafe file.bytes
    guard let start = bytes.baseAddress, bytes.count > 0 else { return nil }
    self.file = file
    capacity = bytes.count
    written = bytes.count
    // Safety: kept valid by `file`; a full block is never written to.
    unsafe base = UnsafeMutableRawPointer(mutating: start)
  }

  deinit {
    // Safety: allocated in init and never handed out.
    if file == nil { unsafe base.deallocate() }
  }

  public func hasSameContents(_ file: any MappedFile) -> Bool {
    // Safety: both buffers have the given counts, and the pointers live only during the comparison.
    let bytes = unsafe file.bytes
    guard bytes.count == written else { return false }
    return unsafe compareBytes(UnsafeRawBufferPointer(start: base, count: written), bytes) == 0
  }

  @inlinable public var remaining: Int { capacity - written }

  @inlinable
  public func append(_ byte: UInt8) {
    precondition(remaining >= 1, "append beyond the block")
    // Safety: below `capacity`, checked above.
    unsafe base.storeBytes(of: byte, toByteOffset: written, as: UInt8.self)
    written += 1
  }

  @inlinable
  public func append<Value: FixedWidthInteger & BitwiseCopyable>(littleEndian value: Value) {
    let width = MemoryLayout<Value>.size
    precondition(remaining >= width, "append beyond the block")
    // Safety: ends below `capacity`, checked above.
    unsafe base.storeBytes(of: value.littleEndian, toByteOffset: written, as: Value.self)
    written += width
  }

  @inlinable
  public func append(_ bytes: Bytes) {
    precondition(remaining >= bytes.count, "append beyond the block")
    // Safety: ends below `capacity`, checked above; the source is borrowed for the copy.
    unsafe bytes.withUnsafeBytes { source in
      guard let from = source.baseAddress else { return }
      unsafe (base + written).copyMemory(from: from, byteCount: source.count)
    }
    written += bytes.count
  }

  @inlinable
  public func append(_ range: Range<Int>, of other: AppendOnlyBuffer) {
    precondition(remaining >= range.count, "append beyond the block")
    precondition(range.lowerBound >= 0 && range.upperBound <= other.written, "read past the end")
    // Safety: both ranges were checked above.
    unsafe (base + written).copyMemory(from: other.base + range.lowerBound, byteCount: range.count)
    written += range.count
  }

  /// Appends a base-128 varint, low groups first.
  @inlinable
  public func append(varint value: UInt64) {
    var rest = value
    while rest >= 0x80 {
      append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    append(UInt8(truncatingIfNeeded: rest))
  }

  @inlinable
  public subscript(offset: Int) -> UInt8 {
    precondition(offset >= 0 && offset < written, "read past the end")
    // Safety: checked above.
    return unsafe base.load(fromByteOffset: offset, as: UInt8.self)
  }

  @inlinable
  public func load<Value: FixedWidthInteger & BitwiseCopyable>(
    at offset: Int, as type: Value.Type
  ) -> Value {
    precondition(offset >= 0 && offset <= written - MemoryLayout<Value>.size, "read past the end")
    // Safety: checked above; unaligned loads are allowed.
    return unsafe Value(littleEndian: base.loadUnaligned(fromByteOffset: offset, as: Value.self))
  }

  @inlinable
  public func copy(_ range: Range<Int>, into buffer: inout ByteBuffer) {
    precondition(range.lowerBound >= 0 && range.upperBound <= written, "read past the end")
    // Safety: checked above; the pointer lives only during the copy.
    unsafe buffer.write(
      unsafe: UnsafeRawBufferPointer(start: base + range.lowerBound, count: range.count))
  }

  public func bytes(_ range: Range<Int>) -> Bytes {
    precondition(range.lowerBound >= 0 && range.upperBound <= written, "read past the end")
    // Safety: checked above; the array copies.
    return unsafe Bytes(
      Array(UnsafeRawBufferPointer(start: base + range.lowerBound, count: range.count)))
  }

  /// Compares the bytes in `range` with `other`. The result is negative, zero or positive if they
  /// are less, equal or greater.
  @inlinable
  public func compare(_ range: Range<Int>, with other: Bytes) -> Int {
    precondition(range.lowerBound >= 0 && range.upperBound <= written, "read past the end")
    // Safety: checked above; the pointers live only during the comparison.
    return unsafe other.withUnsafeBytes { others in
      unsafe compareBytes(
        UnsafeRawBufferPointer(start: base + range.lowerBound, count: range.count), others)
    }
  }

  public func updateChecksum(_ checksum: inout CRC32C, with range: Range<Int>) {
    precondition(range.lowerBound >= 0 && range.upperBound <= written, "read past the end")
    // Safety: checked above; the pointer lives only during the call.
    unsafe checksum.update(
      unsafe: UnsafeRawBufferPointer(start: base + range.lowerBound, count: range.count))
  }
}

@inlinable
func commonPrefixLength(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Int {
  let shared = min(left.count, right.count)
  var offset = 0
  // Safety: every load ends at or before `shared`.
  while offset + 8 <= shared {
    let leftWord = unsafe left.loadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian
    let rightWord = unsafe right.loadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian
    let difference = leftWord ^ rightWord
    if difference != 0 { return offset + difference.trailingZeroBitCount / 8 }
    offset += 8
  }
  while offset < shared, unsafe left[offset] == right[offset] { offset += 1 }
  return offset
}

/// Returns a negative number, zero or a positive number if `left` is less than, equal to or greater
/// than `right`, lexicographically by unsigned bytes.
@inlinable
func compareBytes(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Int {
  let shared = unsafe commonPrefixLength(left, right)
  if shared == left.count || shared == right.count { return left.count - right.count }
  return unsafe Int(left[shared]) - Int(right[shared])
}
