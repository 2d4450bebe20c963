import Base
import CLICore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import Objects
import ReconcilerKit
import Reconcilers
import StoreClient
import StoreCommands

/// Builds the subcommands of `keelson store` from the store client's commands. For example, `lease
/// grant` becomes a command `lease` with a subcommand `grant`.
enum StoreSubcommands {
  static var rows: [Command] {
    var rows: [Command] = []
    var groups: Set<String> = []
    for command in StoreCommand.all {
      if command.path.count == 1 {
        rows.append(makeSubcommand(command, command.path[0]))
      } else if groups.insert(command.path[0]).inserted {
        let group = StoreCommand.all.filter { $0.path.first == command.path[0] }
        rows.append(makeCommandGroup(command.path[0], group))
      }
    }
    return rows + [.completion]
  }

  /// Returns the trailing arguments of this process byte for byte. Swift replaces invalid UTF-8 in
  /// arguments, which would change a key or a value.
  static func rawArguments(_ arguments: [String]) -> [String] {
    guard arguments.contains(where: { $0.contains("\u{FFFD}") }) else { return arguments }
    return ProcessArguments.bytes.suffix(arguments.count).map { ArgumentEncoding.encode($0) }
  }

  private static func makeCommandGroup(_ name: String, _ commands: [StoreCommand]) -> Command {
    let table = CommandTable(
      program: "keelson store \(name)", summary: summary(of: name),
      rows: commands.map { makeSubcommand($0, $0.path[1]) }
        + (name == "snapshot" ? [.snapshotStatus, .snapshotRestore] : []))
    return Command(table, name: name)
  }

  private static func summary(of group: String) -> String {
    switch group {
    case "lease": "Grant, renew, list and revoke leases."
    case "alarm": "List and clear the store's alarms, such as NOSPACE."
    case "auth": "Enable, disable and inspect authentication."
    case "user": "Manage users and their passwords."
    case "role": "Manage roles and their permissions."
    case "check": "Measure the store's throughput, latency and memory use."
    case "downgrade": "Validate, start or cancel an etcd cluster downgrade."
    case "member": "List, add, replace and remove store members."
    case "snapshot": "Save, inspect and restore snapshots (backups) of the store."
    case "endpoint": "Show the status, health or data hash of store endpoints."
    case "certificate-roles": "Show or replace the permissions of client certificates."
    default: preconditionFailure("a group of verbs without a summary")
    }
  }

  private static func makeSubcommand(_ command: StoreCommand, _ name: String) -> Command {
    let operands: Command.Operands =
      switch command.path {
      case ["get"], ["put"], ["del"], ["watch"]: .storeKeys
      case ["snapshot", "save"], ["certificate-roles", "apply"]: .files
      default: .none
      }
    return Command(
      name, aliases: command.aliases, summary: command.summary, operands: operands,
      flags: { command.flags }, run: { _, arguments in run(command, arguments) })
  }

  /// Runs the command on a new event loop on this thread.
  private static func run(_ command: StoreCommand, _ arguments: [String]) -> Int32 {
    do {
      let loop = try EventLoop()
      var console = CommandConsole.forCurrentProcess(loop)
      console.putObject = { (request, client, timeout) async throws(CommandFailure) in
        try await ObjectPut(request, client: client, loop: loop).run(waitingFor: timeout)
      }
      console.builtInReconcilers = {
        let all =
          BuiltInReconcilers.controllerManagerReconcilers()
          + BuiltInReconcilers.schedulerReconcilers()
        return all.reduce(into: [:]) { $0[$1.name] = $1.collections.map(\.prefix.text) }
      }
      return try loop.runBlocking { [console] in await command.run(arguments, console) }
    } catch {
      printError("Error: \(error)")
      return 1
    }
  }
}

extension CommandConsole {
  fileprivate static func forCurrentProcess(_ loop: EventLoop) -> CommandConsole {
    CommandConsole(
      loop: loop, readPassword: PasswordPrompt.read, readBucket: SnapshotBucketReader.entries,
      environment: environmentVariables(),
      isRoot: Machine.userID == 0,
      isTerminal: StandardStream.output.isTerminal,
      write: { writeOrExit($0, to: .output) },
      writeError: { writeOrExit($0, to: .error) },
      lines: standardInputLines,
      readAll: { readStandardInput() },
      readFile: { (path) throws(CommandFailure) in try readFileIfExists(path) },
      runProgram: { (arguments, variables) async throws(CommandFailure) in
        try await runChildProcess(arguments, variables)
      },
      connect: { (configuration) throws(StoreError) in
        try StoreClient(
          endpoints: configuration.endpoints, credentials: configuration.credentials,
          options: configuration.options, loop: loop)
      }, isListening: LocalStoreFinder.HostEnvironment.process.isListening,
      decodeRecord: NetworkRecordFormatter.json)
  }

  private static func writeOrExit(_ bytes: Bytes, to stream: StandardStream) {
    do {
      try stream.write(bytes)
    } catch {
      exit(afterOutputError: error, brokenPipeCode: CommandFailure.Code.io.rawValue)
    }
  }

  /// Reads all of standard input. A failed read exits the program, so that a partial value is never
  /// written.
  private static func readStandardInput() -> Bytes {
    do {
      return try ManifestFiles.readStandardInput()
    } catch {
      printError("Error: cannot read standard input: \(error)")
      Machine.exit(CommandFailure.Code.io.rawValue)
    }
  }

  private static func readFileIfExists(_ path: String) throws(CommandFailure) -> Bytes? {
    do {
      return try Files.read(path)
    } catch .notFound {
      return nil
    } catch {
      throw CommandFailure(.badArguments, "open \(path): \(error)")
    }
  }

  /// Returns the lines of standard input. A separate thread reads them, so that watches continue.
  private static func standardInputLines() -> AsyncStream<String> {
    AsyncStream { continuation in
      do {
        try Thread.start(name: "input") {
          while let line = readLine(strippingNewline: true) { continuation.yield(line) }
          continuation.finish()
        }
      } catch {
        printError("Error: cannot read standard input: \(error)")
        continuation.finish()
      }
    }
  }

  /// Runs a program with this process's standard streams. A dedicated thread waits for it to exit,
  /// so that connections stay alive in the meantime.
  private static func runChildProcess(
    _ arguments: [String], _ variables: [String]
  ) async throws(CommandFailure) {
    let environment = environmentVariables()
    guard let name = arguments.first else { return }
    guard let path = Process.findExecutable(name, path: environment["PATH"] ?? "/usr/bin:/bin")
    else {
      throw CommandFailure(.error, "exec: \"\(name)\": executable file not found in $PATH")
    }
    var specification = ProcessSpecification(path, Array(arguments.dropFirst()))
    specification.environment = environment.map { "\($0.key)=\($0.value)" }.sorted() + variables
    specification.descriptors = [0, 1, 2]
    let outcome: Result<ProcessExit, Errno> = await withCheckedContinuation { continuation in
      do throws(Errno) {
        try Thread.start(name: "program") { [specification] in
          continuation.resume(
            returning: Result { () throws(Errno) in try Process.spawn(specification).wait() })
        }
      } catch {
        continuation.resume(returning: .failure(error))
      }
    }
    switch outcome {
    case .success(.exited(code: 0)): return
    case .success(let exit):
      throw CommandFailure(.error, "command \(name) exited with status \(exit.shellCode)")
    case .failure(let error): throw CommandFailure(.error, "command \(name): \(error)")
    }
  }
}
