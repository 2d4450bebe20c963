// Byte-based string operations. The standard library compares grapheme clusters by canonical
// equivalence, so "/" followed by a combining mark does not match "/", and the Kelvin sign equals
// "K". Kernels, shells and Kubernetes compare bytes.

extension StringProtocol where SubSequence == Substring {
  public var trimmed: Substring {
    var rest = self[...].unicodeScalars.drop(while: \.properties.isWhitespace)
    while rest.last?.properties.isWhitespace == true { rest.removeLast() }
    return Substring(rest)
  }

  /// Splits at each occurrence of an ASCII character.
  @inline(never)
  public func split(
    byte separator: Unicode.Scalar, maxSplits: Int = .max, omittingEmptySubsequences: Bool = true
  ) -> [Substring] {
    self[...].utf8.split(
      separator: UInt8(ascii: separator), maxSplits: maxSplits,
      omittingEmptySubsequences: omittingEmptySubsequences
    ).map(Substring.init)
  }

  @inline(never)
  public func split(atFirst separator: Unicode.Scalar) -> (before: Substring, after: Substring)? {
    self[...].utf8.firstIndex(of: UInt8(ascii: separator)).map(parts(around:))
  }

  @inline(never)
  public func split(atLast separator: Unicode.Scalar) -> (before: Substring, after: Substring)? {
    self[...].utf8.lastIndex(of: UInt8(ascii: separator)).map(parts(around:))
  }

  private func parts(around index: String.Index) -> (before: Substring, after: Substring) {
    let bytes = self[...].utf8
    return (Substring(bytes[..<index]), Substring(bytes[bytes.index(after: index)...]))
  }

  @inline(never)
  public func contains(byte: Unicode.Scalar) -> Bool { self[...].utf8.contains(UInt8(ascii: byte)) }

  @inline(never)
  public func contains(bytes part: String) -> Bool {
    part.isEmpty || self[...].utf8.firstRange(of: part.utf8) != nil
  }

  @inline(never)
  public func hasPrefix(bytes prefix: String) -> Bool { self[...].utf8.starts(with: prefix.utf8) }

  @inline(never)
  public func hasSuffix(bytes suffix: String) -> Bool {
    self[...].utf8.reversed().starts(with: suffix.utf8.reversed())
  }

  @inline(never)
  public func removingPrefix(_ prefix: String) -> String? {
    guard hasPrefix(bytes: prefix) else { return nil }
    return String(Substring(self[...].utf8.dropFirst(prefix.utf8.count)))
  }

  @inline(never)
  public func removingSuffix(_ suffix: String) -> String? {
    guard hasSuffix(bytes: suffix) else { return nil }
    return String(Substring(self[...].utf8.dropLast(suffix.utf8.count)))
  }

  @inline(never)
  public func replacing(bytes target: String, with replacement: String) -> String {
    String(decoding: Array(utf8).replacing(target.utf8, with: replacement.utf8), as: UTF8.self)
  }
}

extension String {
  /// The string as one word of a POSIX shell, quoted if necessary.
  public var shellWord: String {
    let isPlain = unicodeScalars.allSatisfy {
      switch $0 {
      case "a"..."z", "A"..."Z", "0"..."9": true
      default: "/._-+,:@".unicodeScalars.contains($0)
      }
    }
    return isPlain && !isEmpty ? self : "'" + replacing(bytes: "'", with: #"'\''"#) + "'"
  }
}

extension Sequence<String> {
  public func contains(exactly string: String) -> Bool { contains { $0.hasSameBytes(of: string) } }
}

/// A string that is compared and ordered by its bytes, for use in sets and as a dictionary key.
public struct ByteComparedString: Hashable, Comparable, ExpressibleByStringLiteral, Sendable {
  public let string: String

  public init(_ string: String) { self.string = string }

  public init(stringLiteral string: String) { self.string = string }

  public static func == (left: Self, right: Self) -> Bool {
    left.string.hasSameBytes(of: right.string)
  }

  public static func < (left: Self, right: Self) -> Bool {
    left.string.compareBytes(to: right.string) < 0
  }

  public func hash(into hasher: inout Hasher) {
    // Hash the bytes. `String` gives canonically equivalent strings the same hash, which would let
    // a client create any number of collisions.
    // Safety: the buffer does not leave the closure.
    unsafe string.utf8.span.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
    hasher.combine(UInt8.max)
  }
}
