import Base
import CommandKit

extension Command {
  static let compose = Command(
    CommandTable(
      program: "keelson compose", summary: "Run the services of a compose file.",
      rows: [composeUp, composeDown, composeList, composeLogs, composeBuild, composeConfig],
      substitutes: [
        "exec": "`kubectl exec -it -n PROJECT $(keelson compose ps -q SERVICE) -- COMMAND`",
        "run": "`up --exit-code-from SERVICE SERVICE`, or `kubectl exec` for another command",
        "restart": "`up -d --force-recreate --no-deps SERVICE`",
        "pull": "`pull_policy: always` in the file, and `up -d --force-recreate`",
        "stop": "`down`, which keeps only named volumes and bind mounts", "start": "`up -d`",
      ]),
    name: "compose", arrange: withVerbFirst)

  private static let composeUp = composeVerb("up", "Start the services, or update them.") { flags in
    flags.declare("detach", letter: "d", .boolean, help: "return once all have started")
    flags.declare("wait", .boolean, help: "return once all are healthy")
    flags.declare("abort-on-container-exit", .boolean, help: "remove all once a container exits")
    flags.declare(
      "exit-code-from", .text, help: "remove all once this service exits, with its code")
    flags.declare("dry-run", .boolean, help: "print the objects, and ask no cluster")
    flags.declare("build", .boolean, help: "build images even if they were built before")
    flags.declare("no-build", .boolean, help: "build no image")
    flags.declare("quiet-pull", .boolean, help: "accepted: pulls print no progress")
    flags.declare("no-deps", .boolean, help: "leave out what the named services depend on")
    flags.declare("force-recreate", .boolean, help: "replace unchanged containers too")
    flags.declare("remove-orphans", .boolean, help: "remove services that the files no longer have")
    flags.declare("scale", .repeated, help: "SERVICE=COUNT, in place of the file's number")
    flags.declare("node", .text, help: "the node of all pods (default the one on this host)")
    flags.declare("volume-size", .text, default: "10Gi", help: "the size of new volumes")
    flags.declare("wait-timeout", .text, default: "10m", help: "how long each step may take")
  } run: {
    try await $0.up()
  }

  private static let composeDown = composeVerb(
    "down", "Remove the services and their anonymous volumes."
  ) { flags in
    flags.declare(
      "volumes", letter: "v", .boolean, help: "also delete the named volumes that the files declare"
    )
    flags.declare(
      "remove-orphans", .boolean, help: "also remove services that the files do not declare")
  } run: {
    try await $0.down()
  }

  private static let composeList = composeVerb("ps", "List the containers.") { flags in
    flags.declare("all", letter: "a", .boolean, help: "accepted: those that ended are always shown")
    flags.declare("quiet", letter: "q", .boolean, help: "print only the pods' names")
  } run: {
    try await $0.list()
  }

  private static let composeLogs = composeVerb("logs", "Print what the containers say.") { flags in
    flags.declare("follow", letter: "f", .boolean, help: "go on until all containers have ended")
    flags.declare("tail", letter: "n", .text, default: "all", help: "the last lines of each log")
    flags.declare("timestamps", letter: "t", .boolean, help: "print each line's time")
    flags.declare("no-color", .boolean, help: "accepted: there are no colours")
    flags.declare("no-log-prefix", .boolean, help: "leave the pods' names out")
  } run: {
    try await $0.logs()
  }

  private static let composeBuild = composeVerb("build", "Build the services' images.") { flags in
    flags.declare("no-cache", .boolean, help: "accepted: builds have no cache")
    flags.declare("pull", .boolean, help: "accepted: builds always pull their base images")
  } run: {
    try await $0.build()
  }

  private static let composeConfig = composeVerb("config", "Print the files, merged.") { flags in
    flags.declare("quiet", letter: "q", .boolean, help: "only check them")
    flags.declare("services", .boolean, help: "print only the services' names")
    flags.declare("format", .text, default: "yaml", help: "yaml or json")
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
      flags.declare("file", letter: letter, .repeated, help: "a compose file; later ones override")
      flags.declare("project-name", letter: "p", .text, help: "its name (default the folder's)")
      flags.declare("project-directory", .text, help: "the folder where relative paths start")
      flags.declare("env-file", .repeated, help: "a file of variables (default .env)")
      flags.declare("profile", .repeated, help: "a profile whose services count too")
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
