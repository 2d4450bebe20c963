import Base
import ClusterCore
import CommandKit

extension Command {
  static let app = Command(
    CommandTable(
      program: "keelson app", summary: "Build and deploy an application from a source directory.",
      rows: [appNew]),
    name: "app")

  private static let appNew = Command(
    "new", summary: "Build an image from a directory, deploy it and expose it.", operands: .files
  ) {
    var flags = FlagSet(command: "keelson app new", operands: "DIR")
    flags.declare(
      "name", .text, help: "name of the Deployment and Service (default: the directory name)")
    flags.declare(
      "namespace", letter: "n", .text,
      help: "namespace to deploy to (default: from the kubeconfig context)")
    flags.declare(
      "file", letter: "f", .text,
      help: "path of the Dockerfile, relative to the source directory "
        + "(default: Dockerfile, or else Containerfile)")
    flags.declare("target", .text, help: "Dockerfile stage to build (default: the last stage)")
    flags.declareBuildOptions()
    flags.declare(
      "secret", .repeated, help: "build secret, as id=NAME,src=FILE or id=NAME,env=VARIABLE")
    flags.declare(
      "env", letter: "e", .repeated, help: "environment variable for the container, as NAME=VALUE")
    flags.declare(
      "port", .text,
      help: "port that the application listens on (default: from the image's EXPOSE)")
    flags.declare(
      "host", .text,
      help: "expose the application with an Ingress for this host name (default: use a NodePort)")
    flags.declare(
      "ephemeral", .boolean,
      help: "deploy an image that declares a VOLUME, although its data is lost at every restart")
    flags.declare(
      "timeout", .duration, default: "2m",
      help: "maximum time to wait for the rollout after the build")
    flags.declareAPIAccessFlags()
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      if let code = runAppAsCompose(values, flags: flags) { return code }
      return runOnEventLoop { loop in
        let directory = try values.optionalOperand()
        guard !directory.isEmpty else {
          throw InvalidFlagError(
            "specify the application's source directory, as in 'keelson app new ./web'")
        }
        var application = try DockerfileAppLauncher(
          directory: directory, values: values, loop: loop)
        try await application.launch()
        return 0
      }
    }
  }
}
