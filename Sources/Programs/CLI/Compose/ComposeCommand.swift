import Base
import CommandKit

extension Command {
  static let compose = Command(
    CommandTable(
      program: "keelson compose", summary: "Run an application from a Docker Compose file.",
      rows: [composeUp, composeDown, composeList, composeLogs, composeBuild, composeConfig],
      substitutes: [
        "exec": "`kubectl exec -it -n PROJECT $(keelson compose ps -q SERVICE) -- COMMAND`",
        "run": "`up --exit-code-from SERVICE SERVICE`, or `kubectl exec` for another command",
        "restart": "`up -d --force-recreate --no-deps SERVICE`",
        "pull": "`pull_policy: always` in the file, and `up -d --force-recreate`",
        "stop": "`down`, which keeps only named volumes and bind mounts", "start": "`up -d`",
      ]),
    name: "compose", arrange: withVerbFirst)

  private static let composeUp = composeVerb(
    "up", "Create or update the services in a Compose file, and start them."
  ) { flags in
    flags.declare(
      "detach", letter: "d", .boolean,
      help: "exit when all services have started, and leave them running")
    flags.declare(
      "wait", .boolean, help: "exit when all services are healthy, and leave them running")
    flags.declare(
      "abort-on-container-exit", .boolean, help: "remove all services when any container exits")
    flags.declare(
      "exit-code-from", .text,
      help: "remove all services when this service exits, and return its exit code")
    flags.declare(
      "dry-run", .boolean, help: "print the Kubernetes manifests without contacting a cluster")
    flags.declare("build", .boolean, help: "build images even if they were built before")
    flags.declare("no-build", .boolean, help: "do not build images")
    flags.declare("quiet-pull", .boolean, help: "ignored; image pulls never print progress")
    flags.declare(
      "no-deps", .boolean, help: "do not start the dependencies of the specified services")
    flags.declare(
      "force-recreate", .boolean, help: "recreate containers even if they have not changed")
    flags.declare(
      "remove-orphans", .boolean, help: "remove services that are not defined in the Compose file")
    flags.declare(
      "scale", .repeated, help: "number of replicas, as SERVICE=COUNT; overrides the Compose file")
    flags.declare("node", .text, help: "node to run all pods on (default: the node on this host)")
    flags.declare("volume-size", .text, default: "10Gi", help: "size of each new volume")
    flags.declare(
      "wait-timeout", .text, default: "10m",
      help: "how long to wait for each image build and for each service to start, "
        + "such as 90s or 5m")
  } run: {
    try await $0.up()
  }

  private static let composeDown = composeVerb(
    "down", "Remove the services and their anonymous volumes."
  ) { flags in
    flags.declare(
      "volumes", letter: "v", .boolean,
      help: "also delete the named volumes declared in the Compose file"
    )
    flags.declare(
      "remove-orphans", .boolean,
      help: "also remove services that are not defined in the Compose file")
  } run: {
    try await $0.down()
  }

  private static let composeList = composeVerb("ps", "List the project's containers.") { flags in
    flags.declare(
      "all", letter: "a", .boolean, help: "ignored; exited containers are always listed")
    flags.declare("quiet", letter: "q", .boolean, help: "print only pod names")
  } run: {
    try await $0.list()
  }

  private static let composeLogs = composeVerb("logs", "Print the container logs.") { flags in
    flags.declare(
      "follow", letter: "f", .boolean, help: "stream the logs until all containers have exited")
    flags.declare(
      "tail", letter: "n", .text, default: "all",
      help: "number of lines to show from the end of each log, or \"all\"")
    flags.declare("timestamps", letter: "t", .boolean, help: "show timestamps")
    flags.declare("no-color", .boolean, help: "ignored; the output is never colored")
    flags.declare("no-log-prefix", .boolean, help: "do not prefix lines with the pod name")
  } run: {
    try await $0.logs()
  }

  private static let composeBuild = composeVerb("build", "Build the services' images.") { flags in
    flags.declare("no-cache", .boolean, help: "ignored; builds never use a cache")
    flags.declare("pull", .boolean, help: "ignored; builds always pull their base images")
  } run: {
    try await $0.build()
  }

  private static let composeConfig = composeVerb(
    "config", "Validate and print the merged Compose configuration."
  ) { flags in
    flags.declare(
      "quiet", letter: "q", .boolean, help: "only validate the configuration; do not print it")
    flags.declare("services", .boolean, help: "print only service names")
    flags.declare("format", .text, default: "yaml", help: "output format: yaml or json")
  } run: {
    try $0.config()
  }

  private static func composeVerb(
    _ name: String, _ summary: String, declare: @escaping @Sendable (inout FlagSet) -> Void,
    run: @escaping @Sendable (ComposeRun) async throws -> Void
  ) -> Command {
    Command(name, summary: summary) {
      var flags = FlagSet(command: "keelson compose \(name)", operands: "[SERVICE...]")
      declare(&flags)
      let letter: Character? = name == "logs" ? nil : "f"
      flags.declare(
        "file", letter: letter, .repeated,
        help: "path of a Compose file; later files override earlier ones")
      flags.declare(
        "project-name", letter: "p", .text,
        help: "project name (default: the name of the project directory)")
      flags.declare(
        "project-directory", .text, help: "base directory for relative paths in the Compose file")
      flags.declare("env-file", .repeated, help: "file with environment variables (default .env)")
      flags.declare("profile", .repeated, help: "Compose profile to enable")
      flags.declareAPIAccess()
      return flags
    } run: { flags, arguments in
      runCommand(flags, arguments) { values in
        onLoop { loop in
          try await run(ComposeRun(values: values, loop: loop))
          return 0
        }
      }
    }
  }

  /// Docker's users write the project's flags before the verb, where `-f` always names a file.
  private static func withVerbFirst(_ arguments: [String]) -> [String] {
    var rest = arguments[...]
    var flags: [String] = []
    while let word = rest.popFirst() {
      guard word.hasPrefix("-") else { return [word] + flags + rest }
      flags.append(word == "-f" ? "--file" : word)
      if word != "--dry-run", !word.contains(byte: "="), let value = rest.popFirst() {
        flags.append(value)
      }
    }
    return arguments
  }
}
