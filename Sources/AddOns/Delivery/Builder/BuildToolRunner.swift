import Base
import Linux

/// Runs the programs of `BuildToolsImage`, such as buildah, in a build pod.
enum BuildToolRunner {
  struct ExitError: Error, CustomStringConvertible {
    let code: Int32
    var description: String { "failed with exit code \(code)" }
  }

  static func run(_ command: [String]) throws { try run(command, output: 1) }

  static func output(of command: [String]) throws -> String {
    let file = try Files.open("/tmp/output", [.write, .create, .truncate], mode: 0o600)
    try run(command, output: file.rawValue)
    try file.close()
    return String(try Files.read("/tmp/output").text.trimmed)
  }

  static func runShellScript(_ script: String, _ arguments: [String]) throws {
    try run(["sh", "-euo", "pipefail", "-c", script, "sh"] + arguments)
  }

  private static func run(_ command: [String], output: Int32) throws {
    guard
      let path = Process.findExecutable(command[0], path: Machine.environmentValue("PATH") ?? "")
    else { throw BuildFailure("the toolbox does not contain \(command[0])") }
    var program = ProcessSpecification(path, Array(command.dropFirst()))
    program.descriptors = [nil, output, 1]
    let code = try Process.spawn(program).wait().shellCode
    guard code == 0 else { throw ExitError(code: Int32(code)) }
  }
}
