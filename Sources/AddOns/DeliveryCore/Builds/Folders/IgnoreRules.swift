import Base
import Regex

/// The patterns of a `.dockerignore`, which keep files out of a build.
///
/// A pattern is relative to the context's root, and also matches everything below a matching
/// directory. The last matching pattern wins, and a pattern that starts with `!` includes files
/// again.
public struct IgnoreRules: Sendable {
  private var rules: [(pattern: Pattern, isException: Bool)] = []
  /// The literal prefix, up to the first wildcard, of each pattern that starts with `!`.
  private var exceptionStems: [String] = []

  public struct InvalidPatternError: Error, Equatable, CustomStringConvertible {
    let line: Int

    public var description: String {
      "line \(line) is not a valid pattern; check its brackets and backslashes"
    }
  }

  public init(_ text: String) throws(InvalidPatternError) {
    let lines = text.drop { $0 == "\u{FEFF}" }
      .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    for (index, line) in lines.enumerated() where !line.hasPrefix("#") {
      let isException = line.trimmed.hasPrefix("!")
      let glob = line.trimmed.dropFirst(isException ? 1 : 0).trimmed
        .split(byte: "/").filter { $0 != "." }.joined(separator: "/")
      guard !glob.isEmpty else { continue }
      do {
        rules.append((try Pattern("(?s)^(\(Self.regularExpression(of: glob)))(/|$)"), isException))
      } catch {
        throw InvalidPatternError(line: index + 1)
      }
      if isException { exceptionStems.append(String(glob.prefix { !"*?[\\".contains($0) })) }
    }
  }

  /// Returns whether a path, relative to the context, is excluded.
  public func ignores(_ path: String) -> Bool {
    let bytes = Bytes(path)
    return rules.last { $0.pattern.matches(in: bytes) }?.isException == false
  }

  /// Returns whether an ignored directory must still be searched, because a pattern that starts
  /// with `!` may match inside it.
  public func mayHaveExceptions(below directory: String) -> Bool {
    exceptionStems.contains { $0.hasPrefix(bytes: directory + "/") || directory.hasPrefix($0) }
  }

  private static func regularExpression(of glob: String) -> String {
    func regexEscaped(_ character: Character) -> String {
      (#"\.+*?()|[]{}^$"#.contains(character) ? "\\" : "") + String(character)
    }
    var (rest, expression) = (glob[...], "")
    while let character = rest.popFirst() {
      switch character {
      case "*" where rest.hasPrefix("*"):
        let isWholePart = rest.hasPrefix("*/")
        rest.removeFirst(isWholePart ? 2 : 1)
        expression += isWholePart ? "(.*/)?" : ".*"
      case "*": expression += "[^/]*"
      case "?": expression += "[^/]"
      case "[":
        let members = rest.prefix(rest.prefix { $0 != "]" }.count + 1)
        rest.removeFirst(members.count)
        expression += "[" + members
      case "\\": expression += rest.popFirst().map(regexEscaped) ?? "\\"
      default: expression += regexEscaped(character)
      }
    }
    return expression
  }
}
