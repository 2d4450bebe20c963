import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import EventLoop
import JSON
import KubeClientCore
import Linux
import Objects

extension ComposeInvocation {
  func exec() async throws {
    guard values.operands.count >= 2 else {
      throw InvalidFlagError("specify a service and a command, as in 'keelson compose exec web sh'")
    }
    let access = try await makeProjectClient()
    let container = try await runningContainers(values.operands[0], by: access, withOneOffs: true)[
      0]
    var exec = DockerCompatibility.ExecOptions(Array(values.operands.dropFirst()))
    (exec.user, exec.directory, exec.isDetached) = (
      values.nonEmptyText("user"), values.nonEmptyText("workdir"), values.boolean("detach")
    )
    exec.environment = environmentAssignments(from: environmentVariables())
    let command = try RemoteCommand(
      client: access.client, hasInput: hasInput, hasTerminal: hasTerminal)
    Machine.exit(try await command.run(exec.arguments, in: access.path(of: container)))
  }

  func attachToContainer() async throws {
    guard values.operands.count == 1 else {
      throw InvalidFlagError("specify one service, as in 'keelson compose attach web'")
    }
    let access = try await makeProjectClient()
    let container = try await runningContainers(values.operands[0], by: access, withOneOffs: true)[
      0]
    let hasInput = container.acceptsInput && !values.boolean("no-stdin")
    let command = try RemoteCommand(
      client: access.client, hasInput: hasInput,
      hasTerminal: hasInput && container.hasTerminal && StandardStream.input.isTerminal)
    Machine.exit(try await command.run([], in: access.path(of: container)))
  }

  func runOneOff() async throws {
    guard let service = values.operands.first else {
      throw InvalidFlagError("specify a service, as in 'keelson compose run web sh'")
    }
    try checkRequestedTerminal()
    let name =
      values.nonEmptyText("name")
      ?? "\(service)-run-\(Hex.zeroPadded(Machine.randomUInt64()).prefix(8))"
    var loader = try makeLoader()
    var project = try loadProject(
      from: &loader, selected: [name], withDependencies: !values.boolean("no-deps")
    ) { document, loader in
      guard document["services"]?[name] == nil else {
        throw InvalidFlagError("--name: \(name) is the name of a service")
      }
      try applyCreationFlags(to: &document, loader)
      try document.addOneOffService(
        named: name, of: service, keepsPorts: values.boolean("service-ports"))
      document = try loader.overridingServices(document, with: oneOffSettings(loader)) {
        $0.name == name
      }
    }
    project.services[project.services.count - 1].awaitsAttach = !values.boolean("detach")
    let serviceLabels = [KubernetesNames.dnsLabel(name)]
    guard try await makeProjectClient().workloads(serviceLabels).isEmpty else {
      throw InvalidFlagError("--name: a container named \(name) already exists")
    }
    var (access, start) = try await prepareClusterAndImages(
      translateToManifests(of: project, loader), loader)
    start.keepRunningServices()
    let remove: @Sendable () async throws -> Void = { [access] in
      try await access.silent.removeServices(serviceLabels, withAnonymousVolumes: true)
    }
    _ = try SignalSource([.interrupt, .terminate], loop: loop) { signal in
      RawTerminal.disable()
      Task(executorPreference: loop) {
        do { try await remove() } catch { printError("Error: \(error)") }
        Machine.exit(128 + signal.number)
      }
    }
    do {
      try await start.run()
      guard !values.boolean("detach") else {
        if values.boolean("rm") { try await access.removeAfterExit(serviceLabels[0]) }
        return printOutput(name)
      }
      let code = try await attach(to: serviceLabels, by: access)
      if values.boolean("rm") { try await remove() }
      Machine.exit(code)
    } catch {
      if values.boolean("rm") { try await remove() }
      throw error
    }
  }

