public import Base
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
    say(flags.usage, terminator: "")
    return 0
  }
  if let message = flags.ignoredRestriction(in: environment) {
    complain(message)
    return 2
  }
  do throws(FlagError) {
    let values = try flags.parse(arguments, environment: environment)
    if flags.operands.isEmpty, let first = values.operands.first {
      complain("unexpected argument \"\(first)\"")
      complain("Run '\(flags.command) --help' for usage.")
      return 2
    }
    return body(values)
  } catch {
    complain("\(error)")
    complain("Run '\(flags.command) --help' for usage.")
    return 2
  }
}

/// Runs an async command on a new event loop. Prints its error, if any, with advice.
public func onLoop(_ body: sending @escaping (EventLoop) async throws -> Int32) -> Int32 {
  do {
    let loop = try EventLoop()
    Signal.pipe.ignore()
    return try loop.runBlocking { try await body(loop) }
  } catch let failure as BadFlag {
    complain(failure.message)
    return 2
  } catch let failure as HostFailure {
    complain("Error: \(failure.message)")
    return 1
  } catch let failure as CommandError {
    complain("Error: \(failure.message)")
    if !failure.advice.isEmpty { complain("  -> \(failure.advice)") }
    return 1
  } catch StoreError.timedOut(let cause) {
    complain("Error: the store is not responding" + (cause.map { ": \($0)" } ?? ""))
    complain("  -> a majority of the store members must be running; check with 'keelson status'")
    return 1
  } catch {
    complain("Error: \(error)")
    return 1
  }
}
