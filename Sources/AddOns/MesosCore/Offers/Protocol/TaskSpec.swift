import Base
import JSON

/// The program of a task, and the resources that it gets.
struct TaskSpec {
  let resources: OfferResources
  let image: String?
  let alwaysPulls: Bool
  /// If the command is empty, the image's entry point runs.
  let command: [String]
  let arguments: [String]
  let environment: [(name: String, value: String)]
  let graceSeconds: Int64

  /// The fields that are rejected, because a task that uses them would not run as intended.
  private static let unsupported = [
    "executor", "health_check", "check", "max_completion_time", "limits", "command.uris",
    "container.volumes", "container.linux_info", "container.rlimit_info",
    "container.docker.port_mappings", "container.docker.privileged", "container.docker.parameters",
    "container.mesos.image.appc",
  ]

  init(_ task: MessageField) throws(SchedulerCallError) {
    try Self.checkSupport(of: task)
    resources = try OfferResources(list: task["resources"])
    guard resources != .zero else { throw task["resources"].error("must request cpus or mem") }

    let docker = task["container"]["docker"]
    let images = [docker["image"], task["container"]["mesos"]["image"]["docker"]["name"]]
    image = try images.first(where: \.isSet)?.string()
    alwaysPulls = docker["force_pull_image"].isSet
    (command, arguments) = try Self.commandLine(task["command"], isDocker: docker.isSet)
    environment = try task["command"]["environment"]["variables"].readRepeated().map {
      variable throws(SchedulerCallError) in
      (try variable["name"].readName(), try variable["value"].string())
    }
    let grace = task["kill_policy"]["grace_period"]["nanoseconds"]
    let seconds = grace.isSet ? try grace.readNumber() / 1e9 : 3
    // Use at least one second. With a grace period of 0, a pod's capacity would count as free while
    // the pod is still running.
    graceSeconds = Int64(min(max(seconds.rounded(.up), 1), Double(OfferLimits.secondsMax)))
  }

  private static func checkSupport(of task: MessageField) throws(SchedulerCallError) {
    for path in unsupported {
      let field = path.split(byte: ".").reduce(task) { $0[String($1)] }
      if field.isSet {
        throw field.error("is not supported; run 'keelson help offers' for details")
      }
    }
    let user = task["command"]["user"]
    if user.isSet, user.value != "root" {
      throw user.error("must be root or unset; to run as another user, set USER in the image")
    }
  }

  private static func commandLine(_ command: MessageField, isDocker: Bool)
    throws(SchedulerCallError)
    -> ([String], [String])
  {
    let program = command["value"]
    guard command["shell"].value == false else { return (["sh", "-c", try program.string()], []) }
    let words = try command["arguments"].readRepeated().map { word throws(SchedulerCallError) in
      try word.string()
    }
    guard program.isSet else { return ([], words) }
    // For a Docker container, the program and its arguments are all passed to the image's entry
    // point. For a Mesos container, the arguments are the complete argv, including the program
    // name.
    return isDocker
      ? ([], [try program.string()] + words) : ([try program.string()], Array(words.dropFirst()))
  }
}
