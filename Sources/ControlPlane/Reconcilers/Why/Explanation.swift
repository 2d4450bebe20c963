import Base

/// A chain of causes from what was wanted of an object to what blocks it.
public struct Explanation: Equatable, Sendable {
  /// Whole clauses, each of which is so because of the next one.
  public private(set) var chain: [String]
  /// Says what would help, as a clause.
  public internal(set) var suggestion: String?
  /// Rows with numbers, below a row of titles.
  var table: [[String]] = []
  /// Lines that follow the table.
  var notes: [String] = []

  init(_ chain: String..., suggestion: String? = nil) {
    (self.chain, self.suggestion) = (chain, suggestion)
  }

  /// Returns the explanation of something that is so because of this.
  func causing(_ effect: String) -> Explanation {
    var longer = self
    longer.chain.insert(effect, at: 0)
    return longer
  }

  /// The causes and the remedy as one sentence.
  public var sentence: String {
    var text = chain[0]
    for (index, clause) in chain.dropFirst().enumerated() {
      text += (index == 0 ? " because " : ": ") + clause
    }
    return text + (suggestion.map { "; \($0)" } ?? "") + "."
  }

  /// The numbers behind the sentence, as lines; empty where there are none.
  public var details: String {
    let parts = [TextTable.kubectl.text(table), notes.map { $0 + "\n" }.joined()]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n")
  }
}

/// Returns `1 pod` or `3 pods`.
func pluralize(_ count: some BinaryInteger, _ noun: String) -> String {
  "\(count) \(noun)\(count == 1 ? "" : "s")"
}

/// Returns `a, b and c`.
func formatList(_ items: [String]) -> String {
  guard let last = items.last, items.count > 1 else { return items.joined() }
  return items.dropLast().joined(separator: ", ") + " and " + last
}

/// Makes a clause of somebody else's message: one line, without a full stop.
func clause(of message: String) -> String {
  var text = message.split(whereSeparator: \.isWhitespace).joined(separator: " ")
  while text.last == "." { text.removeLast() }
  return text
}
