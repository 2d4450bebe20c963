import Base
import ClusterCore
import CommandKit
import Cryptography
import Daemons
import EventLoop
import HTTP
import JSON
import Linux
import NodeAgent
import NodeAgentCore
import Reconcilers
import Registry
import StoreClient

/// Starts the cluster's processes on this host: observes the host, and performs the steps of
/// `HostStartPlan`.
struct ClusterStarter {
  let directory: ClusterDirectory
  let loop: EventLoop
  let options: ClusterOptions
  let steps: StepPrinter
  var waits = true
  /// Whether this host's store member continues as the only member (`--force-new-cluster`).
  var forcesNewCluster = false
  /// The value of `--discard-log-from` for this host's members.
  var discardedLogPosition: String?
  var restarts = false
  /// Whether a service manager such as systemd runs the command, with the complete environment.
  var isServiceStart = false
  /// Whether a new version starts without a backup (`--skip-backup`).
  var skipsBackup = false
  var isJoining = false
  var isRestoring = false
  /// The new address or roles of a host in a multi-host cluster.
  var change = HostChangeOptions()
  /// The control plane host of `keelson up --server`.
  var server: IPv4Address?

  static let freeBytesMin: UInt64 = 512 << 20

  /// Starts the host, and returns the plan with which it runs.
  func run() async throws -> ClusterPlan {
    if !options.lists.isEmpty { try options.lists.validate(against: ClusterPlan.read(directory)) }
    try runPreflightChecks()
    return try await run(holding: try acquireLock())
  }

  /// Continues the start after `runPreflightChecks` and `acquireLock`.
  func run(holding lock: consuming FileDescriptor) async throws -> ClusterPlan {
    if let saved = try ClusterPlan.read(directory) {
      try ClusterProcesses(directory: directory).requireSupportedVersions(saved)
    }
    try checkSchedulerFile()
    try checkAPIServerFiles()
    try checkRegistriesFile()
    try await checkExternalAddress()
    let apiAddress = try ClusterPlan.read(directory)?.membership?.apiAddress
    try await HostChangeRunner(starter: self).run()
    let earlier = try ClusterPlan.read(directory)
    if let earlier { try checkSupervisorCapabilities(earlier) }
    let plan = try ClusterPlanner(directory: directory, options: options, steps: steps).preparePlan(
      from: earlier)
    if let earlier { warnAboutRegistrationFlags(from: earlier, to: plan) }
    if plan.membership != nil || isServiceStart { directory.setClusterCreatedMarker(true) }
    try GracefulPodShutdown(plan: plan, directory: directory, loop: loop).cancel()
    let clockProblem = clockProblem(plan)
    var observed = try makeStartPlan(plan)
    observed.hasNewAPIAddress = plan.membership?.apiAddress != apiAddress
    let steps = try withCommandErrors(observed.steps)
    var lastSync: CompletedCertificateSync?
    func performAll(_ steps: [HostStartPlan.Step]) async throws {
      do {
        for step in steps { try await perform(step, from: earlier, to: plan, &lastSync) }
      } catch {
        throw clockProblem ?? error
      }
    }
    try await performAll(steps.filter { $0 != .checkPodNetwork })
    if waits, !observed.hasMemberData, !isJoining, plan.runsContainersAsRoot,
      plan.roles.contains(.controlPlane)
    {
      try await ClusterReadiness(plan: plan, directory: directory, loop: loop)
        .awaitDefaultPodSecurity()
    }
    try markStoreCreated(plan)
    if discardedLogPosition != nil, waits {
      try DerivedClusterFiles(directory: directory).writeAll()
    }
    // Check again, because a supervisor that was being killed earlier has exited by now.
    if try !ClusterProcesses(directory: directory).isSupervised() {
      try await startSupervisor(plan)
    }
    try lock.unlock()
    // Check the network after releasing the lock. The host agent needs the lock to apply an overlay
    // that changed while this host was off.
    try await performAll(steps.filter { $0 == .checkPodNetwork })
    return try ClusterPlan.readExisting(in: directory)
  }

