/// A JSON number that preserves its original text, so it is never rounded.
///
/// Numbers are equal when their texts are: `1.0` and `1` differ.
public struct JSONNumber: Hashable, Sendable {
  private enum Storage: Hashable, Sendable {
    case integer(Int64)
    case text(String)
  }

  private let storage: Storage

  public init(_ number: Int64) {
    storage = .integer(number)
  }

  public init(_ number: UInt64) {
    storage = Int64(exactly: number).map(Storage.integer) ?? .text(String(number))
  }

  /// Returns nil for infinities and NaN, which JSON cannot represent.
  public init?(_ number: Double) {
    guard number.isFinite else { return nil }
    storage = .text(number.description)
  }

  /// `text` must be a valid RFC 8259 number; the parser ensures this.
  init(checked text: String) {
    if text != "-0", !text.utf8.contains(where: { $0 == UInt8(ascii: ".") || $0 | 0x20 == 0x65 }),
      let integer = Int64(text)
    {
      storage = .integer(integer)
    } else {
      storage = .text(text)
    }
  }

  /// The value, if it was written as an integer and is in range.
  public var int64: Int64? {
    switch storage {
    case .integer(let number): number
    case .text: nil
    }
  }

  /// The value, if it was written as an integer and is in range.
  public var uint64: UInt64? {
    switch storage {
    case .integer(let number): UInt64(exactly: number)
    case .text(let text): UInt64(text)
    }
  }

  /// The nearest double; nil beyond a double's range.
  public var double: Double? {
    switch storage {
    case .integer(let number): Double(number)
    case .text(let text): Double(text).flatMap { $0.isFinite ? $0 : nil }
    }
  }

  public var text: String {
    switch storage {
    case .integer(let number): String(number)
    case .text(let text): text
    }
  }
}
