public import Base
import EtcdAPI
public import EventLoop
import Linux
import NodeAgentCore

/// Parses a command's flags and runs it; `--help` prints the usage, a wrong flag says which and
/// why.
public func runCommand(
  _ flags: FlagSet, _ arguments: [String], environment: [String: String] = [:],
  _ body: (FlagValues) -> Int32
) -> Int32 {
  if arguments.contains("--help") || arguments.contains("-h") {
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
      complain("Run '\(flags.command) --help' for its flags.")
      return 2
    }
    return body(values)
  } catch {
    complain("\(error)")
    complain("Run '\(flags.command) --help' for its flags.")
    return 2
  }
}

/// Runs an async command on a loop of its own; prints what went wrong and what to do about it.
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
    complain("Error: the store does not answer" + (cause.map { ": \($0)" } ?? ""))
    complain("  -> a majority of its members has to run: keelson status shows this host's")
    return 1
  } catch {
    complain("Error: \(error)")
    return 1
  }
}