  private func makeStartPlan(_ plan: ClusterPlan) throws -> HostStartPlan {
    var observed = HostStartPlan(host: plan.membership?.host)
    (observed.restarts, observed.waits) = (restarts, waits)
    if let member = plan.members.first {
      observed.memberDirectory = directory.dataPath(of: member.name)
    }
    observed.hasMemberData = plan.hasMemberData(in: directory)
    observed.hadMemberData = Files.exists(directory.storeMarker)
    guard let membership = plan.membership else { return observed }
    observed.servers = membership.servers
    observed.isRemoved = try HostMembershipHistory(in: directory).removed.contains(
      membership.host.uid)
    observed.replacedBy = try RestoreConflict(in: directory).replacedBy
    observed.hasPreRestoreServers = try !PreRestoreServers(in: directory).addresses.isEmpty
    return observed
  }

  private func markStoreCreated(_ plan: ClusterPlan) throws {
    guard plan.membership == nil, plan.hasMemberData(in: directory) else { return }
    try Files.update(directory.storeMarker, to: Bytes())
  }

  private func perform(
    _ step: HostStartPlan.Step, from earlier: ClusterPlan?, to plan: ClusterPlan,
    _ lastSync: inout CompletedCertificateSync?
  )
    async throws
  {
    let join = HostJoin(plan: plan, directory: directory, loop: loop, steps: steps)
    switch step {
    case .renewCertificates: lastSync = try await prepareCertificates(plan, isNew: earlier == nil)
    case .updateProcesses:
      try await backUpBeforeNewVersion(plan)
      try updateProcesses(from: earlier, to: plan)
    case .updateFirewall: HostFirewall(plan: plan, directory: directory).synchronize(steps: steps)
    case .checkRegistration: try await join.checkRegistration()
    case .checkAPIAddress: try await checkAPIAddress(plan)
    case .addMember: try await join.addMember()
    case .startSupervisor: try await startSupervisor(plan, lastSync: lastSync)
    case .restartComponents: try await ComponentRestart(plan: plan, starter: self).run()
    case .awaitProcesses:
      let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
      try await StoreAlarms.printingAlarmsOnFailure(access) { try await awaitProcesses(plan) }
    case .uploadCAs: try await join.uploadCAs()
    case .labelNode: try await join.labelNode()
    case .announce: try await join.publishHostRecord()
    case .saveServers: try await join.saveServers()
    case .updateNode:
      try await HostChangeRunner(starter: self).updateNode(of: plan)
      try await ControlPlaneLabel(loop: loop).addToFirstNode(of: plan, in: directory)
    case .checkPodNetwork: try await checkPodNetwork(plan)
    }
  }

  private func checkPodNetwork(_ plan: ClusterPlan) async throws {
    func check(_ plan: ClusterPlan) async throws {
      let check = PodNetworkCheck(
        plan: plan, directory: directory, loop: loop, includesOtherHosts: isJoining)
      if let result = try await check.run(timeout: .seconds(20)) {
        steps.printStep("pod network", result)
      }
    }
    do {
      try await check(plan)
    } catch {
      let current = try ClusterPlan.readExisting(in: directory)
      guard current.network.overlay != plan.network.overlay else { throw error }
      try await check(current)
    }
  }

  // MARK: - Preflight checks

  /// Returns an error if this host's clock is earlier than the creation of the cluster's CA, so
  /// that no certificate is valid. The start continues, because the clock may be corrected soon
  /// after boot.
  private func clockProblem(_ plan: ClusterPlan) -> CommandError? {
    guard plan.membership != nil,
      let pem = try? Files.read(plan.caBundlePath(.storeNodes, in: directory)),
      let created = try? Certificate.parseAll(inPEM: pem).map(\.lifetime.start).min(),
      case let now = Machine.wallTime(), now < created
    else { return nil }
    return CommandError(
      "this host's clock (\(now.rfc3339)) is earlier than the creation of the cluster's CA "
        + "(\(created.rfc3339)), so no certificate is valid here",
      advice: "correct the clock; if it is already correct, run 'keelson certs replace-ca' on a "
        + "control plane host")
  }

  private func checkSchedulerFile() throws {
    guard Files.exists(directory.schedulerFile) else { return }
    do { _ = try SchedulerConfiguration(file: directory.schedulerFile) } catch {
      throw CommandError(error.message, advice: "fix the file, or delete it")
    }
  }

  private func checkRegistriesFile() throws {
    guard let problem = directory.registriesProblem else { return }
    // At boot and after a restore, the pods whose images are on the node must start.
    guard isServiceStart || isRestoring else {
      throw CommandError(
        "every image pull would fail: \(problem)", advice: "fix the file, or delete it")
    }
    printError("Warning: every image pull will fail: \(problem)")
  }

