import Base
import CommandKit
import Docker
import DockerCore
import KubeClientCore
import Objects

extension ComposeInvocation {
  func stopServices() async throws {
    let (access, workloads) = try await selectedWorkloads()
    try warnBeforeStop(of: workloads)
    try await access.stop(workloads)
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
    try warnBeforeStop(of: workloads)
    let before = try await access.workloads()
    try await access.restart(workloads)
    if values.boolean("no-deps") { return }
    try await access.restartDependents(since: before, includingExited: true)
  }

  func killContainers() async throws {
    var (access, workloads) = try await selectedWorkloads()
    var exec = DockerCompatibility.ExecOptions([])
    exec.signal = values.text("signal").uppercased()
    if ["SIGKILL", "KILL", "9"].contains(exec.signal) {
      access.graceSeconds = 0
      try warnBeforeStop(of: workloads)
      return try await access.stop(workloads)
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

  /// Warns about the containers that lose their files when stopped, unlike in Docker.
  private func warnBeforeStop(of workloads: [ServiceWorkload]) throws {
    for workload in workloads { try workload.checkStopPreservesVolumes() }
    for workload in workloads where workload.isActive && !workload.keepsFiles {
      printError("warning: \(workload.name) keeps only the files in volumes and bind mounts")
    }
  }

  /// Returns the workloads of the named services, or else of those that the files declare.
  private func selectedWorkloads(withOneOffs: Bool = false) async throws -> (
    ProjectClient, [ServiceWorkload]
  ) {
    var loader = try makeLoader()
    let access = try await makeClientForWriting(to: loader.projectName())
    let workloads = try await access.workloads(services)
    let declared = try loader.loadDeclaredNames()?.services.map(KubernetesNames.dnsLabel)
    for name in services
    where declared?.contains(name) != true
      && !workloads.contains(where: { $0.objectReference.name == name })
    {
      throw CommandError(
        "no such service: \(name)", advice: "list the services with `keelson compose ps`")
    }
    let selected = workloads.filter {
      !services.isEmpty
        || ($0.isOneOff ? withOneOffs : declared?.contains($0.objectReference.name) != false)
    }
    return (access, selected)
  }
}
