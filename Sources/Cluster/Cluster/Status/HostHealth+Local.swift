import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import Linux
import Netlink
import NetworkModel
import NodeAgent

/// Observes the health of the local host.
extension HostHealth {
  /// A process is crash looping if it has at least `restarts` and has run for less than `seconds`.
  private static let crashLoop: (restarts: Int64, seconds: Int64) = (5, 10)

  /// Observes this host. It first waits briefly for a planned restart, which is not a fault.
  static func readStatusAndHealth(
    _ plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop
  ) async throws -> (status: ClusterStatus, health: HostHealth) {
    // Take the lock only if its file exists, because the file cannot be created on a full disk.
    let shell = HostShell(directory, loop: loop)
    if plan.membership != nil, Files.exists(directory.replacementLock) {
      try await shell.run(.awaitReplacement(within: ClusterStatus.timeout))
    }
    let status = try await ClusterStatus.read(plan, directory: directory, loop: loop)
    extendLifetime(shell)
    return (status, try HostHealth(status, plan: plan, directory: directory))
  }

  private init(_ status: ClusterStatus, plan: ClusterPlan, directory: ClusterDirectory) throws {
    self.init(version: ProductVersion.text, time: Machine.wallTime(), directory: directory.path)
    uptimeSeconds = status.supervisor.map { HostProcess($0).ageSeconds }
    if status.isSupervisorHung { hungSupervisorPID = status.supervisor.map { Int64($0.pid) } }
    if let address = plan.membership?.host.address {
      var kernel = try NetlinkSocket(.route)
      hasAddress = try kernel.addresses(.v4).contains { $0.address == .v4(address) }
    }
    holdsAPIAddress = status.hostAgent?.holdsAPIAddress == true
    encryptsStore = !plan.members.isEmpty && (try? directory.storeKey()) != nil
    reachesStore = status.reachesStore
    registration = status.hostAgent?.registration ?? .registered
    if let host = plan.membership?.host,
      (try? HostMembershipHistory(in: directory))?.removed.contains(host.uid) == true
    {
      registration = .removed
    }
    let conflict = try? HostFiles(in: directory).conflict
    (otherCluster, replacedBy) = (conflict?.otherClusterAddress(at: time), conflict?.replacedBy)
    unreadableKeys = Int64(status.apiServers.map(\.unreadableKeys).max() ?? 0)
    isHistoryFailing = status.apiServers.contains(where: \.isHistoryFailing)
    members = status.members.map(\.probe.health)
    components = Self.components(status, directory)
    let processes = try ClusterProcesses(directory: directory)
    let reporters = try components.filter { $0.kind != .member }.map {
      ($0.name, try processes.process($0.name))
    }
    for case (let name, let process?) in [(ProcessTable.supervisorName, status.supervisor)]
      + reporters
    {
      problems += ProcessProblemsFile.read(pid: process.pid).map { ComponentProblem($0, of: name) }
    }
    (hasTestPods, isOverloaded) = (NetworkCheckPods.exist, HostLoad.slowdown > 1)
    nodes = status.nodes.compactMap(\.health)
    let paths =
      plan.members.map { directory.dataPath(of: $0.name) } + plan.nodes.map(directory.nodePath)
    // Directories on the same device share one entry.
    var devices: Set<UInt64> = []
    for path in [directory.path] + paths.filter(Files.exists)
    where devices.insert(UInt64(try Files.status(path).device)).inserted {
      var disk = try Disk(measuring: path)
      // Each of these directories contains `cluster.json` or `lock`.
      disk.failure =
        ["cluster.json", "lock"].compactMap {
          Files.openForWritingError(ofExisting: "\(path)/\($0)")?.description.lowercased()
        }.first
      disks.append(disk)
    }
    certificates = try Self.certificates(plan, directory)
    // A failure must not hide the rest of the report.
    setDegradations(
      of: plan,
      runningAsRoot: try? PrivilegeDropper.runningAsRootProblem(in: directory, ageSecondsMin: 10))
    inventory = try? HostInventory(of: plan, in: directory)
  }