  /// Checks the files that the saved API server flags name. An invalid one is an error if `up`
  /// would start an API server, and otherwise a warning. A changed list was already checked.
  private func checkAPIServerFiles() throws {
    guard options.lists[.apiServerFlags].isEmpty, !options.isStoreOnly,
      let plan = try ClusterPlan.read(directory), !plan.apiServerFlags.isEmpty,
      (change.roles ?? plan.membership?.host.roles ?? .all).contains(.controlPlane)
    else { return }
    do {
      try APIServerOptions.checkFiles(namedBy: plan.apiServerFlags)
    } catch {
      // At boot and after a restore, the store and the pods must start even without an API server.
      if !isServiceStart, !isRestoring, try startsAPIServer(plan) { throw error }
      printError("Warning: \(error.messageWithoutAdvice); correct the file")
    }
  }

  /// Throws if a new external address belongs to another host. While the store is unavailable, only
  /// the store and control plane hosts are known.
  private func checkExternalAddress() async throws {
    guard let address = options.externalAddress ?? nil, let plan = try ClusterPlan.read(directory),
      let membership = plan.membership, membership.externalAddress != .some(address)
    else { return }
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    try await access.withStore(timeout: .seconds(1)) { store in
      let hosts = (try? await store.records().hostList) ?? membership.servers
      try await store.requireUnused(
        externalAddress: address, by: hosts.hosts.filter { $0.name != membership.host.name })
    }
  }

  /// Whether this start would add, start or restart an API server.
  private func startsAPIServer(_ earlier: ClusterPlan) throws -> Bool {
    func commands(_ plan: ClusterPlan) throws -> [ProcessTable.Row] {
      try ClusterCommandLines(plan, directory: directory).table.rows.filter { row in
        plan.apiServers.contains { $0.name == row.name }
      }
    }
    var plan = earlier
    try options.apply(to: &plan)
    let running = try ClusterProcesses(directory: directory).running(plan.apiServers.map(\.name))
    if running.count < max(plan.apiServers.count, options.apiServers ?? 1) { return true }
    if restarts || change.address != nil || change.roles != nil || change.apiAddress != nil {
      return true
    }
    return try commands(plan) != commands(earlier)
      || plan.usesOIDC && ProxyEnvironment(directory: directory).isOutdated(replacesAll: false)
  }

  /// Throws if the running supervisor lacks a capability that containers need. Restarting only the
  /// components would not help, because they inherit its capabilities.
  private func checkSupervisorCapabilities(_ plan: ClusterPlan) throws {
    guard !options.isStoreOnly, plan.roles.contains(.node), Machine.userID == 0,
      options.runtime ?? plan.nodeSettings.runtime == .containers,
      let supervisor = try ClusterProcesses(directory: directory).supervisor(),
      let name = OCIRuntime.firstCapability(missingFrom: supervisor.pid)
    else { return }
    throw CommandError(
      "the cluster is running without the capability \(name), which containers require",
      advice: "run 'keelson down', then 'keelson up'")
  }

  private func checkAPIAddress(_ plan: ClusterPlan) async throws {
    // Check only while this host's store members are stopped. An API server that is ready at the
    // address must then be using other members.
    let processes = try ClusterProcesses(directory: directory)
    guard let address = plan.membership?.apiAddress, !isRestoring, try !processes.isSupervised(),
      try plan.members.allSatisfy({ try processes.process($0.name) == nil })
    else { return }
    let probe = APIAddressProbe(plan: plan, directory: directory, loop: loop)
    guard await probe.status(of: "/readyz", at: address, timeout: .milliseconds(500)) == .ok
    else { return }
    // This is not a conflict if that server's store lists this host's member. Other store hosts may
    // have joined just before this host stopped.
    let client = BootstrapClient(directory: directory, loop: loop)
    if let server = try? await client.controlPlaneAddress(of: "\(address)"),
      let response = try? await client.callAnyServer(
        .registration, ["checksMember": true], plan.withOnlyServer(at: server)),
      response["hasMember"]?.bool == true
    {
      return
    }
    throw CommandError(.apiAddressServed(address))
  }

