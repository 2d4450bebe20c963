import Base
import CommandKit
import EventLoop

extension Command {
  /// Creates a command that parses its flags and then runs on a new event loop.
  init(
    _ name: String, aliases: [String] = [], summary: String, operands: Operands = .none,
    flags: @escaping @Sendable () -> FlagSet,
    runAsync body: @escaping @Sendable (FlagValues, EventLoop) async throws -> Int32
  ) {
    self.init(
      name, aliases: aliases, summary: summary, operands: operands, flags: flags,
      run: { runAsyncCommand($0, $1, body) })
  }
}

/// Parses the flags, runs `body` on a new event loop, and returns the exit code.
func runAsyncCommand(
  _ flags: FlagSet, _ arguments: [String],
  _ body: @escaping @Sendable (FlagValues, EventLoop) async throws -> Int32
) -> Int32 {
  runCommand(flags, arguments) { values in runOnEventLoop { try await body(values, $0) } }
}