  private static func components(_ status: ClusterStatus, _ directory: ClusterDirectory)
    -> [Component]
  {
    func makeComponent(
      _ name: String, _ kind: Component.Kind, _ process: ProcessStatus?,
      _ probe: ProcessReadiness = .ready
    ) -> Component {
      let restarts = CrashCount(of: name, in: directory).value
      let isNew = process.map { HostProcess($0).ageSeconds < crashLoop.seconds } ?? true
      if status.supervisor != nil, restarts >= crashLoop.restarts, isNew {
        return Component(
          name: name, kind: kind, state: .crashLooping, detail: "\(restarts) restarts")
      }
      guard process != nil else { return Component(name: name, kind: kind, state: .notRunning) }
      switch probe {
      case .ready: return Component(name: name, kind: kind)
      case .notReady(let body):
        let detail = body.split(byte: "\n").filter { !$0.hasPrefix("[+]") }.joined(separator: "; ")
        return Component(name: name, kind: kind, state: .notReady, detail: detail)
      case .unreachable(let reason):
        return Component(name: name, kind: kind, state: .notResponding, detail: reason)
      }
    }
    var all = status.members.map {
      makeComponent(
        $0.plan.name, .member, $0.process,
        $0.probe.health.failure.map { .unreachable($0) } ?? .ready)
    }
    if let hostAgent = status.hostAgent {
      all.append(makeComponent(HostMembership.hostAgentName, .hostAgent, hostAgent.process))
    }
    all += status.apiServers.map { makeComponent($0.plan.name, .apiServer, $0.process, $0.state) }
    all += status.components.map {
      let election =
        $0.ledReconcilers == nil || $0.isCandidate
        ? ProcessReadiness.ready : .notReady("not in leader election")
      return makeComponent(
        $0.plan.name, $0.plan.role == .scheduler ? .scheduler : .controllerManager, $0.process,
        $0.liveness == .ready ? election : $0.liveness)
    }
    all += status.nodes.map { node in
      let isUnknown = node.health == nil && status.reachesStore
      return makeComponent(
        node.name, .nodeAgent, node.process,
        isUnknown ? .notReady("its keys in the store could not be read") : .ready)
    }
    all += (status.network?.daemons ?? []).map { daemon in
      var result = makeComponent(
        daemon.name, daemon.isProxy ? .proxy : .dns, daemon.process,
        daemon.report?.failure.map { .notReady($0) } ?? daemon.readiness)
      result.problems = daemon.report?.problems ?? []
      return result
    }
    return all + status.addOns.map { makeComponent($0.name, .addOn, $0.process) }
  }

  /// Reads the certificates without a lock, because a hung process may hold it.
  private static func certificates(_ plan: ClusterPlan, _ directory: ClusterDirectory) throws
    -> [Certificate]
  {
    let files = PKIDirectory(cluster: directory)
    let caCertificates = plan.domains.map { domain in
      let lifetimes = ((try? files.readCertificates(domain.caName)) ?? []).map(\.lifetime)
      // Report the signer (the first CA) if it is invalid. Otherwise report the valid CA that
      // expires last, because the signer may be close to expiry while its successor already exists.
      let now = Machine.wallTime()
      let signer = lifetimes.first.flatMap { $0.isValid(at: now) ? nil : $0 }
      let latest = lifetimes.filter { $0.isValid(at: now) }.max { $0.end < $1.end }
      return Certificate(name: domain.caName, isCA: true, lifetime: signer ?? latest)
    }
    return try caCertificates
      + LeafCertificateSpec.all(of: plan, in: directory).map { leaf in
        // During a renewal, the new key is in place before the new certificate.
        let renewed = leaf.name + TLSCredentials.pendingSuffix
        let certificate =
          (try? files.readLeafCertificate(leaf.name))
          ?? (try? files.readCertificates(renewed).first)
          ?? (try? files.readLeafCertificate(leaf.name))
        return Certificate(name: leaf.name, isCA: false, lifetime: certificate?.lifetime)
      }
  }
}

extension HostHealth.Disk {
  /// Measures the file system of `path`. Without free inodes, no space is available.
  init(measuring path: String) throws(Errno) {
    let space = try Files.fileSystemSpace(path)
    let hasInodes = space.totalInodes == 0 || space.freeInodes > 0
    self.init(
      path: path, totalBytes: Int64(clamping: space.totalBytes),
      availableBytes: hasInodes ? Int64(clamping: space.availableBytes) : 0)
    lacksInodes = !hasInodes
  }
}
