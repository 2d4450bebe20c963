import Foundation

/// A rule violation: its location, and how to fix it.
struct Violation: Equatable, CustomStringConvertible {
  let path: String
  /// The 1-based line, or zero for the entire file.
  let line: Int
  let rule: String

  var description: String { "\(path):\(line): \(rule)" }
}

/// The rules that the compiler, the manifest and the formatter do not check. Each takes files as
/// values, so that `RulesTests` can test it with a deliberate violation.
enum Rules {
  static let fileLinesMax = 700
  static let functionLinesMax = 70
  /// The line limit for comments. The formatter enforces it for code.
  static let columnsMax = 100

  /// The functions that are exempt from the limit. This list may only get shorter.
  static let longFunctions: Set<String> = []

  static let systemModules: Set<String> = [
    "Foundation", "FoundationEssentials", "Glibc", "Dispatch", "Synchronization", "Testing",
  ]

  /// Checks imports against the table: each must be in the target's row, and pure targets may not
  /// import system modules.
  static func imports(_ file: SourceFile, table: [TargetRow]) -> [Violation] {
    guard let name = file.target, let row = table.first(where: { $0.name == name }) else {
      return []
    }
    return imported(file).compactMap { line, module in
      if systemModules.contains(module) {
        // Pure code shares state between threads only through these caches.
        let caches = ["Guarded", "LazyValue"].map { "Sources/Base/Base/Memory/\($0).swift" }
        if caches.contains(file.path), module == "Synchronization" { return nil }
        if row.isPure { return Violation(path: file.path, line: line, rule: "pure: \(module)") }
        if module == "Glibc" && name != "Linux" && name != "EventLoop" {
          return Violation(path: file.path, line: line, rule: "Glibc belongs in Linux")
        }
        return nil
      }
      if row.imports.contains(module) { return nil }
      return Violation(
        path: file.path, line: line, rule: "\(module) is not in the manifest's row of \(name)")
    }
  }

  /// Finds imports that a row lists but no file of the target uses.
  static func unusedImports(_ files: [SourceFile], table: [TargetRow]) -> [Violation] {
    table.flatMap { row -> [Violation] in
      let own = files.filter { $0.target == row.name }
      if own.isEmpty { return [] }
      let used = Set(own.flatMap { imported($0).map(\.module) })
      return row.imports.filter { !used.contains($0) }.map {
        Violation(path: "Package.swift", line: 0, rule: "\(row.name) does not import \($0)")
      }
    }
  }

  static func imported(_ file: SourceFile) -> [(line: Int, module: String)] {
    file.code.enumerated().compactMap { number, line in
      guard line.includes("import ") else { return nil }
      let tokens = line.split(separator: " ")
      guard let keyword = tokens.firstIndex(of: "import"), keyword <= 2, tokens.count > keyword + 1
      else { return nil }
      let kinds: Set<Substring> = ["struct", "class", "enum", "protocol", "func", "var", "let"]
      let position = kinds.contains(tokens[keyword + 1]) ? keyword + 2 : keyword + 1
      guard position < tokens.count, let module = tokens[position].split(separator: ".").first
      else { return nil }
      return (number + 1, String(module))
    }
  }

