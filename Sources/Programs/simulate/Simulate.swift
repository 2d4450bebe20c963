import Base
import Linux
import Simulator

/// `keelson simulate` as a separate program. Builds with injected bugs use it, so that they need
/// not compile the servers and the other I/O code.
@main
enum Simulate {
  static func main() {
    let flags = SimulationCommand.flags(command: "simulate")
    let command = SimulationCommand(
      printLine: { write($0, to: .output) }, printError: { write($0, to: .error) })
    do throws(FlagError) {
      Machine.exit(
        command.run(try flags.parse(Array(CommandLine.arguments.dropFirst()), environment: [:])))
    } catch {
      write("\(error)\n\(flags.usage)", to: .error)
      Machine.exit(2)
    }
  }

  private static func write(_ line: String, to stream: StandardStream) {
    // If the output is closed, the exit code still reports the result.
    try? stream.write(Bytes(line + "\n"))
  }
}
