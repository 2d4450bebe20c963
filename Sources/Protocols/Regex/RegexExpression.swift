/// The syntax tree of a regular expression. Non-capturing groups have no node.
indirect enum RegexExpression {
  case character(CharacterClass)
  case assertion(Assertion)
  /// An empty sequence matches the empty text.
  case sequence([RegexExpression])
  case choice([RegexExpression])
  /// A nil `maxCount` means that there is no upper bound.
  case repetition(RegexExpression, minCount: Int, maxCount: Int?, isLazy: Bool)
  /// Groups are counted from 0, in the order of their opening parentheses.
  case capture(RegexExpression, group: Int)

  var mayBeEmpty: Bool {
    switch self {
    case .character: false
    case .assertion: true
    case .sequence(let parts): parts.allSatisfy(\.mayBeEmpty)
    case .choice(let options): options.contains(where: \.mayBeEmpty)
    case .repetition(let body, let minCount, _, _): minCount == 0 || body.mayBeEmpty
    case .capture(let body, _): body.mayBeEmpty
    }
  }
}

/// A zero-width condition on the characters before and after a position.
enum Assertion: Sendable {
  case textStart, textEnd, lineStart, lineEnd, wordBoundary, noWordBoundary

  /// Nil represents the start or end of the text. Bytes suffice, because all assertions inspect
  /// only ASCII.
  func holds(between before: UInt8?, and after: UInt8?) -> Bool {
    func isWordCharacter(_ byte: UInt8?) -> Bool {
      byte.map { byte in CharacterClass.word.contains { $0.contains(UInt32(byte)) } } ?? false
    }
    return switch self {
    case .textStart: before == nil
    case .textEnd: after == nil
    case .lineStart: before == nil || before == UInt8(ascii: "\n")
    case .lineEnd: after == nil || after == UInt8(ascii: "\n")
    case .wordBoundary: isWordCharacter(before) != isWordCharacter(after)
    case .noWordBoundary: isWordCharacter(before) == isWordCharacter(after)
    }
  }
}