  /// Finds calls that have a better substitute, and names it.
  static func bannedCalls(_ file: SourceFile, table: [TargetRow]) -> [Violation] {
    if file.isTest || file.isGenerated { return [] }
    let target = file.target ?? ""
    let isPure = table.first { $0.name == target }?.isPure ?? false
    var banned = [
      ("fatalError(", "precondition for our mistakes, throw for the world's"),
      ("Thread.sleep", "wait on the condition"), ("usleep(", "wait on the condition"),
    ]
    if isPure {
      banned += [
        ("Date()", "time comes in the event"), (".random(", "PRNG, seeded"),
        (".randomElement(", "PRNG, seeded"), (".shuffled(", "PRNG, seeded"),
        ("print(", "pure targets report by effects"), ("Task {", "pure targets start nothing"),
      ]
      // These files use a hash only for lookups, where the seed affects no iteration order.
      let lookupFiles = [
        "Sources/Base/Base/Containers/IntegerMap.swift", "Sources/Kubernetes/Objects/Kind.swift",
        "Sources/ControlPlane/ReconcilerKit/Indexes/ObjectsByKey.swift",
      ]
      if !lookupFiles.contains(file.path) {
        banned.append((".hashValue", "hashing is seeded per process"))
      }
    }
    if target != "EventLoop" { banned.append(("DispatchQueue", "EventLoop.offload")) }
    if target != "CommandKit" { banned.append((" print(", "Logger")) }
    let code = " " + file.code.joined(separator: "\n ")
    banned.removeAll { !code.includes($0.0) }
    return file.code.enumerated().flatMap { number, line in
      banned.filter { (" " + line).includes($0.0) && isCall($0.0, in: " " + line) }.map {
        Violation(path: file.path, line: number + 1, rule: "\($0.0): \($0.1)")
      }
    }
  }

