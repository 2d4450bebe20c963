import Base
import CommandKit
import Manual
import Objects

/// Says what may stand in the place of the word that a user is typing.
enum WantedWord {
  /// Those of the candidates that begin like the word.
  case among([Candidate])
  case live(LiveNames)
  case file

  struct Candidate {
    let word: String
    var explanation = ""

    var line: String { explanation.isEmpty ? word : "\(word)\t\(explanation)" }
  }

  /// These flags take one of a few words, in every command that has them.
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

  /// Follows the earlier words, without the program's name, through the commands.
  init(after words: ArraySlice<String>, typed: String, in table: CommandTable) {
    guard let first = words.first else {
      let help = Candidate(word: "help", explanation: Help.summary)
      self = .among(Self.verbs(of: table) + [help])
      return
    }
    switch table.find(first)?.syntax {
    case .verbs(let verbs): self.init(after: words.dropFirst(), typed: typed, in: verbs)
    case .arguments(let flags, let operands):
      self = Self.argument(TypedArguments(words.dropFirst(), flags()), typed: typed, operands)
    case nil where words == ["help"]:
      let pages = manualPages.filter { table.program == "keelson" && table.find($0.topic) == nil }
      self = .among(
        Self.verbs(of: table) + pages.map { Candidate(word: $0.topic, explanation: $0.title) })
    case nil: self = .among([])
    }
  }

  private static func verbs(of table: CommandTable) -> [Candidate] {
    table.visibleRows.map { Candidate(word: $0.name, explanation: $0.summary) }
  }

  private static func oneOf(_ words: [String], behind lead: String = "") -> WantedWord {
    .among(words.map { Candidate(word: lead + $0) })
  }

  private static func argument(
    _ earlier: TypedArguments, typed: String, _ operands: Command.Operands
  ) -> WantedWord {
    if let flag = earlier.openFlag { return value(of: flag, lead: "", typed, earlier, operands) }
    if typed.hasPrefix("-") {
      guard let equals = typed.firstIndex(of: "=") else {
        return .among(earlier.flags.map { Candidate(word: "--" + $0.name, explanation: $0.help) })
      }
      guard let flag = earlier.flag(spelled: typed[..<equals]) else { return .among([]) }
      let (lead, rest) = (String(typed[...equals]), String(typed[equals...].dropFirst()))
      return value(of: flag, lead: lead, rest, earlier, operands)
    }
    switch operands {
    case .none: return .among([])
    case .words(let words): return oneOf(words)
    case .files: return .file
    case .objects: return object(typed, earlier)
    case .storeKeys: return .live(LiveNames(.keys(below: ""), typed: typed, earlier))
    case .images: return .live(LiveNames(.images, typed: typed, earlier))
    }
  }

  private static func value(
    of flag: FlagSet.Flag, lead: String, _ typed: String, _ earlier: TypedArguments,
    _ operands: Command.Operands
  ) -> WantedWord {
    if let words = choices[flag.name] { return oneOf(words, behind: lead) }
    switch (flag.name, flag.kind, operands) {
    case ("namespace", _, _):
      let namespaces = Collection.objects(.namespace).prefix.text
      return .live(LiveNames(.keys(below: namespaces), lead: lead, typed: typed, earlier))
    case ("output", _, .objects): return oneOf(["wide", "json", "yaml", "name"], behind: lead)
    case (_, .boolean, _): return oneOf(["true", "false"], behind: lead)
    case (_, .integer, _), (_, .duration, _): return .among([])
    case (_, .text, _), (_, .repeated, _): return .file
    }
  }

  /// Objects are named as `KIND NAME...` or as `KIND/NAME...`.
  private static func object(_ typed: String, _ earlier: TypedArguments) -> WantedWord {
    func names(of kind: some StringProtocol, lead: String, typed: String) -> WantedWord {
      guard let kind = ResourceTable.kubernetes.resource(named: String(kind))?.kind else {
        return .among([])
      }
      let namespace = kind.isNamespaced ? (earlier.values["namespace"] ?? "default") + "/" : ""
      let prefix = Collection.objects(kind).prefix.text + namespace
      return .live(LiveNames(.keys(below: prefix), lead: lead, typed: typed, earlier))
    }
    if let slash = typed.firstIndex(of: "/") {
      return names(
        of: typed[..<slash], lead: String(typed[...slash]),
        typed: String(typed[slash...].dropFirst()))
    }
    guard let first = earlier.operands.first else { return oneOf(Kind.all.map(\.plural).sorted()) }
    guard first.contains(byte: "/") else { return names(of: first, lead: "", typed: typed) }
    return oneOf(Kind.all.map { $0.plural + "/" }.sorted())
  }
}
