import Base
import CommandKit
import Linux

extension Command {
  static let compose: Command = Command(
    CommandTable(
      program: "keelson compose", summary: "Run an application from a Docker Compose file.",
      rows: [composeUp, composeDown, composeWatch, composeExport] + composeImageAndFileVerbs
        + composeContainerVerbs + composeLifecycleVerbs + composeListingVerbs,
      substitutes: [
        "bridge": "`up --dry-run` to convert a project to manifests",
        "publish": "`config` to merge a project into one file that you can share",
        "commit": "`build` with a Dockerfile",
      ]), name: "compose", arrange: withSubcommandFirst)

  static let composeUp = composeSubcommand(
    "up", "Create or update the services in a Compose file, and start them."
  ) { flags in
    flags.declare(
      "detach", letter: "d", .boolean,
      help: "exit when all services have started, and leave them running")
    flags.declare(
      "wait", .boolean, help: "exit when all services are healthy, and leave them running")
    flags.declare("no-start", .boolean, help: "create the containers without starting them")
    flags.declare(
      "always-recreate-deps", .boolean, help: "recreate the dependencies of the specified services")
    flags.declareAttachOptions()
    flags.declare("watch", letter: "w", .boolean, help: "update services when local files change")
    flags.declare(
      "dry-run", .boolean, help: "print the Kubernetes manifests without contacting a cluster")
    flags.declareRecreationOptions()
    flags.declareCreationOptions()
    flags.declareVolumeOptions()
    flags.declareGracePeriod()
    flags.declareLogFormat()
  } run: {
    try await $0.up()
  }

  static let composeDown = composeSubcommand(
    "down", "Remove the services and their anonymous volumes."
  ) { flags in
    flags.declare(
      "volumes", letter: "v", .boolean,
      help: "also delete the named volumes declared in the Compose file")
    flags.declare(
      "remove-orphans", .boolean,
      help: "also remove services that are not defined in the Compose file")
    flags.declare("rmi", .text, help: "\"local\" or \"all\": also delete the project's builds")
    flags.declareConfirmationFlag()
    flags.declareGracePeriod()
  } run: {
    try await $0.down()
  }

  static func composeSubcommand(
    _ name: String, _ summary: String, operands: String = "[SERVICE...]",
    declare: @escaping @Sendable (inout FlagSet) -> Void,
    run: @escaping @Sendable (ComposeInvocation) async throws -> Void
  ) -> Command {
    Command(name, summary: summary, operands: completedOperands(of: operands)) {
      var flags = FlagSet(command: "keelson compose \(name)", operands: operands)
      declare(&flags)
      flags.declareProjectFlags()
      return flags
    } run: { flags, arguments in
      let words =
        operands.contains("COMMAND") ? insertingFlagTerminator(flags, in: arguments) : arguments
      // Docker exits with 130. A signal source would not interrupt a prompt.
      Signal.interrupt.exitOnDelivery()
      return runAsyncCommand(flags, words) { values, loop in
        try await run(ComposeInvocation(values: values, loop: loop))
        return 0
      }
    }
  }

  private static func completedOperands(of usage: String) -> Operands {
    if usage.contains(bytes: "SERVICE...") { return .composeServices(countMax: .max) }
    return usage.split(byte: " ").first == "SERVICE" ? .composeServices(countMax: 1) : .none
  }

  /// Inserts `--` before the service name, because later flags belong to the container's command.
  private static func insertingFlagTerminator(_ flags: FlagSet, in arguments: [String]) -> [String]
  {
    guard
      let end = arguments.indices.first(where: {
        (try? flags.parse(Array(arguments[...$0])))?.operands.count == 1
      }),
      !arguments[..<end].contains("--")
    else { return arguments }
    let command = arguments[(end + 1)...]
    return Array(arguments[..<end]) + ["--", arguments[end]]
      + command.dropFirst(command.first == "--" ? 1 : 0)
  }

  /// Moves the subcommand to the front. Docker users write the project's flags before it, where
  /// `-f` always means a file.
  private static func withSubcommandFirst(_ arguments: [String]) -> [String] {
    var rest = arguments[...]
    var flags: [String] = []
    while let word = rest.popFirst() {
      guard word.hasPrefix("-") else { return [word] + flags + rest }
      flags.append(["-f": "--file", "-p": "--project-name"][word] ?? word)
      if let next = rest.first, isValue(next, of: word) { flags.append(rest.removeFirst()) }
    }
    return arguments
  }

  /// Returns whether a word before the subcommand is the value of the preceding flag. An unknown
  /// flag does not consume the subcommand, so that the subcommand can report that flag.
  private static func isValue(_ word: String, of flag: String) -> Bool {
    guard !flag.contains(byte: "="), case .verbs(let table) = compose.syntax else { return false }
    var shared = FlagSet(command: table.program)
    shared.declareProjectFlags()
    if let known = PartialArguments([], shared).flag(matching: flag[...]) {
      return known.kind != .boolean
    }
    return word.utf8.first != UInt8(ascii: "-") && table.find(word) == nil
  }
}

extension FlagSet {
  /// Declares the flags that all Compose subcommands have.
  fileprivate mutating func declareProjectFlags() {
    let usedLetters = flags.map(\.letter)
    declare(
      "file", letter: usedLetters.contains("f") ? nil : "f", .repeated,
      help: "path of a Compose file; later files override earlier ones")
    declare(
      "project-name", letter: usedLetters.contains("p") ? nil : "p", .text,
      help: "project name (default: the name of the project directory)")
    declare(
      "project-directory", .text, help: "base directory for relative paths in the Compose file")
    declare("env-file", .repeated, help: "file with environment variables (default .env)")
    declare("profile", .repeated, help: "Compose profile to enable")
    declare("compatibility", .boolean, help: "name new containers PROJECT_SERVICE_N")
    declare("verbose", .boolean, help: "log the API requests to standard error")
    for name in ["ansi", "progress"] {
      declare(name, .text, help: "ignored; the output is always plain text")
    }
    declareAPIAccessFlags()
  }
}
