/// A pattern as a tree. Groups leave a trace in it only where they capture.
indirect enum RegexExpression {
  case character(CharacterClass)
  case assertion(Assertion)
  /// An empty sequence matches the empty text.
  case sequence([RegexExpression])
  case choice([RegexExpression])
  /// A `maxCount` of nil sets no bound.
  case repetition(RegexExpression, minCount: Int, maxCount: Int?, isLazy: Bool)
  /// Groups are counted from 0, in the order of their opening parentheses.
  case capture(RegexExpression, group: Int)

  /// It can match without taking a character.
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

/// A condition on the characters before and behind a place.
enum Assertion: Sendable {
  case textStart, textEnd, lineStart, lineEnd, wordBoundary, noWordBoundary

  /// Nil stands for an end of the text. All of these look at ASCII only, so bytes will do.
  func holds(between before: UInt8?, and after: UInt8?) -> Bool {
    func isWord(_ byte: UInt8?) -> Bool {
      byte.map { byte in CharacterClass.word.contains { $0.contains(UInt32(byte)) } } ?? false
    }
    return switch self {
    case .textStart: before == nil
    case .textEnd: after == nil
    case .lineStart: before == nil || before == UInt8(ascii: "\n")
    case .lineEnd: after == nil || after == UInt8(ascii: "\n")
    case .wordBoundary: isWord(before) != isWord(after)
    case .noWordBoundary: isWord(before) == isWord(after)
    }
  }
}
