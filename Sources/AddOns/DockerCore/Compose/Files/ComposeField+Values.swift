import Base
import JSON

// Typed accessors for field values. They also accept numbers and booleans that are written as
// strings, because interpolation converts every value to a string.
extension ComposeField {
  public func text() throws(ComposeFinding) -> String {
    guard let scalar, !scalar.isNull else { throw unexpectedValueError("a string") }
    return scalar.string ?? scalar.text()
  }

  public func boolean() throws(ComposeFinding) -> Bool {
    switch try text().lowercased() {
    case "true", "yes", "y", "on": return true
    case "false", "no", "n", "off": return false
    default: throw unexpectedValueError("true or false")
    }
  }

  public func integer(in range: ClosedRange<Int> = 0...Int(Int32.max)) throws(ComposeFinding) -> Int
  {
    guard let number = Int(try text()), range.contains(number) else {
      throw unexpectedValueError("an integer from \(range.lowerBound) to \(range.upperBound)")
    }
    return number
  }

  public func duration() throws(ComposeFinding) -> Duration {
    guard let duration = Duration(goText: try text()), duration >= .zero else {
      throw unexpectedValueError("a duration such as 1m30s")
    }
    return duration
  }

  /// Reads a duration, rounded up to seconds as Kubernetes requires.
  public func seconds() throws(ComposeFinding) -> Int {
    Int((try duration().milliseconds + 999) / 1000)
  }

  /// Reads a size such as `512m` or `1.5GB`. Docker's units are powers of 1,024.
  func byteCount() throws(ComposeFinding) -> Int {
    let written = try text().lowercased()
    let digits = written.prefix { $0.isNumber || $0 == "." }
    let unit = String(written.dropFirst(digits.count).trimmed)
    let power = ["", "k", "m", "g", "t"].firstIndex { [$0, $0 + "b", $0 + "ib"].contains(unit) }
    guard let number = Double(digits), let power,
      let count = Int(exactly: (number * Double(1 << (10 * power))).rounded())
    else { throw unexpectedValueError("a size such as 512m or 2g") }
    return count
  }

  func millicores() throws(ComposeFinding) -> Int {
    guard let cores = Double(try text()), (0...100_000).contains(cores) else {
      throw unexpectedValueError("a number of CPU cores such as 0.5")
    }
    return Int((cores * 1000).rounded())
  }

  /// Reads a file mode. A string is parsed as octal. A number is used as is, because the YAML
  /// parser has already converted an octal literal such as `0440`.
  func fileMode() throws(ComposeFinding) -> Int {
    guard let written = scalar?.string else { return try integer(in: 0...0o777) }
    guard let mode = Int(written.replacing(bytes: "0o", with: ""), radix: 8),
      (0...0o777).contains(mode)
    else { throw unexpectedValueError("a file mode such as 0440") }
    return mode
  }

  /// A single value counts as a list with one element.
  public func list() throws(ComposeFinding) -> [ComposeField] {
    switch content {
    case .list(let elements): return elements
    case .scalar(let value): return value.isNull ? [] : [self]
    case .mapping: throw unexpectedValueError("a list")
    }
  }

  public func stringList() throws(ComposeFinding) -> [String] {
    try list().map { element throws(ComposeFinding) in try element.text() }
  }

  public func mapping() throws(ComposeFinding) -> [ComposeField] {
    guard isMapping || isNull else { throw unexpectedValueError("a mapping") }
    return members
  }

  /// Returns the members that have a value.
  public func dictionary() throws(ComposeFinding) -> [String: String] {
    var entries: [String: String] = [:]
    for member in try mapping() where !member.isNull { entries[member.name] = try member.text() }
    return entries
  }

  func requiredMember(_ key: String) throws(ComposeFinding) -> ComposeField {
    guard let member = self[key] else { throw error("`\(key)` is missing") }
    return member
  }

  /// Reads a command. A string is split as a POSIX shell would split it, but nothing is expanded.
  func commandWords() throws(ComposeFinding) -> [String] {
    if case .list = content { return try stringList() }
    var words: [String] = []
    var word: String?
    var quote: Character?
    var rest = try text()[...]
    while let character = rest.popFirst() {
      if character == "\\", quote != "'", let next = rest.popFirst() {
        if next.isNewline, quote == nil { continue }
        let isEscape = quote == nil || "\"\\$`".contains(next)
        word = (word ?? "") + (isEscape ? "\(next)" : "\\\(next)")
      } else if character == quote {
        quote = nil
      } else if quote == nil, "\"'".contains(character) {
        (quote, word) = (character, word ?? "")
      } else if quote == nil, character.isWhitespace {
        if let finished = word.take() { words.append(finished) }
      } else {
        word = (word ?? "") + String(character)
      }
    }
    if let quote { throw error("missing closing quote (\(quote))") }
    return words + (word.map { [$0] } ?? [])
  }
}
