public import Base
import EtcdAPI
import StoreClient

/// One subcommand of `keelson store`: its flags and its implementation.
public struct StoreCommand: Sendable {
  /// The words of the command name, such as `["lease", "grant"]`.
  public let path: [String]
  public let aliases: [String]
  public let summary: String
  let operands: String
  /// Whether the arguments after `--` are a program to run instead of further operands.
  let takesProgram: Bool
  let declare: @Sendable (inout FlagSet) -> Void
  let body: @Sendable (FlagValues, CommandSession) async throws(CommandFailure) -> Void

  init(
    _ path: String..., aliases: [String] = [], operands: String = "", takesProgram: Bool = false,
    summary: String,
    flags declare: @escaping @Sendable (inout FlagSet) -> Void = { _ in },
    _ body: @escaping @Sendable (FlagValues, CommandSession) async throws(CommandFailure) -> Void
  ) {
    self.path = path
    self.aliases = aliases
    self.operands = operands
    self.takesProgram = takesProgram
    self.summary = summary
    self.declare = declare
    self.body = body
  }

  /// All subcommands, in the order in which `help` lists them.
  public static let all = Array(groups.joined())

  private static let groups: [[StoreCommand]] = [
    [.get, .put, .delete, .txn, .compact, .defragment, .watch], leaseCommands, alarmCommands,
    [.lock, .elect], authCommands, userCommands, roleCommands, memberCommands,
    [.moveLeader, .snapshotSave, .importing, .makeMirror], endpointCommands, checkCommands,
    downgradeCommands, [.version], certificateRolesCommands, [.diff, .reconcilers],
  ]

  /// Moves flags from before the subcommand to after it, because etcdctl accepts both: `-w table
  /// endpoint --cluster status` becomes `endpoint status -w table --cluster`.
  public static func movingFlagsAfterSubcommand(_ arguments: [String]) -> [String] {
    var shared = FlagSet(command: "store")
    declareSharedFlags(&shared)
    declareClusterFlag(&shared)
    var leading: [String] = []
    var rest = arguments[...]
    func nextWord() -> String? {
      while let flag = rest.first, flag.hasPrefix("-"), !["--", "--help", "-h"].contains(flag) {
        leading.append(rest.removeFirst())
        let needsValue = !flag.contains(byte: "=") && !shared.isBooleanFlag(flag)
        if needsValue, let value = rest.popFirst() { leading.append(value) }
      }
      return rest.popFirst()
    }
    guard let first = nextWord() else { return arguments }
    let isGroup = all.contains { $0.path.count == 2 && $0.path[0] == first }
    let second = isGroup ? nextWord() : nil
    return [first] + (second.map { [$0] } ?? []) + leading + rest
  }

  private static func declareSharedFlags(_ flags: inout FlagSet) {
    ClientConfiguration.declareFlags(&flags)
    ClientConfiguration.declareSubcommandFlags(&flags)
    flags.declare(
      "write-out", letter: "w", .text, default: "simple",
      help: "output format: simple, json, fields, table or protobuf")
    flags.declare("hex", .boolean, help: "print keys and values as hexadecimal")
    flags.declare(
      "pretty", .boolean,
      help: "indent JSON values and print binary values in readable form (default: true if the "
        + "output is a terminal)")
  }

  /// The subcommand's own flags, and those that all subcommands share.
  public var flags: FlagSet {
    var flags = FlagSet(
      command: "keelson store " + path.joined(separator: " "), operands: operands,
      environmentPrefixes: ["KEELSON_", "ETCDCTL_"])
    declare(&flags)
    Self.declareSharedFlags(&flags)
    return flags
  }

  /// Runs the subcommand and returns etcdctl's exit code.
  public func run(_ arguments: [String], _ console: CommandConsole) async -> Int32 {
    let (ownArguments, program) = takesProgram ? Self.splitAtDoubleDash(arguments) : (arguments, [])
    if ownArguments.contains("--help") || ownArguments.contains("-h") {
      console.write(Bytes(summary + "\n\n" + flags.usage))
      return 0
    }
    do throws(CommandFailure) {
      let values = try parse(ownArguments, console.environment)
      try await body(values, try CommandSession(values, console, program: program))
      return 0
    } catch {
      if !error.message.isEmpty { console.writeError(Bytes(error.text)) }
      return error.exitStatus
    }
  }

