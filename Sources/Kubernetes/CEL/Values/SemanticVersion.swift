import Base

/// A version in the format of Semantic Versioning 2.0.0. Build metadata does not affect its order.
public struct SemanticVersion: OpaqueValue, Comparable {
  public static let typeName = "kubernetes.Semver"
  let numbers: [Int64]
  private let prerelease: [PrereleaseIdentifier]

  /// A part of the prerelease. Numbers come before names.
  private enum PrereleaseIdentifier: Comparable {
    case number(Int64)
    case name(String)
  }

  /// Parses a version. `normalizing` also allows a leading `v`, leading zeros and missing numbers.
  public init?(_ text: String, normalizing: Bool = false) {
    func split(_ text: Substring, _ byte: Unicode.Scalar, max: Int = .max) -> [Substring] {
      text.split(byte: byte, maxSplits: max, omittingEmptySubsequences: false)
    }
    let build = split((normalizing ? text.removingPrefix("v") ?? text : text)[...], "+", max: 1)
    let release = split(build[0], "-", max: 1)
    let core = split(release[0], ".")
    let identifiers = release.dropFirst().flatMap { split($0, ".") }
    let numbers = core.compactMap { Self.parseNumber($0, allowsZeros: normalizing) }
    guard numbers.count == core.count, core.count == 3 || normalizing && core.count < 3,
      (identifiers + build.dropFirst().flatMap { split($0, ".") }).allSatisfy(Self.isIdentifier),
      !identifiers.contains(where: { Self.isNumeric($0) && Self.parseNumber($0) == nil })
    else { return nil }
    self.numbers = numbers + Array(repeating: 0, count: 3 - numbers.count)
    prerelease = identifiers.map {
      Self.parseNumber($0).map(PrereleaseIdentifier.number) ?? .name(String($0))
    }
  }

  public static func < (left: Self, right: Self) -> Bool {
    guard left.numbers == right.numbers else {
      return left.numbers.lexicographicallyPrecedes(right.numbers)
    }
    if left.prerelease.isEmpty || right.prerelease.isEmpty { return !left.prerelease.isEmpty }
    return left.prerelease.lexicographicallyPrecedes(right.prerelease)
  }

  private static func isNumeric(_ text: Substring) -> Bool { text.utf8.allSatisfy(\.isDigit) }

  private static func parseNumber(_ text: Substring, allowsZeros: Bool = false) -> Int64? {
    isNumeric(text) && (allowsZeros || text == "0" || text.first != "0") ? Int64(text) : nil
  }

  private static func isIdentifier(_ text: Substring) -> Bool {
    !text.isEmpty && text.utf8.allSatisfy { $0.isLetterOrDigit || $0 == UInt8(ascii: "-") }
  }
}