  func runPreflightChecks() throws {
    let searchPath = Machine.environmentValue("PATH") ?? "/usr/bin:/bin"
    let requiredPrograms = [("sh", "dash"), ("sleep", "coreutils")]
    let missing = requiredPrograms.filter { Process.findExecutable($0.0, path: searchPath) == nil }
    guard missing.isEmpty else {
      throw CommandError(
        "required programs not found: \(missing.map(\.0).joined(separator: ", "))",
        advice: "run 'apt-get install -y \(missing.map(\.1).joined(separator: " "))'")
    }
    try directory.requireNoConflictingFiles(isRestoring: isRestoring)
    let space = try CommandError.withContext(
      "cannot use the cluster directory \(directory.path)",
      advice: "use --dir to choose a writable directory"
    ) {
      try directory.create()
      return try Files.fileSystemSpace(directory.path)
    }
    let shortage =
      "\(directory.path): only \(formatMebibytes(space.availableBytes)) of disk space is free"
    if space.availableBytes < Self.freeBytesMin {
      guard Files.exists(directory.clusterFile) else {
        throw CommandError(
          "\(shortage), but 512 MiB are required",
          advice: "free up disk space, or choose another --dir")
      }
      // The agent has to run in order to evict pods and delete unused images.
      printError("Warning: \(shortage); pods may be evicted until there is more space")
    }
    updateDiskReserve(availableBytes: space.availableBytes)
    steps.printStep(
      "preflight",
      "\(Machine.processorCount) processors, \(formatMebibytes(space.availableBytes)) free in "
        + directory.path)
  }

  /// Reserves some disk space while enough is available, and releases it when the disk is full, so
  /// that a start can still write its PID files and certificates.
  private func updateDiskReserve(availableBytes: UInt64) {
    let reservedBytes: UInt64 = 4 << 20
    do throws(Errno) {
      if availableBytes < reservedBytes {
        try Files.removeTree(directory.reserveFile)
      } else if availableBytes > 4 * reservedBytes {
        let file = try Files.open(directory.reserveFile, [.write, .create], mode: 0o600)
        try file.allocate(from: 0, count: reservedBytes)
      }
    } catch {
      printError(
        "Warning: cannot update the reserved disk space (\(directory.reserveFile)): \(error); "
          + "the cluster may fail to start if the disk is full")
    }
  }

  func acquireLock() throws -> FileDescriptor {
    try directory.acquireUpLock(isRestoring: isRestoring)
  }

  // MARK: - Files

  /// Returns nil if the certificates could not be renewed yet.
  @discardableResult
  func prepareCertificates(_ plan: ClusterPlan, isNew: Bool) async throws
    -> CompletedCertificateSync?
  {
    let start = Machine.wallTime()
    let outcome: CertificateSync.Outcome
    do {
      outcome =
        plan.membership == nil
        ? try CertificateSync(plan: plan, directory: directory, createsMissingCAs: true).run()
        : try await HostCertificateSync(plan: plan, directory: directory, loop: loop).run()
    } catch let failure as CommandError where !plan.hasCAKeys {
      // The control plane hosts may still be starting, and the host agent keeps retrying.
      steps.printStep("certificates", "not renewed yet: \(failure.message)")
      return nil
    }
    steps.printStep(
      "certificates", outcome.issuedCount == 0 ? "up to date" : "\(outcome.issuedCount) issued")
    for domain in outcome.domainsWithNewCA where !isNew {
      steps.printStep(domain.caName, "was missing; created a new CA")
    }
    for (domain, step) in outcome.steps { steps.printStep(domain.caName, step.resultDescription) }
    return CompletedCertificateSync(time: start, nextDue: outcome.nextDue)
  }

  /// Takes the backup of an upgrade if another version last ran on this host's store data.
  private func backUpBeforeNewVersion(_ plan: ClusterPlan) async throws {
    let record = RunningVersionFile(directory: directory)
    guard try !record.isCurrent() else { return }
    if plan.hasMemberData(in: directory), !skipsBackup, !isRestoring {
      try await PreUpgradeBackup(plan: plan, directory: directory, loop: loop, steps: steps).run()
    }
    // Running members keep their version until they are replaced.
    let members = try ClusterProcesses(directory: directory).running(plan.members.map(\.name))
    if members.isEmpty { try record.update() }
  }

  private func updateProcesses(from earlier: ClusterPlan?, to plan: ClusterPlan) throws {
    try writeFiles(of: plan)
    if let earlier { try stopOutdatedProcesses(from: earlier, to: plan) }
    try updateProxyEnvironment(plan)
    try AddOnProcesses(plan: plan, directory: directory).stopOutdatedProcesses()
  }