  /// Attaches to the container of a one-off service, and returns the container's exit code.
  private func attach(to service: [String], by access: ProjectClient) async throws -> Int32 {
    guard let workload = try await access.workloads(service).first,
      let container = workload.containers.first
    else {
      throw CommandError("the container was deleted before it started")
    }
    let command = try RemoteCommand(
      client: access.client, hasInput: hasInput, hasTerminal: hasTerminal)
    // The hooks cannot fail the command, because they are killed when the container exits.
    let hooks = Task(executorPreference: loop) {
      do { try await access.runPostStartHooks(of: service[0], except: []) } catch {
        printError("warning: \(error)")
      }
    }
    defer { hooks.cancel() }
    _ = try await command.run([], in: access.path(of: container))
    return Int32(clamping: try await access.waitForExitCode(of: workload))
  }

  private func oneOffSettings(_ loader: ProjectLoader) throws -> JSONValue {
    let variables = try values.repeatedValues("env-from-file").flatMap(loader.assignments(inFile:))
    let hasEntrypoint = values.isGiven("entrypoint")
    let settings = JSONValue.omittingEmpty([
      "entrypoint": hasEntrypoint ? .string(values.text("entrypoint")) : .null,
      "environment": .stringArray(variables + environmentAssignments(from: loader.environment)),
      "user": .optionalString(values.nonEmptyText("user")),
      "working_dir": .optionalString(values.nonEmptyText("workdir")),
      "volumes": .stringArray(values.repeatedValues("volume") + values.repeatedValues("volumes")),
      "cap_add": .stringArray(values.repeatedValues("cap-add")),
      "cap_drop": .stringArray(values.repeatedValues("cap-drop")),
      "container_name": .optionalString(values.nonEmptyText("name")),
      "ports": .stringArray(values.repeatedValues("publish")),
      "labels": .stringArray(values.repeatedValues("label")),
      "tty": .bool(hasTerminal), "stdin_open": .bool(values.boolean("interactive")),
    ])
    let command = Array(values.operands.dropFirst())
    return command.isEmpty && !hasEntrypoint
      ? settings : settings.merging(["command": .stringArray(command)])
  }

  private func checkRequestedTerminal() throws {
    let isRequested =
      values.isGiven("tty") && values.boolean("tty")
      || ["no-tty", "no-TTY"].contains { values.isGiven($0) && !values.boolean($0) }
    guard isRequested, hasInput, !StandardStream.input.isTerminal else { return }
    throw CommandError(
      "cannot attach stdin to a TTY-enabled container because stdin is not a terminal",
      advice: "omit --tty, or pass -T")
  }

  private var hasInput: Bool { values.boolean("interactive") && !values.boolean("detach") }

  private var hasTerminal: Bool {
    hasInput && values.boolean("tty") && !values.boolean("no-tty") && !values.boolean("no-TTY")
      && StandardStream.input.isTerminal && StandardStream.output.isTerminal
  }

  private func environmentAssignments(from environment: [String: String]) -> [String] {
    values.repeatedValues("env").compactMap { text in
      text.contains(byte: "=") ? text : environment[text].map { "\(text)=\($0)" }
    }
  }

  /// Returns the service's running containers, or the one that `--index` selects. Throws if there
  /// are none. The containers of `compose run` have no index, and come last.
  func runningContainers(_ service: String, by access: ProjectClient, withOneOffs: Bool = false)
    async throws -> [Container]
  {
    let (name, index) = (KubernetesNames.dnsLabel(service), values.integer("index"))
    let related = try await access.workloads().filter { $0.belongs(to: [name]) }
    let own = related.filter { $0.objectReference.name == name }
    let oneOffs = related.filter { $0.objectReference.name != name && withOneOffs && index == 0 }
    let selected = (own + oneOffs).flatMap(\.currentContainers).filter {
      $0.isRunning && !$0.isTerminating && (index == 0 || index == $0.number)
    }
    guard !selected.isEmpty else {
      throw CommandError(
        "service \"\(service)\" is not running" + (index == 0 ? "" : " container #\(index)"),
        advice: "list the containers with `keelson compose ps`")
    }
    return selected
  }
}
