import Base
import CommandKit
import DeliveryCore
import DockerCore
import Linux

extension Command {
  /// Runs `app new DIR` as `compose up` and returns its exit code. Returns nil if DIR has no
  /// compose file, or if `--file` specifies a Dockerfile.
  static func runAppAsCompose(_ values: FlagValues, flags: FlagSet) -> Int32? {
    guard values.operands.count == 1, let directory = values.operands.first,
      !values.isGiven("file"),
      let file = ProjectLoader.defaultNames.first(where: { Files.exists("\(directory)/\($0)") })
    else { return nil }
    var arguments = ["up", "--build", "--wait", "--project-directory", directory]
    for name in flags.flags.map(\.name) where values.isGiven(name) {
      switch name {
      case "dir", "kubeconfig", "context": arguments += ["--\(name)", values.text(name)]
      case "name", "namespace": arguments += ["--project-name", values.text(name)]
      case "timeout": arguments += ["--wait-timeout", "\(values.duration(name).milliseconds)ms"]
      default:
        printError(
          "--\(name) cannot be used because the directory has a Compose file; "
            + "set the equivalent option in \(file), or pass --file Dockerfile to ignore \(file)")
        return 2
      }
    }
    return compose.run(arguments)
  }
}
