import Base

/// An invalid field of a configuration, for formats that need no error type of their own.
public struct JSONFieldError: JSONReaderError, Hashable, CustomStringConvertible {
  /// The path of the field, or empty for the whole document.
  public let path: String
  public let reason: String

  public init(path: String = "", reason: String) {
    (self.path, self.reason) = (path, reason)
  }

  public init(path: String, expected: String) {
    self.init(path: path, reason: "expected \(expected)")
  }

  public init(missing path: String, expected: String) {
    self.init(path: path, reason: "this field is required; specify \(expected)")
  }

  public var description: String { path.isEmpty ? reason : "\(path): \(reason)" }
}

/// A reader for a field of a configuration.
public typealias JSONField = JSONReader<JSONFieldError>

extension JSONField {
  public func error(_ reason: String) -> Failure { Failure(path: path, reason: reason) }

  /// Throws unless the value is null, or a mapping whose members are all known or ignored.
  public func rejectUnknownMembers(_ known: [String], ignoring ignored: [String] = [])
    throws(Failure)
  {
    for name in try keys() where !known.contains(name) && !ignored.contains(name) {
      throw self[name].error("unknown field; \(Self.spellingHint(for: name, among: known))")
    }
  }

  /// Reads a string that must be one of the choices.
  public func readChoice(of choices: [String]) throws(Failure) -> String {
    let given = try ifPresent?.string() ?? ""
    if choices.contains(given) { return given }
    guard isPresent else { throw expectationError("one of " + choices.joined(separator: ", ")) }
    throw error("\"\(given)\" is not supported; \(Self.spellingHint(for: given, among: choices))")
  }

  private static func spellingHint(for word: String, among known: [String]) -> String {
    // Truncate the word, because it is untrusted input and the search takes quadratic time.
    SpellingSuggester.nearest(to: String(word.prefix(100)), among: known).map {
      "did you mean \($0)?"
    }
      ?? "expected " + known.joined(separator: ", ")
  }
}
