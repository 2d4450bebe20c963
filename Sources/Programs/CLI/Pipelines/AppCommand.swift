import Base
import CommandKit

extension Command {
  static let app = Command(
    CommandTable(
      program: "keelson app", summary: "Turn a folder into a running application.", rows: [appNew]),
    name: "app")

  private static let appNew = Command(
    "new", summary: "Build a folder, run it, and lead requests to it; repeat it to update.",
    operands: .files
  ) {
    var flags = FlagSet(command: "keelson app new", operands: "DIR")
    flags.declare("name", .text, help: "the name of its objects (default the folder's)")
    flags.declare("namespace", letter: "n", .text, help: "a namespace (default the context's)")
    flags.declare("file", letter: "f", .text, help: "the Dockerfile's path within DIR")
    flags.declare("target", .text, help: "a stage of the Dockerfile (default its last)")
    flags.declare("build-arg", .repeated, help: "NAME=VALUE for an ARG of the Dockerfile")
    flags.declare("env", letter: "e", .repeated, help: "NAME=VALUE for the running program")
    flags.declare("port", .text, help: "the port that it serves (default that of EXPOSE)")
    flags.declare("host", .text, help: "a host name for an Ingress, instead of a node port")
    flags.declare("timeout", .duration, default: "2m", help: "how long its pod may take to start")
    flags.declareAPIAccess()
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      if let code = composeApp(values, flags: flags) { return code }
      return onLoop { loop in
        let folder = try values.optionalOperand()
        guard !folder.isEmpty else { throw BadFlag("name a folder: keelson app new .") }
        try await DockerfileApp(folder: folder, values: values, loop: loop).launch()
        return 0
      }
    }
  }
}
