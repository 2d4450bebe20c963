import Base
import JSON

/// One instruction of a Dockerfile, with its continuation lines joined.
struct Instruction: Sendable {
  var line: Int
  let verb: String
  /// The flags as written, without their dashes.
  private(set) var flags: [(name: String, value: String)] = []
  /// The text of the instruction after its flags.
  private(set) var text: String
  private(set) var documents: [HereDocument] = []
  let escape: UInt8

  struct HereDocument: Sendable {
    let name: String
    let isQuoted: Bool
    let stripsTabs: Bool
    var content = ""
  }

  private static let allowedFlags: [String: [String]] = [
    "FROM": ["platform"], "RUN": ["mount", "network"],
    "COPY": ["from", "chown", "chmod", "link", "parents", "exclude"],
    "ADD": ["chown", "chmod", "link", "exclude", "checksum", "unpack"],
    "HEALTHCHECK": ["interval", "timeout", "start-period", "start-interval", "retries"],
    "ARG": [], "CMD": [], "ENTRYPOINT": [], "ENV": [], "EXPOSE": [], "LABEL": [], "MAINTAINER": [],
    "ONBUILD": [], "SHELL": [], "STOPSIGNAL": [], "USER": [], "VOLUME": [], "WORKDIR": [],
  ]

  static func parseAll(in text: String) throws(Dockerfile.Failure) -> [Instruction] {
    var lines = (text.removingPrefix("\u{FEFF}") ?? text)
      .split(byte: "\n", omittingEmptySubsequences: false)
      .map { $0.removingSuffix("\r") ?? String($0) }[...]
    let directives = lines.prefix { $0.hasPrefix(bytes: "#") && $0.contains(byte: "=") }
    let escape =
      directives.contains { $0.lowercased().filter { $0 != " " } == "#escape=`" } ? "`" : "\\"
    var (all, joined, start): ([Instruction], _, _) = ([], "", 0)
    while let line = lines.popFirst() {
      let content = line.trimmed
      if content.isEmpty || content.hasPrefix(bytes: "#") { continue }
      if joined.isEmpty { start = lines.startIndex }
      if let part = line[..<content.endIndex].removingSuffix(escape), !part.hasSuffix(bytes: escape)
      {
        joined += part
        continue
      }
      all.append(
        try Instruction(
          exchange(&joined, with: "") + line, line: start, escape: Bytes(escape)[0], rest: &lines))
    }
    if !joined.trimmed.isEmpty {
      all.append(try Instruction(joined, line: start, escape: Bytes(escape)[0], rest: &lines))
    }
    return all
  }

  private init(_ source: String, line: Int, escape: UInt8, rest lines: inout ArraySlice<String>)
    throws(Dockerfile.Failure)
  {
    var words = Self.rawWords(source, escape: escape)[...]
    (self.line, self.escape, verb) = (line, escape, words.popFirst()?.uppercased() ?? "")
    while let flag = words.first?.removingPrefix("--"), !flag.isEmpty {
      let (name, value) = flag.split(atFirst: "=") ?? (flag[...], "true")
      flags.append((String(name), String(value)))
      words.removeFirst()
    }
    text = words.first.map { String(source[$0.startIndex...].trimmed) } ?? ""
    guard let allowed = Self.allowedFlags[verb] else { throw makeError("unknown instruction") }
    if let flag = flags.first(where: { !allowed.contains($0.name) }) {
      throw makeError("the flag --\(flag.name) is not supported")
    }
    guard !text.isEmpty || ["CMD", "ENTRYPOINT"].contains(verb) else {
      throw makeError("an argument is required")
    }
    guard ["RUN", "COPY", "ADD"].contains(verb), list == nil else { return }
    for (word, next) in zip(words, words.dropFirst() + [""]) {
      guard var document = HereDocument(word, next: next) else { continue }
      while true {
        guard let raw = lines.popFirst() else {
          throw makeError("the here-document \(document.name) does not end")
        }
        let line = document.stripsTabs ? String(raw.drop { $0 == "\t" }) : raw
        if line == document.name { break }
        document.content += line + "\n"
      }
      documents.append(document)
    }
  }

  /// The arguments, if they are a JSON array of strings.
  var list: [String]? {
    guard text.hasPrefix(bytes: "["), let array = (try? JSONValue(parsing: Bytes(text)))?.array
    else { return nil }
    let strings = array.compactMap(\.string)
    return strings.count == array.count ? strings : nil
  }

  /// The arguments, with their quotes.
  var words: [String] { Self.rawWords(text, escape: escape).map(String.init) }

  func makeError(_ message: String) -> Dockerfile.Failure {
    .init(line: line, "\(verb.truncated(bytesMax: 40)): \(message)")
  }

  /// Splits at the white space outside of quotes.
  private static func rawWords(_ text: String, escape: UInt8) -> [Substring] {
    var (quote, isEscaped): (UInt8?, _) = (nil, false)
    return text.utf8.split { byte in
      if exchange(&isEscaped, with: false) { return false }
      isEscaped = byte == escape && quote != UInt8(ascii: "'")
      if byte == quote {
        quote = nil
      } else if quote == nil, "\"'".utf8.contains(byte) {
        quote = byte
      }
      return quote == nil && " \t".utf8.contains(byte)
    }.map(Substring.init)
  }
}

extension Instruction.HereDocument {
  /// Reads `<<NAME`, `<<-NAME`, `<<"NAME"` or `<< NAME`.
  fileprivate init?(_ word: Substring, next: Substring) {
    guard let marker = word.drop(while: \.isNumber).removingPrefix("<<"),
      !marker.contains(byte: "<")
    else { return nil }
    let attached = marker.removingPrefix("-") ?? marker
    let written = attached.isEmpty ? String(next) : attached
    (name, stripsTabs) = (written.filter { !"\"'".contains($0) }, attached != marker)
    isQuoted = name != written
    // Do not mistake the shift operator in `$((1 << 4))` for a here-document.
    if name.isEmpty || attached.isEmpty && !name.allSatisfy({ $0.isLetter || $0 == "_" }) {
      return nil
    }
  }
}
