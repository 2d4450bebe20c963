import Base
import EtcdAPI
import EventLoop
import Linux
import Node
import NodeAgent
import Reconcilers
import Registry
import StoreClient

/// Brings a cluster up, or what is missing of it.
struct ClusterStart {
  let folder: ClusterFolder
  let loop: EventLoop
  let wishes: ClusterWishes
  let steps: Steps

  private static let storeLimit = Duration.seconds(30)
  private static let nodesLimit = Duration.seconds(20)
  private static let componentsLimit = Duration.seconds(20)

  /// The plan that runs now.
  func run() async throws -> ClusterPlan {
    try preflight()
    try checkSchedulerFile()
    let lock = try takeLock()
    let earlier = try ClusterPlan.read(folder)
    let plan = try ClusterPlanning(folder: folder, wishes: wishes, steps: steps).plan(from: earlier)
    try prepare(plan, isNew: earlier == nil)
    if let earlier { try endOutdated(from: earlier, to: plan) }
    try await startSupervisor(plan)
    try await awaitStore(plan)
    try await ClusterRolesUpdate(plan: plan, folder: folder, loop: loop, steps: steps).run()
    try await makeNamespaces(plan)
    try await awaitNodes(plan)
    try await awaitComponents(plan)
    try await awaitAPIServers(plan)
    try await awaitNetwork(plan)
    // One that was being killed when it was first looked at is gone by now; what it left running is
    // taken over.
    if try !ClusterProcesses(folder: folder).isSupervised() { try await startSupervisor(plan) }
    try lock.unlock()
    return plan
  }

  // MARK: - Before anything is touched

  private func checkSchedulerFile() throws {
    guard Files.exists(folder.schedulerFile) else { return }
    do {
      _ = try SchedulerConfiguration(file: folder.schedulerFile)
    } catch {
      throw UpFailure(error.message, advice: "correct the file, or remove it")
    }
  }

  private func preflight() throws {
    let searchPath = Machine.environmentValue("PATH") ?? "/usr/bin:/bin"
    let needed = [("sh", "dash"), ("sleep", "coreutils")]
    let missing = needed.filter { Process.find($0.0, path: searchPath) == nil }
    guard missing.isEmpty else {
      throw UpFailure(
        "missing: \(missing.map(\.0).joined(separator: ", "))",
        advice: "apt-get install -y \(missing.map(\.1).joined(separator: " "))")
    }
    let space: FileSystemSpace
    do throws(Errno) {
      try folder.make()
      space = try Files.space(folder.path)
    } catch {
      throw UpFailure(
        "\(folder.path): \(error)", advice: "choose a folder that you may write with --dir")
    }
    guard space.availableBytes >= 512 << 20 else {
      throw UpFailure(
        "\(folder.path): only \(mebibytes(space.availableBytes)) free, 512 MiB are needed",
        advice: "free some space there, or give a new cluster another --dir")
    }
    steps.done(
      "preflight",
      "\(Machine.processorCount) processors, \(mebibytes(space.availableBytes)) free in "
        + folder.path)
  }

  private func takeLock() throws -> FileDescriptor {
    let lock = try Files.open(folder.upLock, [.write, .create], mode: 0o600)
    guard try lock.tryLock() else {
      throw UpFailure("another keelson up works in \(folder.path)", advice: "wait for its end")
    }
    return lock
  }

  // MARK: - Files

  private func prepare(_ plan: ClusterPlan, isNew: Bool) throws {
    let outcome = try CertificateUpkeep(plan: plan, folder: folder, foundsAuthorities: true).run()
    steps.done("certificates", outcome.made == 0 ? "all there" : "\(outcome.made) made")
    for door in outcome.founded where !isNew {
      steps.done(door.authority, "was missing, and is new")
    }
    for (door, step) in outcome.steps { steps.done(door.authority, step.result) }
    // What the store is seeded with; a store that is there keeps its own until it runs.
    if !Files.exists(folder.rolesFile) {
      try Files.replace(folder.rolesFile, with: ClusterRoles.document)
    }
    try Files.replace(folder.clientFile, with: plan.clientFile(folder: folder))
    let table = try ClusterCommands(plan, folder: folder).table
    try Files.replace(folder.processesFile, with: table.encoded)
  }

  // MARK: - Running

  /// Ends the processes whose flags change with the user's settings. The supervisor
  /// starts them again, and pods go on meanwhile.
  private func endOutdated(from earlier: ClusterPlan, to plan: ClusterPlan) throws {
    guard
      earlier.nodeSettings != plan.nodeSettings || earlier.network != plan.network
        || earlier.controllerFlags != plan.controllerFlags || earlier.members != plan.members
    else {
      return
    }
    let processes = try ClusterProcesses(folder: folder)
    let wanted = Set(try ClusterCommands(plan, folder: folder).table.rows)
    let outdated = try ClusterCommands(earlier, folder: folder).table.rows
      .filter { !wanted.contains($0) }.compactMap { try processes.process($0.name) }
    guard !outdated.isEmpty else { return }
    _ = try processes.end(outdated, grace: .seconds(5))
    steps.done("processes", "\(outdated.count) stopped, to start with the new settings")
  }

