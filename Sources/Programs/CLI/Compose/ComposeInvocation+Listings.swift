import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import JSON
import KubeClient
import KubeClientCore
import Linux
import Objects

extension ComposeInvocation {
  func listContainers() async throws {
    let states = try values.repeatedValues("status") + filterValues(on: "status")
    let known = ["created", "running", "restarting", "exited", "paused", "removing", "dead"]
    guard states.allSatisfy(known.contains) else {
      throw InvalidFlagError("--status: expected created, running, paused, restarting or exited")
    }
    let (access, selected, loader) = try await observedWorkloads()
    var workloads = selected
    if !values.boolean("orphans"), let declared = try loader.loadServicesOfAllProfiles() {
      workloads.removeAll { !$0.belongs(to: declared) }
    }
    let listsAll = values.boolean("all") || !states.isEmpty
    workloads.removeAll { $0.isOneOff && !listsAll && !services.contains($0.objectReference.name) }
    let rows = try await containerRows(of: workloads, by: access) {
      states.isEmpty ? listsAll || !$0.isInactive : states.contains($0.stateName)
    }.map(shorteningID)
    if values.boolean("services") { return printDistinctValues("Service", of: rows) }
    if values.boolean("quiet") { return printDistinctValues("Pod", of: rows) }
    if !values.isGiven("format"), let format = Self.configuredListFormat,
      let lines = try? DockerTable(Container.listColumns, objects: rows).lines(format: format)
    {
      for line in lines { printOutput(line) }
    } else if values.text("format") == "table" {
      printTable(of: rows)
    } else {
      try printContainers(rows, Container.listColumns)
    }
  }

  /// The `psFormat` of the Docker CLI's configuration. It applies only if its fields exist here.
  private static var configuredListFormat: String? {
    let directory =
      Machine.environmentValue("DOCKER_CONFIG")
      ?? Machine.environmentValue("HOME").map { $0 + "/.docker" }
    guard let directory, let bytes = try? Files.read(directory + "/config.json") else { return nil }
    return (try? JSONValue(parsing: bytes))?["psFormat"]?.string?.nonEmpty
  }

  /// Returns the workloads of the named services, or all, including those of `compose run`.
  func observedWorkloads() async throws -> (ProjectClient, [ServiceWorkload], ProjectLoader) {
    var loader = try makeLoader()
    let access = try await makeProjectClient(to: loader.projectName())
    let workloads = try await access.workloads()
    try checkServicesExist(among: workloads, loader, requiresFiles: true)
    return (access, workloads.filter(isSelected), loader)
  }

  func isSelected(_ workload: ServiceWorkload) -> Bool {
    services.isEmpty || workload.belongs(to: services)
  }

  func containerRows(
    of workloads: [ServiceWorkload], by access: ProjectClient,
    where isListed: (Container) -> Bool = { _ in true }
  ) async throws -> [JSONValue] {
    let published = try await access.services()
    return workloads.flatMap { workload in
      workload.currentContainers.filter(isListed).map {
        $0.composePSFields(of: workload, services: published, at: Machine.wallTime())
      }
    }
  }

  func shorteningID(_ row: JSONValue) -> JSONValue {
    guard !values.boolean("no-trunc"), let id = row["ID"]?.string else { return row }
    return row.merging(["ID": .string(String(id.prefix(DockerCompatibility.shortIDLength)))])
  }

  /// Prints rows in the format of `--format`. JSON has one line for each row.
  func printContainers(_ rows: [JSONValue], _ columns: DockerTable.Columns) throws {
    let format = values.text("format")
    let lines =
      try format == "json"
      ? rows.map { $0.text() } : DockerTable(columns, objects: rows).lines(format: format)
    for line in lines { printOutput(line) }
  }

  func printTable(of containers: [JSONValue]) {
    let rows = containers.map { row in
      Container.listColumns.map { row[$0.key]?.string ?? row.at($0.key).text() }
    }
    printOutput(
      TextTable.indented.text([Container.listColumns.map(\.value)] + rows), terminator: "")
  }

  func printLogs() async throws {
    let (access, related, _) = try await observedWorkloads()
    let index = values.integer("index")
    guard index == 0 || services.count == 1 else {
      throw InvalidFlagError("--index needs one service")
    }
    guard !values.isGiven("until") || !values.boolean("follow") else {
      throw InvalidFlagError("--until cannot be combined with --follow")
    }
    @Sendable func isShown(_ container: Container) -> Bool {
      (services.isEmpty || services.contains(container.service))
        && (index == 0 || index == container.number)
    }
    let containers = related.flatMap { $0.containers + $0.stoppedContainers }.filter(isShown)
    guard index == 0 ? !related.isEmpty : !containers.isEmpty else {
      throw CommandError(
        "no matching container in project \(access.name)",
        advice: "list the containers with `keelson compose ps -a`")
    }
    var logs = makeProjectLogs(for: containers, by: access)
    logs.tailLines = try values.tailLineCount()
    logs.sinceTime = try values.nonEmptyText("since").map { try Command.parseTime(since: $0) }?
      .rfc3339
    logs.untilTime = try values.nonEmptyText("until").map {
      try Command.parseTime(since: $0, flag: "until")
    }
    guard values.boolean("follow") else { return try await logs.show(containers) }
    try await ContainerLogFollower(logs, attached: isShown).follow {
      services.isEmpty || services.contains($0.objectReference.name)
    }
  }

