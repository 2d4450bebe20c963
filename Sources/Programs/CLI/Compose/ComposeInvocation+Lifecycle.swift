import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import KubeClientCore
import Linux
import Objects

extension ComposeInvocation {
  func stopServices() async throws {
    let (access, workloads) = try await selectedWorkloads()
    try await stop(workloads, by: access)
  }

  private func stop(_ workloads: [ServiceWorkload], by access: ProjectClient) async throws {
    let (removed, kept) = (
      workloads.filter(\.isAutoRemoved), workloads.filter { !$0.isAutoRemoved }
    )
    try confirmFileLoss(of: kept)
    if !removed.isEmpty { try await access.removeServices(removed.map(\.objectReference.name)) }
    try await access.stop(kept)
  }

  func setPaused(_ isPaused: Bool) async throws {
    let (access, workloads) = try await selectedWorkloads()
    for workload in workloads {
      // `unpause` does not rely on the annotation alone, which a lost connection can leave unset.
      for container in workload.currentContainers where container.isRunning {
        try await access.setPaused(isPaused, container)
      }
    }
  }

  func waitForExits() async throws {
    guard !services.isEmpty else {
      throw InvalidFlagError("specify a service, as in 'keelson compose wait tests'")
    }
    let (access, _) = try await selectedWorkloads()
    let exits = try await access.waitForExits(of: services)
    guard let code = exits.last?.exitCode else {
      throw CommandError("there is no container to wait for", advice: "run `keelson compose up -d`")
    }
    for exit in exits {
      printOutput(
        "container \"\(exit.container.id)\" exited with status code \(exit.exitCode ?? 0)")
    }
    if values.boolean("down-project") {
      try await forwarded(to: .composeDown, adding: ["--remove-orphans"]).down()
    }
    Machine.exit(Int32(clamping: code))
  }

  func startServices() async throws {
    var (access, workloads) = try await selectedWorkloads()
    access.timeout = try waitTimeout()
    guard !workloads.isEmpty else {
      throw CommandError("there is no container to start", advice: "run `keelson compose up -d`")
    }
    let all = try await access.workloads()
    for other in ServiceWorkload.groupedByStartOrder(all).joined().reversed() {
      let isNeeded = workloads.contains { $0.dependencies[other.objectReference.name] != nil }
      if isNeeded, !workloads.contains(where: { $0.objectReference == other.objectReference }) {
        workloads.append(other)
      }
    }
    try await access.start(workloads, among: all)
    try await access.restartDependents(since: all)
    for workload in workloads { try workload.checkNoExitedReplica() }
    if values.boolean("wait") { try await access.awaitHealth(of: workloads) }
  }

  func restartServices() async throws {
    let (access, workloads) = try await selectedWorkloads()
    try confirmFileLoss(of: workloads)
    let before = try await access.workloads()
    try await access.restart(workloads)
    if values.boolean("no-deps") { return }
    try await access.restartDependents(since: before, includingExited: true)
  }

  func killContainers() async throws {
    var (access, workloads) = try await selectedWorkloads(
      withOneOffs: true, withOrphans: values.boolean("remove-orphans"))
    access.hooks = nil
    var exec = DockerCompatibility.ExecOptions([])
    exec.signal = values.text("signal").uppercased()
    if ["SIGKILL", "KILL", "9"].contains(exec.signal) {
      access.graceSeconds = 0
      return try await stop(workloads, by: access)
    }
    for container in workloads.flatMap(\.containers) where container.isRunning {
      _ = try await RemoteCommand.output(
        of: exec.arguments, in: access.path(of: container), by: access.client)
    }
  }

  func removeStoppedContainers() async throws {
    let (access, workloads) = try await selectedWorkloads(withOneOffs: true)
    let removed = workloads.filter { !$0.isActive || values.boolean("stop") }
    guard !removed.isEmpty else { return printError("No stopped containers") }
    if !values.boolean("force") {
      let volumes = values.boolean("volumes") ? " with their anonymous volumes" : ""
      try requireConfirmation(
        "this command", which: "removes " + removed.map(\.name).joined(separator: ", ") + volumes,
        flag: "--force")
    }
    try await access.removeServices(
      removed.map(\.objectReference.name), withAnonymousVolumes: values.boolean("volumes"))
  }

  /// Asks before it stops containers that then lose their files, unlike in Docker.
  private func confirmFileLoss(of workloads: [ServiceWorkload]) throws {
    for workload in workloads { try workload.checkStopPreservesVolumes() }
    let losses = workloads.filter { $0.isActive && !$0.keepsFiles }.map {
      "the files of \($0.name) that are not in volumes or bind mounts"
    }
    try values.confirmDestruction(of: losses, by: "this command")
  }

  /// Returns the workloads of the named services, or else of those that the files declare.
  private func selectedWorkloads(withOneOffs: Bool = false, withOrphans: Bool = false) async throws
    -> (ProjectClient, [ServiceWorkload])
  {
    var loader = try makeLoader()
    var access = try await makeClientForWriting(to: loader.projectName())
    access.hooks = try loader.loadHooks()
    let workloads = try await access.workloads()
    try checkServicesExist(among: workloads, loader, requiresFiles: false)
    let declared = try loader.loadDeclaredNames()?.services.map(KubernetesNames.dnsLabel)
    let selected = workloads.filter {
      if services.contains($0.objectReference.name) { return true }
      if $0.isOneOff { return withOneOffs && (services.isEmpty || $0.belongs(to: services)) }
      return services.isEmpty
        && (withOrphans || declared?.contains($0.objectReference.name) != false)
    }
    return (access, selected)
  }

  /// Throws if a named service has no container and is in no profile of the files. With
  /// `requiresFiles`, any name is accepted if the command has no file.
  func checkServicesExist(
    among workloads: [ServiceWorkload], _ loader: ProjectLoader, requiresFiles: Bool
  ) throws {
    let missing = values.operands.filter { name in
      !workloads.contains { $0.belongs(to: [KubernetesNames.dnsLabel(name)]) }
    }
    guard !missing.isEmpty else { return }
    let declared = try loader.loadServicesOfAllProfiles()
    guard declared != nil || !requiresFiles,
      let name = missing.first(where: { declared?.contains(KubernetesNames.dnsLabel($0)) != true })
    else { return }
    throw CommandError(
      "no such service: \(name)", advice: "list the services with `keelson compose ps -a`")
  }
}