  /// String operations that miss a separator which is followed by a combining mark.
  static func characterOperations(_ file: SourceFile) -> [Violation] {
    // The address parsers accept only ASCII.
    if !file.path.hasPrefix("Sources/") || file.isGenerated || file.path.contains("/Base/IP/") {
      return []
    }
    let banned =
      [#".replacing(""#, #".hasPrefix("/")"#]
      + ["/", ".", ":", ",", "=", " ", #"\n"#].map { "split(separator: \"\($0)\"" }
    return file.lines.enumerated().filter { $0.element.includes("\"") }.flatMap { number, line in
      banned.filter(line.includes).map {
        Violation(path: file.path, line: number + 1, rule: "\($0): use the form with bytes")
      }
    }
  }

  /// Whether the text occurs other than as the end of a longer name, like `print(` in
  /// `fingerprint(`.
  private static func isCall(_ text: String, in line: String) -> Bool {
    text.first?.isLetter == false
      || line.components(separatedBy: text).dropLast().contains { $0.last?.isLetter != true }
  }

  /// Checks that memory safety and concurrency checks are bypassed only in allowed paths, and with
  /// a stated reason.
  static func unsafety(_ file: SourceFile) -> [Violation] {
    if file.isTest { return [] }
    let unsafePaths = [
      "Sources/Base/Linux/", "Sources/Protocols/Cryptography/", "Sources/Base/Base/Bytes/",
      "Sources/Base/Base/Memory/", "Sources/Runtime/EventLoop/",
    ]
    let uncheckedPaths = [
      "Sources/Runtime/EventLoop/", "Sources/Protocols/Cryptography/", "Sources/Base/Base/Memory/",
    ]
    var found: [Violation] = []
    var usesUnsafe = false
    for (number, line) in file.code.enumerated()
    where line.includes("unsafe") || line.includes("@unchecked") {
      let tokens = line.split { !$0.isLetter && !$0.isNumber && $0 != "_" && $0 != "@" }
      if tokens.contains("unsafe") {
        usesUnsafe = true
        if !unsafePaths.contains(where: file.path.hasPrefix) {
          found.append(Violation(path: file.path, line: number + 1, rule: "unsafe is not for here"))
        }
      }
      if line.contains("@unchecked Sendable")
        && !uncheckedPaths.contains(where: file.path.hasPrefix)
      {
        found.append(
          Violation(path: file.path, line: number + 1, rule: "@unchecked Sendable is not for here"))
      }
    }
    if usesUnsafe && !file.lines.contains(where: { $0.contains("Safety:") }) {
      found.append(Violation(path: file.path, line: 0, rule: "unsafe without a Safety: reason"))
    }
    return found
  }

  static func sizes(_ file: SourceFile) -> [Violation] {
    if file.isGenerated { return [] }
    var found: [Violation] = []
    if file.lines.count > fileLinesMax {
      found.append(
        Violation(
          path: file.path, line: 0, rule: "\(file.lines.count) lines, at most \(fileLinesMax)"))
    }
    for (number, line) in file.lines.enumerated() where line.count > columnsMax {
      if line.drop(while: { $0 == " " }).hasPrefix("//") {
        found.append(
          Violation(
            path: file.path, line: number + 1,
            rule: "a comment of \(line.count) columns, at most \(columnsMax)"))
      }
    }
    for (name, line, count) in functions(file) where count > functionLinesMax {
      if !longFunctions.contains("\(file.path) \(name)") {
        found.append(
          Violation(
            path: file.path, line: line,
            rule: "\(name): \(count) lines, at most \(functionLinesMax)"
          ))
      }
    }
    return found
  }

  /// Returns the functions and initializers with their first line (1-based) and length. It relies
  /// on the formatter aligning the closing brace with the `func`.
  static func functions(_ file: SourceFile) -> [(name: String, line: Int, count: Int)] {
    let code = file.code
    var found: [(String, Int, Int)] = []
    for (number, line) in code.enumerated() where line.includes("func") || line.includes("init") {
      let tokens = line.split(separator: " ").map(String.init)
      let isFunction = tokens.contains("func")
      let isInitialiser =
        tokens.contains { $0.hasPrefix("init(") || $0.hasPrefix("init?(") }
        && tokens.allSatisfy { !$0.hasPrefix("self.init") && !$0.hasPrefix("=") }
      guard isFunction || isInitialiser else { continue }
      let indent = line.prefix { $0 == " " }
      guard
        let end = code[(number + 1)...].firstIndex(where: { $0 == indent + "}" }),
        !code[number].hasSuffix("}")
      else { continue }
      let name = isFunction ? tokens.drop { $0 != "func" }.dropFirst().first ?? "func" : "init"
      // A declaration without a body, as in a protocol, ends before any brace opens.
      let signatureEnd = code[number...end].firstIndex {
        $0.hasSuffix("{") || $0.contains("{ ")
      }
      let opens =
        signatureEnd.map { opening in
          !code[(number + 1)..<max(opening + 1, number + 1)].contains { line in
            line.contains("func ") || line == indent.dropLast(2) + "}"
          }
        } ?? false
      if opens {
        found.append((String(name.prefix { $0 != "(" && $0 != "<" }), number + 1, end - number + 1))
      }
    }
    return found
  }

  static func names(_ path: String) -> [Violation] {
    let banned = ["Util", "Helper", "Manager", "Common", "Misc", "Impl", "Handler2"]
    // These are Kubernetes' own names.
    let name = (path as NSString).lastPathComponent
      .replacingOccurrences(of: "ControllerManager", with: "")
      .replacingOccurrences(of: "FieldManager", with: "")
      .replacingOccurrences(of: "ControllerRefManager", with: "")
    return banned.filter { name.contains($0) }.map {
      Violation(path: path, line: 0, rule: "\($0) says nothing: name what it is")
    }
  }

  /// Checks that a marker of unfinished work names a person and an issue: `TODO(name, #12)`.
  static func todos(_ file: SourceFile) -> [Violation] {
    file.lines.enumerated().compactMap { number, line in
      for word in ["TODO", "FIXME", "XXX"] where line.includes(word) {
        guard let range = line.range(of: word) else { continue }
        let rest = line[range.upperBound...]
        if rest.range(of: #"^\(\w+, #\d+\)"#, options: .regularExpression) == nil {
          return Violation(
            path: file.path, line: number + 1, rule: "\(word) needs a name and an issue")
        }
      }
      return nil
    }
  }

  /// Words that messages and the manual must not use, with the standard term for each.
  static let retiredWords = [
    "anew": "again", "control group": "cgroup", "control host": "control plane host",
    "door": "trust domain", "errand": "request", "folder": "directory", "for good": "permanently",
    "mend": "fix", "registrar": "bootstrap server", "roster": "member list",
  ]

  /// Retired words in a page outside code spans, or in the string literals of a Swift file.
  static func wording(_ file: SourceFile) -> [Violation] {
    file.lines.enumerated().flatMap { number, line -> [Violation] in
      let isPage = file.path.hasSuffix(".md")
      guard isPage || (line.includes("\"") && !file.isGenerated) else { return [] }
      // The code in an interpolation is not part of the message.
      let prose = line.replacingOccurrences(
        of: #"\\\(([^()]|\([^()]*\))*\)"#, with: "", options: .regularExpression)
      let parts = prose.split(separator: isPage ? "`" : "\"", omittingEmptySubsequences: false)
      let text = stride(from: isPage ? 0 : 1, to: parts.count, by: 2).map { parts[$0] }
        .joined(separator: "|").lowercased()
      return retiredWords.filter { word, _ in
        text.includes(" " + word)
          && text.range(of: #" \#(word)s?\b"#, options: .regularExpression) != nil
      }.map { Violation(path: file.path, line: number + 1, rule: "\($0.key): write \($0.value)") }
    }
  }

  /// Words that identifiers and comments must not use either.
  static let retiredNames = retiredWords.merging([
    "affiliation": "cluster identity", "complain": "report", "desk": "handler",
    "inquiry": "query", "objection": "error", "obstacle": "reason", "patience": "timeout",
    "remedy": "fix", "rival": "conflict", "seniority": "age", "upkeep": "renewal",
    "wish": "request",
  ]) { $1 }

  /// Retired words in the identifiers and comments of a Swift file. Quoted text may be released.
  static func retiredIdentifiers(_ file: SourceFile) -> [Violation] {
    guard !file.isGenerated else { return [] }
    return file.lines.enumerated().flatMap { number, line -> [Violation] in
      var (words, word, isQuoted) = ([String](), [UInt8](), false)
      for byte in Array(line.utf8) + [0x20] {
        if byte == 0x22 || byte == 0x60 { isQuoted.toggle() }
        if !(0x61...0x7A).contains(byte), !word.isEmpty {
          words.append(String(decoding: word.dropLast(word.last == 0x73 ? 1 : 0), as: UTF8.self))
          word = []
        }
        if !isQuoted, (0x61...0x7A).contains(byte | 0x20) { word.append(byte | 0x20) }
      }
      return words.compactMap { word in
        retiredNames[word].map {
          Violation(path: file.path, line: number + 1, rule: "\(word): write \($0)")
        }
      }
    }
  }

  /// Path prefixes of the fixtures whose readers list a directory or compute the file names.
  static let enumeratedFixtures = [
    "Fixtures/kubectl/", "Fixtures/kvstore/etcd-3.4.23-", "Fixtures/member/frame-1-",
    "Fixtures/package/debian/", "Fixtures/package/network/", "Fixtures/workloads/recordings/",
  ]

  /// Data files that `mentions` names neither in full nor as a string without the extension.
  static func unusedFixtures(_ fixtures: [String], mentions: String) -> [Violation] {
    func parts(separatedBy separators: String) -> Set<String> {
      let bytes = Set(separators.utf8)
      let parts = mentions.utf8.split(whereSeparator: { bytes.contains($0) })
      return Set(parts.map { String(decoding: $0, as: UTF8.self) })
    }
    let tokens = parts(separatedBy: "\"`/ \n")
    let strings = parts(separatedBy: "\"")
    return fixtures.filter { path in
      let name = (path as NSString).lastPathComponent
      if name == "README.md" || name.hasSuffix(".py") { return false }
      if enumeratedFixtures.contains(where: { path.hasPrefix($0) }) { return false }
      return !tokens.contains(name) && !strings.contains(String(name.prefix { $0 != "." }))
    }
    .map { Violation(path: $0, line: 0, rule: "no test or script names this fixture") }
  }
}
