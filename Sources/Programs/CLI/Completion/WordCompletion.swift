import Base
import CommandKit
import Manual
import Objects

/// The possible completions of the word that a user is typing.
enum WordCompletion {
  /// The candidates, to be filtered by the typed prefix.
  case candidates([Candidate])
  case cluster(ClusterCompletions)
  case file

  struct Candidate {
    let word: String
    var explanation = ""

    var line: String { explanation.isEmpty ? word : "\(word)\t\(explanation)" }
  }

  /// The allowed values of enumerated flags, which are the same in every command.
  private static let choices = [
    "cascade": ["background", "foreground", "orphan"],
    "log-level": ["debug", "info", "warn", "error"],
    "members": ["1", "3", "5"],
    "host-processes": ["off", "on"],
    "overlay": ["none", "vxlan", "ipip", "wireguard"],
    "proxy-mode": ["auto", "ipvs", "nftables"],
    "runtime": ["containers", "process"],
    "write-out": ["simple", "json", "fields", "table", "protobuf"],
  ]

  /// Determines the completion from the preceding words, excluding the program name.
  init(after words: ArraySlice<String>, typed: String, in table: CommandTable) {
    guard let first = words.first else {
      let help = Candidate(word: "help", explanation: Help.summary)
      self = .candidates(Self.subcommandCandidates(of: table) + [help])
      return
    }
    let command = table.find(first)
    switch command?.syntax {
    case .verbs(let verbs):
      var rest = Array(words.dropFirst())
      if let command, rest.first?.utf8.first == UInt8(ascii: "-") { rest = command.arrange(rest) }
      self.init(after: rest[...], typed: typed, in: verbs)
    case .arguments(let flags, let operands):
      self = Self.completeArgument(
        PartialArguments(words.dropFirst(), flags()), typed: typed, operands)
    case nil where words == ["help"]:
      let pages = manualPages.filter { table.program == "keelson" && table.find($0.topic) == nil }
      self = .candidates(
        Self.subcommandCandidates(of: table)
          + pages.map { Candidate(word: $0.topic, explanation: $0.title) })
    case nil: self = .candidates([])
    }
  }

  private static func subcommandCandidates(of table: CommandTable) -> [Candidate] {
    table.visibleRows.map { Candidate(word: $0.name, explanation: $0.summary) }
  }

  private static func oneOf(_ words: [String], after wordPrefix: String = "") -> WordCompletion {
    .candidates(words.map { Candidate(word: wordPrefix + $0) })
  }

  private static func completeArgument(
    _ arguments: PartialArguments, typed: String, _ operands: Command.Operands
  ) -> WordCompletion {
    if let flag = arguments.pendingFlag {
      return completeValue(of: flag, wordPrefix: "", typed, arguments, operands)
    }
    if typed.hasPrefix("-") {
      guard let equals = typed.firstIndex(of: "=") else {
        return .candidates(
          arguments.flags.map { Candidate(word: "--" + $0.name, explanation: $0.help) })
      }
      guard let flag = arguments.flag(matching: typed[..<equals]) else { return .candidates([]) }
      let (wordPrefix, rest) = (String(typed[...equals]), String(typed[equals...].dropFirst()))
      return completeValue(of: flag, wordPrefix: wordPrefix, rest, arguments, operands)
    }
    switch operands {
    case .none: return .candidates([])
    case .words(let words): return oneOf(words)
    case .files: return .file
    case .composeServices(let countMax):
      return oneOf(arguments.operands.count < countMax ? arguments.composeServices : [])
    case .objects: return completeObject(typed, arguments)
    case .storeKeys: return .cluster(ClusterCompletions(.keys, typed: typed, arguments))
    case .images: return .cluster(ClusterCompletions(.images, typed: typed, arguments))
    }
  }

  private static func completeValue(
    of flag: FlagSet.Flag, wordPrefix: String, _ typed: String, _ arguments: PartialArguments,
    _ operands: Command.Operands
  ) -> WordCompletion {
    if let words = choices[flag.name] { return oneOf(words, after: wordPrefix) }
    switch (flag.name, flag.kind, operands) {
    case ("namespace", _, _):
      return .cluster(
        ClusterCompletions(
          .objects(.namespace), wordPrefix: wordPrefix, typed: typed, arguments))
    case ("output", _, .objects): return oneOf(["wide", "json", "yaml", "name"], after: wordPrefix)
    case (_, .boolean, _): return oneOf(["true", "false"], after: wordPrefix)
    case (_, .integer, _), (_, .duration, _): return .candidates([])
    case (_, .text, _), (_, .repeated, _): return .file
    }
  }

  /// Completes an operand of the form `KIND NAME...` or `KIND/NAME...`.
  private static func completeObject(_ typed: String, _ arguments: PartialArguments)
    -> WordCompletion
  {
    func completeNames(of kind: some StringProtocol, wordPrefix: String, typed: String)
      -> WordCompletion
    {
      guard let kind = ResourceTable.kubernetes.resource(named: String(kind))?.kind else {
        return .candidates([])
      }
      return .cluster(
        ClusterCompletions(.objects(kind), wordPrefix: wordPrefix, typed: typed, arguments))
    }
    if let slash = typed.firstIndex(of: "/") {
      return completeNames(
        of: typed[..<slash], wordPrefix: String(typed[...slash]),
        typed: String(typed[slash...].dropFirst()))
    }
    guard let first = arguments.operands.first else {
      return oneOf(Kind.all.map(\.plural).sorted())
    }
    guard first.contains(byte: "/") else {
      return completeNames(of: first, wordPrefix: "", typed: typed)
    }
    return oneOf(Kind.all.map { $0.plural + "/" }.sorted())
  }
}
