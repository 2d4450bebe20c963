import Base
import CommandKit

/// The Compose commands for containers that already exist.
extension Command {
  static let composeContainerVerbs = [
    composeExec, composeOneOff, composeStop, composeStart, composeRestart, composeKill,
    composeRemove, composeCopy,
  ]

  private static let composeExec = composeSubcommand(
    "exec", "Run a command in a service's container.", operands: "SERVICE COMMAND [ARG...]"
  ) { flags in
    flags.declareProcessOptions()
    flags.declareIndexFlag()
  } run: {
    try await $0.exec()
  }

  private static let composeOneOff = composeSubcommand(
    "run", "Run a command in a new container of a service.", operands: "SERVICE [COMMAND [ARG...]]"
  ) { flags in
    flags.declareProcessOptions()
    flags.declareCreationOptions()
    flags.declare("rm", .boolean, help: "remove the container when it exits")
    flags.declare("name", .text, help: "name of the new container")
    flags.declare("entrypoint", .text, help: "entrypoint to use instead of the image's")
    flags.declare("volume", letter: "v", .repeated, help: "additional mount, as SOURCE:TARGET")
    flags.declare("volumes", .repeated, help: "the same as --volume")
    flags.declare(
      "env-from-file", .repeated, help: "file with environment variables for the container")
    flags.declare("cap-add", .repeated, help: "Linux capability to add")
    flags.declare("cap-drop", .repeated, help: "Linux capability to drop")
    flags.declare("publish", letter: "p", .repeated, help: "port to publish, as HOST:CONTAINER")
    flags.declare("service-ports", letter: "P", .boolean, help: "publish the service's ports")
    flags.declare("label", letter: "l", .repeated, help: "additional label, as NAME=VALUE")
  } run: {
    try await $0.runOneOff()
  }

  private static let composeStop = composeSubcommand(
    "stop", "Stop services, and keep their volumes."
  ) {
    $0.declareGracePeriod()
    $0.declareConfirmationFlag()
  } run: {
    try await $0.stopServices()
  }

  private static let composeStart = composeSubcommand("start", "Start stopped services.") { flags in
    flags.declare("wait", .boolean, help: "exit when all services are running or healthy")
    flags.declareWaitTimeout()
  } run: {
    try await $0.startServices()
  }

  private static let composeRestart = composeSubcommand(
    "restart", "Restart the services' containers."
  ) { flags in
    flags.declareGracePeriod()
    flags.declare("no-deps", .boolean, help: "do not restart dependent services")
    flags.declareConfirmationFlag()
  } run: {
    try await $0.restartServices()
  }

  private static let composeKill = composeSubcommand(
    "kill", "Kill the containers, or send them a signal."
  ) {
    $0.declare("signal", letter: "s", .text, default: "SIGKILL", help: "signal to send")
    $0.declare(
      "remove-orphans", .boolean,
      help: "also kill services that are not defined in the Compose file")
    $0.declareConfirmationFlag()
  } run: {
    try await $0.killContainers()
  }

  private static let composeRemove = composeSubcommand("rm", "Remove stopped services.") { flags in
    flags.declare("force", letter: "f", .boolean, help: "do not ask for confirmation")
    flags.declare("stop", letter: "s", .boolean, help: "also remove running services")
    flags.declare("volumes", letter: "v", .boolean, help: "also delete their anonymous volumes")
    flags.declareConfirmationFlag()
  } run: {
    try await $0.removeStoppedContainers()
  }

  private static let composeCopy = composeSubcommand(
    "cp", "Copy files to or from a container.", operands: "[SERVICE:]SOURCE [SERVICE:]TARGET"
  ) { flags in
    flags.declareIndexFlag()
    flags.declare("all", .boolean, help: "include the containers of `run`")
    flags.declare("archive", letter: "a", .boolean, help: "keep the owners of the files")
    flags.declare("follow-link", letter: "L", .boolean, help: "follow symbolic links in the source")
  } run: {
    try await $0.copyFiles()
  }
}

extension FlagSet {
  fileprivate mutating func declareProcessOptions() {
    declare("detach", letter: "d", .boolean, help: "run the command in the background")
    declare("env", letter: "e", .repeated, help: "environment variable, as NAME or NAME=VALUE")
    declare("user", letter: "u", .text, help: "user to run as, as USER[:GROUP]")
    declare("workdir", letter: "w", .text, help: "working directory of the command")
    declare("interactive", letter: "i", .boolean, default: "true", help: "pass standard input")
    declare("tty", letter: "t", .boolean, default: "true", help: "use a terminal if this is one")
    declare("no-tty", letter: "T", .boolean, help: "do not allocate a terminal")
    declare("no-TTY", .boolean, help: "the same as --no-tty")
  }

  /// Declares the flags that `up` and `run` share.
  mutating func declareCreationOptions() {
    declareImageOptions()
    declare("no-deps", .boolean, help: "do not start the dependencies of the specified services")
    declare(
      "remove-orphans", .boolean, help: "remove services that are not defined in the Compose file")
    declare(
      "skip-docker-socket", .boolean, help: "start services without their mounts of docker.sock")
    declare(
      "volume-size", .text, help: "size of each volume (default: as large as the disk allows)")
    declareNodeFlag()
    declareWaitTimeout()
  }

  mutating func declareNodeFlag() {
    declare("node", .text, help: "node to run all pods on (default: the node on this host)")
  }

  mutating func declareIndexFlag() {
    declare("index", .integer, help: "number of the replica, starting at 1")
  }

  mutating func declareGracePeriod() {
    declare(
      "timeout", letter: "t", .integer,
      help: "seconds before a container is killed (default: stop_grace_period)")
  }

  fileprivate mutating func declareWaitTimeout() {
    declare(
      "wait-timeout", .text, default: "10m",
      help: "how long to wait for each service, such as 90s or 5m")
  }
}
