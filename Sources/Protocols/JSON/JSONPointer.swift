import Base

/// A location within a JSON value (RFC 6901).
public struct JSONPointer: Hashable, Sendable {
  /// The unescaped member names and array indices. Empty for the root.
  public let tokens: [String]

  public init(_ tokens: [String]) {
    self.tokens = tokens
  }

  /// Returns nil if the text does not start with a slash, or has a `~` that is not followed by 0 or
  /// 1.
  public init?(_ text: String) {
    guard text.isEmpty || text.hasPrefix(bytes: "/") else { return nil }
    var tokens: [String] = []
    for part in text.split(byte: "/", omittingEmptySubsequences: false).dropFirst() {
      guard let token = Self.unescaped(part.utf8) else { return nil }
      tokens.append(token)
    }
    self.tokens = tokens
  }

  private static func unescaped(_ part: some Sequence<UInt8>) -> String? {
    var bytes: [UInt8] = []
    var isEscaped = false
    for byte in part {
      switch (isEscaped, byte) {
      case (true, UInt8(ascii: "0")): bytes.append(UInt8(ascii: "~"))
      case (true, UInt8(ascii: "1")): bytes.append(UInt8(ascii: "/"))
      case (true, _): return nil
      case (false, UInt8(ascii: "~")):
        isEscaped = true
        continue
      case (false, _): bytes.append(byte)
      }
      isEscaped = false
    }
    return isEscaped ? nil : String(decoding: bytes, as: UTF8.self)
  }

  /// Whether `other` points to the same location or to a descendant of it.
  public func isPrefix(of other: JSONPointer) -> Bool {
    other.tokens.count >= tokens.count
      && zip(tokens, other.tokens).allSatisfy { $0.hasSameBytes(of: $1) }
  }
}

extension JSONValue {
  public subscript(pointer: JSONPointer) -> JSONValue? {
    var value = self
    for token in pointer.tokens {
      let inner: JSONValue? =
        switch value {
        case .object(let object): object[token]
        case .array(let elements):
          JSONPointer.arrayIndex(token, count: elements.count).map { elements[$0] }
        case .null, .bool, .number, .string: nil
        }
      guard let inner else { return nil }
      value = inner
    }
    return value
  }
}

extension JSONPointer {
  /// Parses an index into an array of `count` elements: digits without a leading zero (RFC 6901
  /// section 4). As in Kubernetes, -1 is the last element.
  static func arrayIndex(_ token: String, count: Int) -> Int? {
    guard let number = Int(token), String(number) == token, (-count..<count).contains(number) else {
      return nil
    }
    return number < 0 ? count + number : number
  }
}