  /// Returns a log printer whose prefixes are aligned for these containers.
  func makeProjectLogs(for containers: [Container], by access: ProjectClient) -> ProjectLogs {
    var logs = ProjectLogs(of: [], by: access, output: printLogLine)
    logs.showsTimes = values.boolean("timestamps")
    let width = containers.map(\.shortName.count).max() ?? 0
    logs.prefix = {
      $0.shortName + String(repeating: " ", count: max(0, width - $0.shortName.count)) + "  | "
    }
    if values.boolean("no-log-prefix") { logs.prefix = { _ in "" } }
    return logs
  }

  func listProjects() async throws {
    let (client, parts) = (try makeAPIClient(), try filterValues(on: "name"))
    // Find the projects through their Kubernetes Services. Every Compose service has one, for its
    // DNS name.
    let found = try await client.list(
      "/api/v1/services?labelSelector=\(ComposeMetadata.project),!\(SwarmMetadata.managed)")
    var rows: [JSONValue] = []
    for namespace in Set(found.map(\.namespace)).sorted() {
      let access = ProjectClient(client, name: namespace) { printError($0) }
      let workloads = try await access.workloads()
      let containers = try await containerRows(of: workloads, by: access)
      let counts = Dictionary(
        containers.map { ($0["State"]?.string ?? "", 1) }, uniquingKeysWith: +)
      guard let name = containers.first?["Project"]?.string,
        parts.isEmpty || parts.contains(where: name.contains(bytes:)),
        values.boolean("all") || !workloads.flatMap(\.currentContainers).allSatisfy(\.isInactive)
      else { continue }
      rows.append([
        "Name": .string(name),
        "Status": .string(counts.sorted(by: <).map { "\($0)(\($1))" }.joined(separator: ", ")),
      ])
    }
    try printRows(rows, ["Name": "NAME", "Status": "STATUS"], identifier: "Name")
  }

  func listImages() async throws {
    let access = try await makeProjectClient()
    let rows = try await imageRows(of: access.workloads(services), by: access)
    try printRows(rows, Container.imageColumns, identifier: "ID")
  }

  func printPort() async throws {
    guard values.operands.count == 2, let number = Int64(values.operands[1]) else {
      throw InvalidFlagError(
        "specify a service and its container port, as in 'keelson compose port web 80'")
    }
    let (access, transport) = (try await makeProjectClient(), values.text("protocol").lowercased())
    let ports = try await runningContainers(values.operands[0], by: access)[0].publishedPorts(
      access.services())
    guard let port = ports.first(where: { ($0.target, $0.transport) == (number, transport) }) else {
      throw CommandError("\(values.operands[0]) does not publish the port \(number)/\(transport)")
    }
    printOutput("\(port.address):\(port.published)")
  }

  func listProcesses() async throws {
    let (access, workloads, _) = try await observedWorkloads()
    var rows = [["SERVICE", "#"] + Container.processColumns]
    var failure: (any Error)?
    for workload in workloads {
      for container in workload.currentContainers where container.isRunning {
        do {
          let output = try await RemoteCommand.output(
            of: ["sh", "-c", Container.processListScript], in: access.path(of: container),
            by: access.client)
          rows += Container.processRows(output, at: Machine.wallTime()).map {
            [workload.serviceName, workload.isOneOff ? "-" : "\(container.number)"] + $0
          }
        } catch { failure = error }
      }
    }
    printOutput(TextTable.docker.text(rows), terminator: "")
    if let failure { throw failure }
  }

  private func filterValues(on key: String) throws -> [String] {
    try values.repeatedValues("filter").map {
      guard let value = $0.removingPrefix(key + "=") else {
        throw InvalidFlagError("--filter: expected \(key)=VALUE")
      }
      return value
    }
  }

  private func printRows(_ rows: [JSONValue], _ columns: DockerTable.Columns, identifier: String)
    throws
  {
    if values.boolean("quiet") { return printDistinctValues(identifier, of: rows) }
    if values.text("format") == "json" { return printOutput(JSONValue.array(rows).text()) }
    for line in try DockerTable(columns, objects: rows).lines(format: values.text("format")) {
      printOutput(line)
    }
  }

  private func printDistinctValues(_ field: String, of rows: [JSONValue]) {
    var seen: Set = [""]
    for text in rows.compactMap({ $0[field]?.string }) where seen.insert(text).inserted {
      printOutput(text)
    }
  }
}
