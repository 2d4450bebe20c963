public import Base
import ClusterCore
import EtcdAPI
public import EventLoop
import Linux
import NodeAgentCore

/// Parses a command's flags and runs it. Prints the usage for `--help`, or the flag error.
public func runCommand(
  _ flags: FlagSet, _ arguments: [String], environment: [String: String] = [:],
  _ body: (FlagValues) -> Int32
) -> Int32 {
  if arguments.prefix(while: { $0 != "--" }).contains(where: ["--help", "-h"].contains) {
    printOutput(flags.usage, terminator: "")
    return 0
  }
  if let message = flags.ignoredRestrictionMessage(in: environment) {
    printError(message)
    return 2
  }
  do throws(FlagError) {
    let values = try flags.parse(arguments, environment: environment)
    guard flags.operands.isEmpty, let first = values.operands.first else { return body(values) }
    printError("unexpected argument \"\(first)\"")
  } catch {
    printError("\(error)")
  }
  printError("Run '\(flags.command) --help' for usage.")
  return 2
}

/// Runs an async command on a new event loop. Prints its error, if any, with advice.
public func runOnEventLoop(_ body: sending @escaping (EventLoop) async throws -> Int32) -> Int32 {
  do {
    let loop = try EventLoop()
    Signal.pipe.ignore()
    return try loop.runBlocking { try await body(loop) }
  } catch let failure as InvalidFlagError {
    printError(failure.message)
    return 2
  } catch let failure as HostOperationError {
    printError("Error: \(failure.message)")
    return 1
  } catch let failure as any AdvisingError {
    printError("Error: \(failure.message)")
    if !failure.advice.isEmpty { printError("  -> \(failure.advice)") }
    return 1
  } catch StoreError.timedOut(let cause) {
    printError("Error: the store is not responding" + (cause.map { ": \($0)" } ?? ""))
    printError("  -> a majority of the store members must be running; check with 'keelson status'")
    return 1
  } catch {
    printError("Error: \(error)")
    return 1
  }
}

/// Parses the flags, runs `body` on a new event loop, and returns the exit code.
public func runAsyncCommand(
  _ flags: FlagSet, _ arguments: [String],
  _ body: @escaping @Sendable (FlagValues, EventLoop) async throws -> Int32
) -> Int32 {
  runCommand(flags, arguments) { values in runOnEventLoop { try await body(values, $0) } }
}

extension Command {
  /// Creates a command that receives its flag values from the arguments and the environment.
  public init(
    _ name: String, aliases: [String] = [], summary: String, operands: Operands = .none,
    flags: @escaping @Sendable () -> FlagSet,
    runWithValues body: @escaping @Sendable (FlagValues) -> Int32
  ) {
    self.init(
      name, aliases: aliases, summary: summary, operands: operands, flags: flags,
      run: { runCommand($0, $1, environment: environmentVariables(), body) })
  }

  /// Creates a command that receives its flag values, and runs on a new event loop.
  public init(
    _ name: String, aliases: [String] = [], summary: String, operands: Operands = .none,
    flags: @escaping @Sendable () -> FlagSet,
    runAsync body: @escaping @Sendable (FlagValues, EventLoop) async throws -> Int32
  ) {
    self.init(
      name, aliases: aliases, summary: summary, operands: operands, flags: flags,
      runWithValues: { values in runOnEventLoop { try await body(values, $0) } })
  }
}
