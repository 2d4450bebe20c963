import Base
import ClusterCore
import CommandKit

/// The Compose commands that create, scale, pause and observe containers.
extension Command {
  static let composeLifecycleVerbs = [
    composeCreate, composeScale, composePause, composeUnpause, composeAttach, composeWait,
    composeEvents, composeStats,
  ]

  private static let composeCreate = composeSubcommand(
    "create", "Create the services' containers without starting them."
  ) { flags in
    flags.declareRecreationOptions()
    flags.declareCreationOptions()
    flags.declareVolumeOptions()
  } run: {
    try await $0.forwarded(to: composeUp, adding: ["--no-start", "--"] + $0.values.operands).up()
  }

  private static let composeScale = composeSubcommand(
    "scale", "Change the number of a service's replicas.", operands: "SERVICE=COUNT..."
  ) {
    $0.declareCreationOptions()
  } run: { call in
    let operands = call.values.operands
    let names = operands.compactMap { $0.split(atFirst: "=").map { String($0.before) } }
    guard !names.isEmpty, names.count == operands.count else {
      throw InvalidFlagError("specify SERVICE=COUNT, as in 'keelson compose scale web=3'")
    }
    let arguments = operands.map { "--scale=\($0)" } + ["--detach", "--"] + names
    try await call.forwarded(to: composeUp, adding: arguments).up()
  }

  private static let composePause = composeSubcommand(
    "pause", "Freeze the processes of the services' containers."
  ) { _ in
  } run: {
    try await $0.setPaused(true)
  }

  private static let composeUnpause = composeSubcommand("unpause", "Resume paused containers.") {
    _ in
  } run: {
    try await $0.setPaused(false)
  }

  private static let composeAttach = composeSubcommand(
    "attach", "Connect to the standard streams of a running container.", operands: "SERVICE"
  ) { flags in
    flags.declareIndexFlag()
    flags.declare("no-stdin", .boolean, help: "do not pass standard input")
  } run: {
    try await $0.attachToContainer()
  }

  private static let composeWait = composeSubcommand(
    "wait", "Wait until containers exit, and return the last exit code.", operands: "SERVICE..."
  ) {
    $0.declare("down-project", .boolean, help: "then remove all containers of the project")
    $0.declareConfirmationFlag()
  } run: {
    try await $0.waitForExits()
  }

  private static let composeEvents = composeSubcommand(
    "events", "Print the containers' events as they occur."
  ) {
    $0.declare("json", .boolean, help: "print each event as a JSON object")
  } run: {
    try await $0.printEvents()
  }

  private static let composeStats = composeSubcommand(
    "stats", "Print the containers' CPU and memory usage."
  ) { flags in
    flags.declare("all", letter: "a", .boolean, help: "also list stopped containers")
    flags.declare("no-stream", .boolean, help: "print the usage only once")
    flags.declare("no-trunc", .boolean, help: "print complete IDs")
    flags.declare(
      "format", .text, default: "table", help: "output format: table, json or a Go template")
  } run: {
    try await $0.printStats()
  }
}

extension FlagSet {
  /// Declares the flags that `up` and `create` share.
  mutating func declareRecreationOptions() {
    declare("force-recreate", .boolean, help: "recreate containers even if they have not changed")
    declare("no-recreate", .boolean, help: "keep existing containers even if they have changed")
    declare(
      "scale", .repeated, help: "number of replicas, as SERVICE=COUNT; overrides the Compose file")
  }

  /// Declares the flags of `up` without `--detach`.
  mutating func declareAttachOptions() {
    declare("abort-on-container-exit", .boolean, help: "stop all services when any container exits")
    declare(
      "abort-on-container-failure", .boolean, help: "stop all services when any container fails")
    declare(
      "exit-code-from", .text,
      help: "stop all services when a container exits, and return this service's exit code")
    declare("attach", .repeated, help: "service whose log to print, instead of all")
    declare("no-attach", .repeated, help: "service whose log not to print")
    declare("attach-dependencies", .boolean, help: "also print the logs of dependencies")
    declare("menu", .boolean, help: "must be false; there is no interactive menu")
  }
}

extension ComposeInvocation {
  /// Returns an invocation of another command, with `arguments` and the given flags that both
  /// commands have.
  func forwarded(to command: Command, adding arguments: [String]) throws -> ComposeInvocation {
    guard case .arguments(let declare, _) = command.syntax else {
      preconditionFailure("the command has no flags")
    }
    let flags = declare()
    let given = flags.flags.filter { values.isGiven($0.name) }.flatMap { flag in
      let texts =
        switch flag.kind {
        case .repeated: values.repeatedValues(flag.name)
        case .text: [values.text(flag.name)]
        case .boolean: [String(values.boolean(flag.name))]
        case .integer: [String(values.integer(flag.name))]
        case .duration: [values.duration(flag.name).goText]
        }
      return texts.map { "--\(flag.name)=\($0)" }
    }
    return ComposeInvocation(values: try flags.parse(given + arguments), loop: loop)
  }
}
