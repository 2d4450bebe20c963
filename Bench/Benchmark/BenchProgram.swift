import Base
import Linux

/// Runs a benchmark and exits: with 0 on success, 1 if a check failed, and 2 if nothing could be
/// measured.
public func runBenchmark(_ name: String, _ body: ([String]) throws -> Int32) -> Never {
  do {
    Machine.exit(try body(Array(CommandLine.arguments.dropFirst())))
  } catch let error as BenchError {
    printLine("\(name): \(error.message)")
    Machine.exit(error.exitStatus)
  } catch {
    printLine("\(name): \(error)")
    Machine.exit(2)
  }
}

public func printLine(_ text: String) {
  do {
    try StandardStream.output.write(Bytes(text + "\n"))
  } catch {
    // The reader has closed the pipe, as with `| head`.
    Machine.exit(0)
  }
}
