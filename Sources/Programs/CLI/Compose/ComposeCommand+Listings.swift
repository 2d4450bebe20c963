import Base
import ClusterCore
import CommandKit
import JSON

/// The Compose commands that only print.
extension Command {
  static let composeListingVerbs = [
    composeList, composeLogs, composeProjects, composeTop, composePort, composeImages,
    composeVersion,
  ]

  private static let composeList = composeSubcommand("ps", "List the project's containers.") {
    flags in
    flags.declare(
      "all", letter: "a", .boolean, help: "also list stopped containers, and those of `run`")
    flags.declareListingFlags(of: "pod names")
    flags.declare("services", .boolean, help: "print only service names")
    flags.declare(
      "status", .repeated, help: "state to list: created, running, paused, restarting or exited")
    flags.declare("filter", .repeated, help: "the same as --status, written as status=STATE")
    flags.declare("no-trunc", .boolean, help: "print complete IDs")
    flags.declare(
      "orphans", .boolean, default: "true", help: "list services that are not in the Compose file")
  } run: {
    try await $0.listContainers()
  }

  private static let composeLogs = composeSubcommand("logs", "Print the container logs.") { flags in
    flags.declare(
      "follow", letter: "f", .boolean, help: "stream the logs until all containers have exited")
    flags.declare(
      "tail", letter: "n", .text, default: "all",
      help: "number of lines to show from the end of each log, or \"all\"")
    flags.declare(
      "since", .text, help: "show logs since a time (2026-01-02T13:23:37Z) or a duration (42m)")
    flags.declare("until", .text, help: "show logs before a time or a duration, as for --since")
    flags.declareIndexFlag()
    flags.declareLogFormat(timestampsLetter: "t")
  } run: {
    try await $0.printLogs()
  }

  private static let composeProjects = composeSubcommand(
    "ls", "List the running projects.", operands: ""
  ) { flags in
    flags.declare("all", letter: "a", .boolean, help: "also list stopped projects")
    flags.declare("filter", .repeated, help: "part of the project name, written as name=TEXT")
    flags.declareListingFlags(of: "project names")
  } run: {
    try await $0.listProjects()
  }

  private static let composeTop = composeSubcommand("top", "List the containers' processes.") { _ in
  } run: {
    try await $0.listProcesses()
  }

  private static let composePort = composeSubcommand(
    "port", "Print the host address of a published port.", operands: "SERVICE PORT"
  ) { flags in
    flags.declareIndexFlag()
    flags.declare("protocol", .text, default: "tcp", help: "tcp, udp or sctp")
  } run: {
    try await $0.printPort()
  }

  private static let composeImages = composeSubcommand("images", "List the containers' images.") {
    $0.declareListingFlags(of: "digests")
  } run: {
    try await $0.listImages()
  }

  private static let composeVersion = composeSubcommand(
    "version", "Print the version.", operands: ""
  ) { flags in
    flags.declare("short", .boolean, help: "print only the version number")
    flags.declare(
      "format", letter: "f", .text, default: "pretty", help: "output format: pretty or json")
  } run: { call in
    let version = ProductVersion.text
    let texts = [
      "pretty": "Keelson Compose version \(version)",
      "json": (["version": .string(version)] as JSONValue).text(),
    ]
    guard let text = texts[call.values.text("format")] else {
      throw InvalidFlagError("--format: expected pretty or json")
    }
    printOutput(call.values.boolean("short") ? version : text)
  }
}

extension FlagSet {
  fileprivate mutating func declareListingFlags(of identifiers: String) {
    declare("quiet", letter: "q", .boolean, help: "print only \(identifiers)")
    declare("format", .text, default: "table", help: "output format: table, json or a Go template")
  }

  mutating func declareLogFormat(timestampsLetter: Character? = nil) {
    declare("timestamps", letter: timestampsLetter, .boolean, help: "show timestamps")
    declare("no-color", .boolean, help: "ignored; the output is never colored")
    declare("no-log-prefix", .boolean, help: "do not prefix lines with the container name")
  }
}