  private func writeFiles(of plan: ClusterPlan) throws {
    let files = DerivedClusterFiles(directory: directory)
    var table = try files.writeAll()
    if let discardedLogPosition {
      // A member ignores the flag unless its log is damaged at that position.
      for (index, row) in table.rows.enumerated()
      where plan.members.contains(where: { $0.name == row.name }) {
        table.rows[index].arguments += ["--discard-log-from", discardedLogPosition]
      }
      try directory.withFilesLocked { try files.write(table, of: plan) }
    }
    guard forcesNewCluster else { return }
    guard plan.membership != nil,
      let index = table.rows.firstIndex(where: { $0.name == plan.members.first?.name })
    else {
      throw CommandError(
        "--force-new-cluster requires a host with the store role in a multi-host cluster",
        advice: "if every member on a single host has lost its data, run 'keelson restore FILE'")
    }
    guard try ClusterProcesses(directory: directory).process(table.rows[index].name) == nil else {
      throw CommandError(
        "--force-new-cluster requires the store member to be stopped",
        advice: "run 'keelson down' first")
    }
    // The member applies the flag once, and the host agent then rewrites the table without it.
    table.rows[index].arguments.append("--force-new-cluster")
    try directory.withFilesLocked { try files.write(table, of: plan) }
  }

  // MARK: - Running

  /// Stops the processes whose flags changed with the user's settings. The supervisor restarts
  /// them, and pods keep running.
  private func stopOutdatedProcesses(from earlier: ClusterPlan, to plan: ClusterPlan) throws {
    guard
      earlier.settings != plan.settings || earlier.members != plan.members
        || earlier.membership?.externalAddress != plan.membership?.externalAddress
    else { return }
    let processes = try ClusterProcesses(directory: directory)
    let desiredRows = Set(try ClusterCommandLines(plan, directory: directory).table.rows)
    let earlierRows = try ClusterCommandLines(earlier, directory: directory).table.rows
    let outdated = try processes.running(
      earlierRows.filter { !desiredRows.contains($0) }.map(\.name))
    guard !outdated.isEmpty else { return }
    try processes.restart(outdated, grace: .seconds(5))
    steps.printStep("processes", "\(outdated.count) stopped, to restart with the new settings")
  }

  /// Warns about new label and taint flags, which apply only when a Node is created, as in the
  /// kubelet.
  private func warnAboutRegistrationFlags(from earlier: ClusterPlan, to plan: ClusterPlan) {
    let added = plan.nodeSettings.agentFlags.filter {
      !earlier.nodeSettings.agentFlags.contains($0)
    }
    for (flag, verb) in [("--node-labels", "label"), ("--register-with-taints", "taint")]
    where added.contains(where: { $0.hasPrefix(bytes: flag + "=") }) {
      printError("Warning: \(flag) does not change an existing Node; use 'kubectl \(verb) node'")
    }
  }

  /// Saves the HTTP proxy variables, and restarts the components that use them if they changed.
  private func updateProxyEnvironment(_ plan: ClusterPlan) throws {
    let processes = try ClusterProcesses(directory: directory)
    let isRunning = try processes.isSupervised()
    let environment = ProxyEnvironment(directory: directory)
    guard try environment.save(replacesAll: isServiceStart || !isRunning), isRunning, !restarts
    else { return }
    let names =
      plan.nodes + [HostMembership.hostAgentName]
      + AddOnProcesses(plan: plan, directory: directory).names
      + (plan.usesOIDC ? plan.apiServers.map(\.name) : [])
    try processes.restart(processes.running(names), grace: .seconds(5))
    steps.printStep(
      "HTTP proxy", "restarting the node agent and other users of the changed variables")
  }

  func startSupervisor(_ plan: ClusterPlan, lastSync: CompletedCertificateSync? = nil) async throws
  {
    let processes = try ClusterProcesses(directory: directory)
    if try processes.isSupervised() {
      // The user may have corrected the cause of a crash loop.
      try Files.replace("\(directory.run)/\(ClusterSupervisor.backoffResetName)", with: Bytes())
      return steps.printStep("supervisor", "already running")
    }
    var arguments = ["supervise", "--dir", directory.path]
    // A controller manager that is already running may have outdated CAs, and only a sync under a
    // supervisor restarts it.
    if let lastSync, plan.membership == nil,
      try plan.components.allSatisfy({ try processes.process($0.name) == nil })
    {
      arguments += lastSync.arguments
    }
    let logPath = directory.logFile(of: "supervise")
    let log = try Files.open(logPath, [.write, .create, .append], mode: 0o600)
    var specification = ProcessSpecification(try Machine.executablePath(), arguments)
    specification.descriptors = [nil, log.rawValue, log.rawValue]
    specification.directory = "/"
    specification.newSession = true
    let process = try Process.spawn(specification)
    try await loop.pollUntil(within: .seconds(10)) {
      CommandError(
        "timed out waiting for the cluster supervisor to start", advice: "see \(logPath)")
    } _: {
      if let exit = try process.reapIfExited() {
        throw CommandError(
          "the cluster supervisor exited with code \(exit.shellCode)", advice: "see \(logPath)")
      }
      // The supervisor writes its PID to the lock file only after it has acquired the lock.
      return try ClusterProcesses(directory: directory).supervisor() == nil ? nil : true
    }
    let count = try ClusterCommandLines(plan, directory: directory).table.rows.count
    steps.printStep("supervisor", "pid \(process.pid), \(count) processes")
  }

