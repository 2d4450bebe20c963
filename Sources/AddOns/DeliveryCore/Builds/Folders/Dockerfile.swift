import Base

/// Reads from a Dockerfile the one thing that is needed before the build: the port.
public enum Dockerfile {
  /// Returns the first TCP port that the recipe's stage exposes, itself or through the earlier
  /// stages that it is made from. A base image's ports are not known here.
  public static func exposedPort(in text: String, recipe: BuildRecipe) -> UInt16? {
    var ports: [String: UInt16] = [:]
    var variables: [String: String] = [:]
    var stage = ""
    for words in instructions(in: text) {
      let operands = words.dropFirst().filter { !$0.hasPrefix("--") }
      switch words[0].uppercased() {
      // A line of Python in a here-document may begin with this word too.
      case "FROM" where !operands.isEmpty && !operands.contains("import"):
        stage = operands.count == 3 ? operands[2].lowercased() : ""
        ports[stage] = ports[operands[0].lowercased()]
      case "ENV" where operands.count == 2 && !operands[0].contains(byte: "="):
        variables[operands[0]] = value(of: operands[1], with: variables)
      case let keyword where keyword == "ARG" || keyword == "ENV":
        for parts in operands.map({ $0.split(byte: "=").map(String.init) }) {
          guard let name = parts.first else { continue }
          if parts.count > 1 { variables[name] = value(of: parts[1], with: variables) }
          if keyword == "ARG", let given = recipe.arguments[name] { variables[name] = given }
        }
      case "EXPOSE" where ports[stage] == nil:
        let numbers = operands.filter { !$0.hasSuffix("/udp") }.compactMap {
          UInt16(value(of: String($0.prefix { $0 != "/" }), with: variables))
        }
        ports[stage] = numbers.first { $0 > 0 }
      default: break
      }
    }
    return ports[recipe.target?.lowercased() ?? stage]
  }

  /// Returns true if any stage has a `VOLUME` instruction.
  public static func hasVolume(_ text: String) -> Bool {
    instructions(in: text).contains { $0[0].uppercased() == "VOLUME" }
  }

  /// Splits the text into instructions of at least one word, and joins continued lines.
  private static func instructions(in text: String) -> [[String]] {
    var instructions: [[String]] = [[]]
    for line in text.drop(while: { $0 == "\u{FEFF}" }).split(whereSeparator: \.isNewline) {
      guard let first = line.first(where: { !$0.isWhitespace }), first != "#" else { continue }
      let words = line.split { $0.isWhitespace || $0 == "\\" }
      instructions[instructions.count - 1] += words.map(String.init)
      if line.last(where: { !$0.isWhitespace }) != "\\" { instructions.append([]) }
    }
    return instructions.filter { !$0.isEmpty }
  }

  /// Resolves a word that is `$NAME`, `${NAME}` or `${NAME:-DEFAULT}`, and drops quotes.
  private static func value(of word: String, with variables: [String: String]) -> String {
    let bare = word.filter { !"\"'{}".contains($0) }
    guard bare.hasPrefix("$") else { return bare }
    let name = bare.dropFirst().prefix { $0 != ":" }
    return variables[String(name)] ?? String(bare[name.endIndex...].dropFirst(2))
  }
}