  private func startSupervisor(_ plan: ClusterPlan) async throws {
    if try ClusterProcesses(folder: folder).isSupervised() {
      steps.done("supervisor", "runs already")
      return
    }
    let log = try Files.open(folder.log(of: "supervise"), [.write, .create, .append], mode: 0o600)
    var specification = ProcessSpecification(
      try Machine.executablePath(), ["supervise", "--dir", folder.path])
    specification.descriptors = [nil, log.rawValue, log.rawValue]
    specification.folder = "/"
    specification.newSession = true
    let process = try Process.spawn(specification)
    try await loop.awaiting(within: .seconds(10)) {
      UpFailure("the supervisor does not start", advice: "see \(folder.log(of: "supervise"))")
    } _: {
      if let exit = try process.poll() {
        throw UpFailure(
          "the supervisor ended with \(exit.shellCode)",
          advice: "see \(folder.log(of: "supervise"))")
      }
      return try ClusterProcesses(folder: folder).isSupervised() ? true : nil
    }
    let count = try ClusterCommands(plan, folder: folder).table.rows.count
    steps.done("supervisor", "pid \(process.pid), \(count) processes")
  }

  private func awaitStore(_ plan: ClusterPlan) async throws {
    for member in plan.members {
      let client = try StoreAccess(folder: folder, loop: loop).client(
        [member.clientURL], timeout: .seconds(1))
      var last = ""
      try await loop.awaiting(within: Self.storeLimit) {
        UpFailure(
          "member \(member.name) does not serve: \(last)\n" + tail(of: member.name),
          advice: "see \(folder.log(of: member.name))")
      } _: {
        do throws(StoreError) {
          return try await client.status().leader != 0 ? true : nil
        } catch {
          last = error.description
          return nil
        }
      }
      await client.close()
      steps.done("member \(member.name)", "serves \(member.clientURL)")
    }
  }

  private func awaitNodes(_ plan: ClusterPlan) async throws {
    let processes = try ClusterProcesses(folder: folder)
    for node in plan.nodes {
      try await loop.awaiting(within: Self.nodesLimit) {
        UpFailure(
          "node \(node) has no session with the store\n" + tail(of: node),
          advice: "see \(folder.log(of: node))")
      } _: { () -> Bool? in
        // A heartbeat may still stand from before; the agent's own mark names the process.
        let session = ProcessIdentity.read(folder.session(of: node))
        guard let agent = try processes.process(node) else { return nil }
        return session?.pid == agent.pid && session?.startTicks == agent.startTicks ? true : nil
      }
      steps.done("node \(node)", "has a heartbeat")
    }
  }

  /// The namespaces that every cluster has.
  private func makeNamespaces(_ plan: ClusterPlan) async throws {
    let client = try StoreAccess(folder: folder, loop: loop).client(plan.endpoints)
    let application = ObjectApplication(access: ObjectAccess(client: client))
    for name in ManifestApply.systemNamespaces { try await application.create(namespace: name) }
    await client.close()
    steps.done("namespaces", ManifestApply.systemNamespaces.joined(separator: ", "))
  }

  /// Each component runs and stands in its elections, or leads without one.
  private func awaitComponents(_ plan: ClusterPlan) async throws {
    let client = try StoreAccess(folder: folder, loop: loop).client(plan.endpoints)
    let processes = try ClusterProcesses(folder: folder)
    for component in plan.components {
      try await loop.awaiting(within: Self.componentsLimit) {
        UpFailure(
          "\(component.name) stands in no election\n" + tail(of: component.name),
          advice: "see \(folder.log(of: component.name))")
      } _: { () -> Bool? in
        guard let process = try processes.process(component.name) else { return nil }
        let elections = try await Elections.read(client)
        return elections.stands(component, process) ? true : nil
      }
      steps.done(component.name, "stands in its elections")
    }
    await client.close()
  }

  /// Each API server's view is filled.
  private func awaitAPIServers(_ plan: ClusterPlan) async throws {
    let probe = try ReadinessProbe(folder: folder, loop: loop)
    for server in plan.apiServers {
      try await awaitReadiness(of: server.name) { await probe.state(of: server) }
      steps.done(server.name, "serves \(server.url)")
    }
  }

  /// Each proxy has the Services in its kernel, and each name server knows them.
  private func awaitNetwork(_ plan: ClusterPlan) async throws {
    guard let network = plan.activeNetwork(in: folder) else { return }
    let probe = ReadinessProbe(loop: loop)
    let processes = try ClusterProcesses(folder: folder)
    for site in network.sites {
      for daemon in [site.proxy, site.nameServer] {
        try await awaitReadiness(of: daemon.name) {
          try await probe.state(of: daemon, in: network, processes)
        }
      }
      steps.done("network of \(site.nodes[0])", "\(site.address), proxy and DNS serve")
    }
  }

  private func awaitReadiness(of process: String, _ ask: () async throws -> Readiness) async throws
  {
    var last = ""
    try await loop.awaiting(within: Self.componentsLimit) {
      UpFailure(
        "\(process) is \(last)\n" + tail(of: process), advice: "see \(folder.log(of: process))")
    } _: { () -> Bool? in
      let state = try await ask()
      last = state.text
      return state == .ready ? true : nil
    }
  }

  /// The last lines of a process's log.
  private func tail(of process: String) -> String {
    do throws(Errno) {
      let text = try Files.read(folder.log(of: process)).text
      return text.split(separator: "\n").suffix(5).map { "  | \($0)\n" }.joined()
    } catch {
      return "  (no log: \(error))\n"
    }
  }
}

extension ClusterPlan {
  /// What an earlier `up` decided; nil where there was none.
  static func read(_ folder: ClusterFolder) throws -> ClusterPlan? {
    let bytes: Bytes
    do throws(Errno) {
      bytes = try Files.read(folder.clusterFile)
    } catch {
      if error == .notFound { return nil }
      throw UpFailure("\(folder.clusterFile): \(error)")
    }
    do throws(Failure) {
      return try ClusterPlan(decoding: bytes)
    } catch {
      throw UpFailure("\(folder.clusterFile): \(error)", advice: "restore it from a backup")
    }
  }
}
