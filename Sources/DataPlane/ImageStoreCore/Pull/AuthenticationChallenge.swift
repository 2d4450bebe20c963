/// An authentication challenge from a `WWW-Authenticate` header field (RFC 9110 §11.6.1).
struct AuthenticationChallenge: Equatable {
  /// The scheme and the parameter names are lowercase.
  let scheme: String
  private(set) var parameters: [String: String] = [:]

  /// Parses all challenges in a header field, such as `Basic realm="a", Bearer
  /// realm="b",service="c"`.
  static func parseAll(in field: String) -> [AuthenticationChallenge] {
    var challenges: [AuthenticationChallenge] = []
    var rest = field[...]
    while !rest.isEmpty {
      let head = rest.prefix { $0 != "=" && $0 != "," }
      var tokens = head.split(whereSeparator: \.isWhitespace).map { $0.lowercased() }
      rest = rest[head.endIndex...]
      let name = rest.popFirst() == "=" ? tokens.popLast() : nil
      if let scheme = tokens.first { challenges.append(AuthenticationChallenge(scheme: scheme)) }
      guard let name, let last = challenges.indices.last else { continue }
      let value = readValue(from: &rest)
      challenges[last].parameters[name] = challenges[last].parameters[name] ?? value
    }
    return challenges
  }

  private static func readValue(from rest: inout Substring) -> String {
    var value = ""
    var isQuoted = false
    while let character = rest.popFirst() {
      switch (character, isQuoted) {
      case (",", false): return value
      case (" ", false): break
      case ("\"", _): isQuoted.toggle()
      case ("\\", true): value.append(rest.popFirst() ?? character)
      default: value.append(character)
      }
    }
    return value
  }
}
