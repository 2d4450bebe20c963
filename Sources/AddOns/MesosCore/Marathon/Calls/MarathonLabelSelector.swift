import HTTP
import JSON

/// The selector in the query parameter `label`, such as `tier==web, zone in (a, b), canary`.
struct MarathonLabelSelector {
  private var terms: [LabelRequirement] = []

  private struct LabelRequirement {
    let key: String
    /// The values to compare with. The label must exist, and its value must be one of these or, if
    /// `isNegated` is set, none of them.
    var values: [String] = []
    var isNegated = true
  }

  private enum Token: Equatable {
    case word(String)
    case sign(Character)

    var word: String? { if case .word(let word) = self { word } else { nil } }
  }

  init(_ text: String) throws(MarathonError) {
    var rest = Self.tokens(in: text)[...]
    while !rest.isEmpty {
      guard let term = Self.parseRequirement(from: &rest),
        rest.isEmpty || rest.popFirst() == .sign(",")
      else {
        throw MarathonError(
          .badRequest,
          "invalid label selector \(text); valid example: a==b,c!=d,e in (f,g),h notin (i),j")
      }
      terms.append(term)
    }
  }

  func matches(_ labels: JSONValue) -> Bool {
    terms.allSatisfy { term in
      labels[term.key]?.string.map { term.values.contains($0) != term.isNegated } ?? false
    }
  }

  private static func parseRequirement(from rest: inout ArraySlice<Token>) -> LabelRequirement? {
    guard let key = rest.popFirst()?.word else { return nil }
    guard rest.first != .sign(","), let relation = rest.popFirst() else {
      return LabelRequirement(key: key)
    }
    switch (relation, rest.popFirst()) {
    case (.sign("="), .sign("=")), (.sign("!"), .sign("=")):
      return rest.popFirst()?.word.map {
        LabelRequirement(key: key, values: [$0], isNegated: relation == .sign("!"))
      }
    case (.word("in"), .sign("(")), (.word("notin"), .sign("(")):
      guard let end = rest.firstIndex(of: .sign(")")) else { return nil }
      defer { rest = rest[(end + 1)...] }
      return LabelRequirement(
        key: key, values: rest[..<end].compactMap(\.word), isNegated: relation == .word("notin"))
    default: return nil
    }
  }

  /// Splits a selector into words and signs. A backslash escapes the next character.
  private static func tokens(in text: String) -> [Token] {
    var tokens: [Token] = []
    var (rest, word) = (text[...], "")
    while let character = rest.popFirst() {
      if " =!,()".contains(character) {
        tokens += [.word(word), .sign(character)]
        word = ""
      } else {
        word.append(character == "\\" ? rest.popFirst() ?? character : character)
      }
    }
    return (tokens + [.word(word)]).filter { $0 != .word("") && $0 != .sign(" ") }
  }
}
