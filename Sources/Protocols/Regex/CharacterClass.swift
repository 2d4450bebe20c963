/// A set of Unicode scalars: a literal character, `.`, `[...]`, `\d` or `\pL`.
final class CharacterClass: Sendable {
  typealias Ranges = [ClosedRange<UInt32>]

  /// One item between the brackets.
  struct BracketItem: Sendable {
    var ranges: Ranges = []
    /// A general category such as `Lu`, or a single letter for all categories that start with it.
    var category: String?
    var isNegated = false

    /// Returns whether the item matches a character, given all its case variants. Case folding is
    /// applied before negation, so that `(?i)\W` matches no letter.
    fileprivate func contains(anyOf scalars: [UInt32]) -> Bool {
      isNegated
        != scalars.contains { scalar in
          ranges.contains { $0.contains(scalar) }
            || category.map { GeneralCategory.categoryOf(scalar, is: $0) } == true
        }
    }
  }

  private let items: [BracketItem]
  private let isNegated: Bool
  private let ignoresCase: Bool
  /// A bitmap of the ASCII members: bit n is set if the class contains scalar n.
  private let ascii: UInt128

  init(_ parts: [BracketItem], isNegated: Bool = false, ignoresCase: Bool = false) {
    (self.items, self.isNegated, self.ignoresCase) = (parts, isNegated, ignoresCase)
    var bits: UInt128 = 0
    if ignoresCase || parts.contains(where: { $0.category != nil }) {
      for scalar: UInt32 in 0..<128 where Self.contains(scalar, parts, ignoresCase) {
        bits |= 1 << UInt128(scalar)
      }
    } else {
      // Each character of a pattern is a class, so common classes must be cheap to create.
      for part in parts {
        let partBits = part.ranges.reduce(UInt128(0)) {
          $0 | (UInt128.max << $1.lowerBound & ~(UInt128.max << ($1.upperBound + 1)))
        }
        bits |= part.isNegated ? ~partBits : partBits
      }
    }
    ascii = isNegated ? ~bits : bits
  }

  func contains(_ scalar: UInt32) -> Bool {
    scalar < 128
      ? ascii >> UInt128(scalar) & 1 == 1 : Self.contains(scalar, items, ignoresCase) != isNegated
  }

  private static func contains(_ scalar: UInt32, _ parts: [BracketItem], _ ignoresCase: Bool)
    -> Bool
  {
    let variants = ignoresCase ? CaseFolding.variants(of: scalar) : [scalar]
    return parts.contains { $0.contains(anyOf: variants) }
  }

  static let word = rangesFromPairs("09AZ__az")

  /// The classes of `\d`, `\s` and `\w`, by their letters.
  static let perl: [Unicode.Scalar: Ranges] = [
    "d": rangesFromPairs("09"), "s": rangesFromPairs("\t\n\u{C}\r  "), "w": word,
  ]

  /// The POSIX classes, such as `[[:alpha:]]`, by name.
  static let posix: [String: Ranges] = [
    "alnum": rangesFromPairs("09AZaz"), "alpha": rangesFromPairs("AZaz"),
    "ascii": rangesFromPairs("\0\u{7F}"), "blank": rangesFromPairs("\t\t  "),
    "cntrl": rangesFromPairs("\0\u{1F}\u{7F}\u{7F}"), "digit": rangesFromPairs("09"),
    "graph": rangesFromPairs("!~"), "lower": rangesFromPairs("az"), "print": rangesFromPairs(" ~"),
    "punct": rangesFromPairs("!/:@[`{~"), "space": rangesFromPairs("\t\r  "),
    "upper": rangesFromPairs("AZ"), "word": word, "xdigit": rangesFromPairs("09AFaf"),
  ]

  private static func rangesFromPairs(_ ends: String) -> Ranges {
    let values = ends.unicodeScalars.map(\.value)
    return stride(from: 0, to: values.count, by: 2).map { values[$0]...values[$0 + 1] }
  }
}