  private func parse(
    _ arguments: [String], _ environment: [String: String]
  ) throws(CommandFailure) -> FlagValues {
    let flags = flags
    // Only connection and format flags are read from the environment: `KEELSON_PREFIX` must not
    // make `del` delete an entire prefix.
    var settings: [String: String] = [:]
    for flag in ClientConfiguration.environmentFlags
      + ClientConfiguration.subcommandEnvironmentFlags
    {
      for name in flags.environmentNames(of: flag) { settings[name] = environment[name] }
    }
    do {
      return try flags.parse(arguments, environment: settings)
    } catch {
      throw CommandFailure(
        .error, error.description,
        hint: "Run 'keelson store \(path.joined(separator: " ")) --help' for its flags.")
    }
  }

  private static func splitAtDoubleDash(_ arguments: [String]) -> (own: [String], program: [String])
  {
    guard let index = arguments.firstIndex(of: "--") else { return (arguments, []) }
    return (Array(arguments[..<index]), Array(arguments[(index + 1)...]))
  }
}

/// The console, client configuration and output format of a running subcommand.
struct CommandSession: Sendable {
  let console: CommandConsole
  let configuration: ClientConfiguration
  let printer: ResponsePrinter
  /// The arguments after `--`.
  let program: [String]

  init(_ values: FlagValues, _ console: CommandConsole, program: [String]) throws(CommandFailure) {
    self.console = console
    self.program = program
    var style = OutputStyle()
    style.format = try OutputFormat(parsing: values.text("write-out"))
    style.isHex = values.boolean("hex")
    style.isTerminal = values.isGiven("pretty") ? values.boolean("pretty") : console.isTerminal
    style.decodeRecord = console.decodeRecord
    printer = ResponsePrinter(style)
    let discovered = try ServiceDiscovery(values)?.discoverEndpoints(console)
    var configuration = try ClientConfiguration(
      values, discovered: discovered, host: LocalStoreFinder.HostEnvironment(console))
    if let notice = configuration.notice { console.writeError(Bytes(notice + "\n")) }
    try configuration.applySubcommandFlags(values, console)
    self.configuration = configuration
  }

  func makeClient() throws(CommandFailure) -> StoreClient {
    try makeClient(configuration)
  }

  func makeClient(_ configuration: ClientConfiguration) throws(CommandFailure) -> StoreClient {
    do { return try console.connect(configuration) } catch { throw CommandFailure(error) }
  }

  /// Runs `body` with a client, and converts a `StoreError` to a `CommandFailure`.
  func withClient<Response>(
    failingWith code: CommandFailure.Code? = nil,
    _ body: (StoreClient) async throws(StoreError) -> Response
  ) async throws(CommandFailure) -> Response {
    let client = try makeClient()
    do {
      return try await body(client)
    } catch {
      let failure = CommandFailure(error)
      throw code.map { CommandFailure($0, failure.message, hint: failure.hint) } ?? failure
    }
  }

  func show<Response>(
    _ response: Response, using render: (Response, inout ByteBuffer) throws(CommandFailure) -> Void
  ) throws(CommandFailure) {
    try writeOutput { (out) throws(CommandFailure) in try render(response, &out) }
  }

  func writeOutput(
    _ build: (inout ByteBuffer) throws(CommandFailure) -> Void
  ) throws(CommandFailure) {
    var out = ByteBuffer()
    do {
      try build(&out)
    } catch {
      if !out.isEmpty { console.write(out.take()) }
      throw error
    }
    console.write(out.take())
  }
}

extension FlagValues {
  func requireOperands(_ count: Int, _ message: String) throws(CommandFailure) {
    if operands.count != count { throw CommandFailure(.badArguments, message) }
  }

  func requireOneOperand(_ message: String) throws(CommandFailure) -> String {
    try requireOperands(1, message)
    return operands[0]
  }
}

extension FlagSet {
  /// Returns whether `argument`, such as `--hex`, is a flag that needs no value.
  fileprivate func isBooleanFlag(_ argument: String) -> Bool {
    (try? parse([argument])) != nil
  }
}
