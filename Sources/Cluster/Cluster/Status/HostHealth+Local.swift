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
  init(_ status: ClusterStatus) throws {
    let (plan, directory) = (status.plan, status.directory)
    self.init(version: ProductVersion.text, time: Machine.wallTime(), directory: directory.path)
    uptimeSeconds = status.supervisor?.ageSeconds
    if status.isSupervisorHung { hungSupervisorPID = status.supervisor.map { Int64($0.pid) } }
    if let address = plan.membership?.host.address {
      var kernel = try NetlinkSocket(.route)
      hasAddress = try kernel.addresses(.v4).contains { $0.address == .v4(address) }
    }
    holdsAPIAddress = status.virtualIP != nil
    encryptsStore = !plan.members.isEmpty && (try? directory.storeKey()) != nil
    reachesStore = status.stored.records != nil
    registration = status.registration
    if let host = plan.membership?.host,
      (try? HostMembershipHistory(in: directory))?.removed.contains(host.uid) == true
    {
      registration = .removed
    }
    let conflict = try? HostFiles(in: directory).conflict
    (otherCluster, replacedBy) = (conflict?.otherClusterAddress(at: time), conflict?.replacedBy)
    unreadableKeys = Int64(status.processes.map(\.faults.unreadableKeys).max() ?? 0)
    isHistoryFailing = status.processes.contains(where: \.faults.isHistoryFailing)
    members = status.members.map(\.health)
    components = status.processes.map {
      $0.health(
        restarts: status.supervisor == nil ? 0 : CrashCount(of: $0.name, in: directory).value)
    }
    let reporters: [(name: String, pid: Int32?)] =
      [(ProcessTable.supervisorName, status.supervisor?.pid)]
      + status.sidecars.processIDs.map { ($0, $1) }
      + status.processes.filter { $0.kind != .member }.map { ($0.name, $0.process?.pid) }
    for case (let name, let pid?) in reporters {
      problems += ProcessProblemsFile.read(pid: pid).map { ComponentProblem($0, of: name) }
    }
    (hasTestPods, isOverloaded) = (NetworkCheckPods.exist, HostLoad.slowdown > 1)
    nodes = plan.nodes.compactMap { status.stored.nodes[$0]?.health }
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
