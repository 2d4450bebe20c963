import Base

/// The most recent values of each protobuf field, as JSON text and in encoded form.
///
/// Neighboring objects in a list mostly have the same containers, labels and managed fields.
/// Comparing their text is much cheaper than converting it again.
public struct RecentFieldValues: Sendable {
  static let bytesMax = 1 << 20
  private static let textBytesMax = 16 << 10
  /// A field can occur several times in one object, such as in each entry of `managedFields`.
  private static let valuesPerFieldMax = 4

  private struct Value {
    /// The JSON text, followed by the encoded field.
    let bytes: Bytes
    let textLength: Int

    /// The estimated memory use.
    var size: Int { bytes.count + 100 }
  }

  /// The values of each field, oldest first.
  private var values: [ObjectIdentifier: [Value]] = [:]
  private(set) var size = 0

  public init() {}

  /// If `text` has a recent value of the field at `offset`, writes its encoded form and returns the
  /// length of its text.
  func writeValue(
    of field: MessageLayout.Field, matching text: Bytes, at offset: Int,
    into output: inout ByteBuffer
  ) -> Int? {
    guard let recent = values[ObjectIdentifier(field)] else { return nil }
    let rest = text.dropFirst(offset)
    for value in recent.reversed() where rest.hasPrefix(value.bytes.prefix(value.textLength)) {
      output.write(value.bytes.dropFirst(value.textLength))
      return value.textLength
    }
    return nil
  }

  /// Stores a copy of a value. `text` must be a string, a list or an object, because the text of a
  /// number can be the prefix of another.
  mutating func insert(_ text: Bytes, as encoded: Bytes, of field: MessageLayout.Field) {
    guard text.count <= Self.textBytesMax else { return }
    var copy = ByteBuffer(capacity: text.count + encoded.count)
    copy.write(text)
    copy.write(encoded)
    let value = Value(bytes: copy.take(), textLength: text.count)
    if size + value.size > Self.bytesMax { self = RecentFieldValues() }
    let evictedSize = Self.append(value, to: &values[ObjectIdentifier(field), default: []])
    size += value.size - evictedSize
  }

  /// Returns the size of the evicted value, or 0.
  private static func append(_ value: Value, to recent: inout [Value]) -> Int {
    let evicted = recent.count == valuesPerFieldMax ? recent.removeFirst().size : 0
    recent.append(value)
    return evicted
  }
}