  private func awaitProcesses(_ plan: ClusterPlan) async throws {
    let readiness = ClusterReadiness(plan: plan, directory: directory, loop: loop)
    let hostAddress = plan.membership?.host.address ?? .loopback
    for member in plan.members {
      try await readiness.awaitProcess(member.name)
      steps.printStep("member \(member.name)", "serving at \(member.clientURL(at: hostAddress))")
    }
    if plan.hasCAKeys {
      try await CertificateRolesUpgrade(plan: plan, directory: directory, loop: loop, steps: steps)
        .run()
    }
    if plan.roles.contains(.controlPlane) { try await createSystemNamespaces(plan) }
    try await ReservedHostPorts.publish(
      to: StoreClientFactory(plan: plan, directory: directory, loop: loop))
    for node in plan.nodes {
      try await readiness.awaitProcess(node)
      steps.printStep("node \(node)", "sending heartbeats")
    }
    for component in plan.components {
      try await readiness.awaitProcess(component.name)
      steps.printStep(component.name, "joined leader election")
    }
    if plan.network.ipv6 != nil, plan.roles.contains(.controlPlane) {
      try await readiness.awaitIPv6Services()
    }
    for server in plan.apiServers {
      try await readiness.awaitProcess(server.name)
      steps.printStep(server.name, "serving at https://\(hostAddress):\(server.port)")
    }
    for site in plan.activeNetwork(in: directory)?.networkNamespaces ?? [] {
      for daemon in [site.proxy, site.nameServer] { try await readiness.awaitProcess(daemon.name) }
      steps.printStep("network of \(site.nodes[0])", "\(site.address), proxy and DNS ready")
    }
    if plan.membership != nil {
      try await readiness.awaitProcess(HostMembership.hostAgentName)
      steps.printStep(HostMembership.hostAgentName, "watching the cluster's hosts and CAs")
    }
    // Skip add-ons, because one that has just started may not have dropped root privileges yet.
    if let (text, fix) = try PrivilegeDropper.runningAsRootProblem(
      in: directory, includingAddOns: false)
    {
      printError("Warning: \(text); \(fix)")
    }
  }

  private func createSystemNamespaces(_ plan: ClusterPlan) async throws {
    let client = try StoreClientFactory(plan: plan, directory: directory, loop: loop).client()
    for name in ManifestApplyPlanner.systemNamespaces {
      try await DirectObjectClient(client: client).createNamespace(name)
    }
    await client.close()
    steps.printStep("namespaces", ManifestApplyPlanner.systemNamespaces.joined(separator: ", "))
  }
}

extension ClusterPlan {
  var runsContainersAsRoot: Bool {
    !nodes.isEmpty && nodeSettings.runtime == .containers && Machine.userID == 0
  }

  /// Whether the API servers may connect to an OIDC issuer, and so use the HTTP proxy variables.
  fileprivate var usesOIDC: Bool {
    apiServerFlags.contains {
      $0.hasPrefix(bytes: "--oidc-issuer-url=") || $0.hasPrefix(bytes: "--authentication-config=")
    }
  }
}

extension ClusterDirectory {
  /// Takes the lock of `keelson up` without waiting. Throws after an interrupted restore, unless
  /// the caller is restoring.
  func acquireUpLock(isRestoring: Bool = false) throws -> FileDescriptor {
    let lock = try Files.open(upLock, [.write, .create], mode: 0o600)
    guard try lock.tryLock() else {
      throw CommandError(
        "another keelson command is starting or changing the cluster in \(path)",
        advice: "wait for it to finish")
    }
    if !isRestoring { try requireNoInterruptedRestore() }
    return lock
  }
}
