/// A growable byte buffer for writing messages, frames and log records.
///
/// Integers are little-endian unless the name says otherwise. Writers can call `reserve` once for a
/// sequence of fields, so that the buffer does not grow for each.
public struct ByteBuffer: Sendable {
  @usableFromInline var storage: [UInt8]

  @inlinable
  public init() {
    storage = []
  }

  @inlinable
  public init(capacity: Int) {
    storage = []
    storage.reserveCapacity(capacity)
  }

  @inlinable public var count: Int { storage.count }
  @inlinable public var isEmpty: Bool { storage.isEmpty }

  /// Reserves capacity for `additional` bytes, growing geometrically.
  @inlinable
  public mutating func reserve(_ additional: Int) {
    let needed = storage.count + additional
    if needed > storage.capacity {
      storage.reserveCapacity(max(needed, storage.capacity * 2))
    }
  }

  @inlinable
  public mutating func write(_ byte: UInt8) {
    storage.append(byte)
  }

  @inlinable
  public mutating func write(_ bytes: Bytes) {
    // Safety: the pointer lives only during the copy.
    unsafe bytes.withUnsafeBytes { unsafe storage.append(contentsOf: $0) }
  }

  @inlinable
  public mutating func write(_ bytes: [UInt8]) {
    storage.append(contentsOf: bytes)
  }

  @inlinable
  public mutating func write(_ text: String) {
    storage.append(contentsOf: text.utf8)
  }

  @inlinable
  public mutating func write(unsafe bytes: UnsafeRawBufferPointer) {
    unsafe storage.append(contentsOf: bytes)
  }

  @inlinable
  public mutating func write<Value: FixedWidthInteger>(littleEndian value: Value) {
    // Safety: reads the bytes of a local integer.
    unsafe Swift.withUnsafeBytes(of: value.littleEndian) { unsafe storage.append(contentsOf: $0) }
  }

  @inlinable
  public mutating func write<Value: FixedWidthInteger>(bigEndian value: Value) {
    // Safety: reads the bytes of a local integer.
    unsafe Swift.withUnsafeBytes(of: value.bigEndian) { unsafe storage.append(contentsOf: $0) }
  }

  /// Writes a base-128 varint of 1 to 10 bytes, low groups first (protobuf encoding guide, "Base
  /// 128 Varints").
  @inlinable
  public mutating func write(varint value: UInt64) {
    if value < 0x80 {
      storage.append(UInt8(truncatingIfNeeded: value))
      return
    }
    var rest = value
    while rest >= 0x80 {
      storage.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    storage.append(UInt8(truncatingIfNeeded: rest))
  }

  /// Writes the length of `bytes` as a varint, and then the bytes.
  @inlinable
  public mutating func write(prefixed bytes: Bytes) {
    write(varint: UInt64(bytes.count))
    write(bytes)
  }

  /// Reserves a byte for the varint length of the data that is written next. Returns the offset to
  /// pass to `endPrefixed`.
  @inlinable
  public mutating func beginPrefixed() -> Int {
    storage.append(0)
    return storage.count - 1
  }

  /// Sets the length prefix at `offset` to the number of bytes after it.
  @inlinable
  public mutating func endPrefixed(at offset: Int) {
    var (rest, offset) = (UInt64(storage.count - offset - 1), offset)
    if rest >= 0x80 {
      storage.insert(contentsOf: repeatElement(0, count: varintLength(rest) - 1), at: offset)
    }
    while rest >= 0x80 {
      storage[offset] = UInt8(truncatingIfNeeded: rest) | 0x80
      (rest, offset) = (rest >> 7, offset + 1)
    }
    storage[offset] = UInt8(truncatingIfNeeded: rest)
  }

  /// Overwrites four bytes at `offset`, which were written before.
  @inlinable
  public mutating func patch(littleEndian value: UInt32, at offset: Int) {
    precondition(offset >= 0 && offset + 4 <= storage.count, "patch beyond what was written")
    for byte in 0..<4 { storage[offset + byte] = UInt8(truncatingIfNeeded: value >> (8 * byte)) }
  }

  /// Overwrites four bytes at `offset`, which were written before.
  @inlinable
  public mutating func patch(bigEndian value: UInt32, at offset: Int) {
    patch(littleEndian: value.byteSwapped, at: offset)
  }

  @inlinable
  public mutating func truncate(to count: Int) {
    precondition(count >= 0 && count <= storage.count, "truncation beyond the end")
    storage.removeLast(storage.count - count)
  }

  @inlinable
  public mutating func removeAll(keepingCapacity: Bool = true) {
    storage.removeAll(keepingCapacity: keepingCapacity)
  }

  /// Returns the contents without copying them, and leaves the buffer empty.
  @inlinable
  public mutating func take() -> Bytes {
    var contents: [UInt8] = []
    swap(&contents, &storage)
    return Bytes(contents)
  }

  /// The contents. They share the storage, so the next write copies it.
  @inlinable public var bytes: Bytes { Bytes(storage) }

  @inlinable
  public func withUnsafeBytes<Result>(
    _ body: (UnsafeRawBufferPointer) throws -> Result
  ) rethrows -> Result {
    // Safety: the pointer lives only as long as the borrowed storage.
    unsafe try storage.withUnsafeBytes { unsafe try body($0) }
  }
}

/// Returns the number of bytes, 1 to 10, that `ByteBuffer.write(varint:)` writes for `value`.
@inlinable
public func varintLength(_ value: UInt64) -> Int {
  // Each byte holds 7 bits. For 1 to 64 significant bits, this expression equals the bit count
  // divided by 7, rounded up.
  ((64 - (value | 1).leadingZeroBitCount) * 9 + 64) / 64
}
