import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import Netlink
import StoreClient

/// One store member and one API server with the data, the keys and the flags of a backup.
final class TestRestoreServers {
  let plan: ClusterPlan
  private let testRestore: TestRestore
  private var processes: [String: Process] = [:]

  private var directory: ClusterDirectory { testRestore.directory }

  init(_ testRestore: TestRestore, source: ClusterPlan) {
    var plan = source
    if var membership = source.membership {
      let old = membership.host
      membership.host = Host(name: old.name, address: old.address, roles: [.store, .controlPlane])
      (membership.host.uid, membership.servers) = (old.uid, HostList())
      plan.setMembership(membership)
    }
    plan.members = Array(plan.members.prefix(1))
    plan.apiServers = Array(plan.apiServers.prefix(1))
    (plan.network.isOn, plan.hasStaticPods) = (false, false)
    // Override the flags' file paths, because a running cluster may be using those files. If a flag
    // is repeated, its last value applies.
    for file in FlagReferencedFile.all(of: plan)
    where plan.apiServerFlags.contains("--\(file.flag)=\(file.path)") {
      plan.apiServerFlags.append("--\(file.flag)=\(testRestore.directory.path)/\(file.entry)")
    }
    plan.apiServerFlags = plan.apiServerFlags.map {
      $0.hasPrefix(bytes: "--audit-log-path=") ? "--audit-log-path=/dev/null" : $0
    }
    // A real restore asks the user for missing configuration files, so test without the flags.
    if !testRestore.archive.missingFlagFiles(of: plan).isEmpty { plan.apiServerFlags = [] }
    (self.plan, self.testRestore) = (plan, testRestore)
  }

  func start() async throws {
    let (archive, loop, steps) = (testRestore.archive, testRestore.loop, testRestore.steps)
    try configureLoopback()
    try directory.create()
    for (name, contents) in archive.clusterFiles
    where name.hasPrefix(bytes: "pki/") || name == "certificate-roles.json" {
      try Files.update("\(directory.path)/\(name)", to: contents)
    }
    try Files.update(directory.clusterFile, to: plan.encoded)
    let store = StoreDataRestore(archive: archive, plan: plan, directory: directory, steps: steps)
    try store.stageMemberData(currentRevision: nil)
    try store.replaceMemberData()
    try await directory.run(
      [
        .file(.readAll), HostCertificates(plan).renew(),
        HostProcesses.writeFiles(program: "/proc/self/exe"),
      ], loop: loop)
    let table = try ProcessTable(in: directory)
    for row in plan.members.compactMap({ table[$0.name] }) {
      try await StoreClientFactory(plan: plan, directory: directory, loop: loop).withStore {
        member in
        try await startProcess(row) { (try? await member.records()) != nil }
      }
    }
    for server in plan.apiServers {
      guard let row = table[server.name] else { continue }
      let probe = try ReadinessProbe(plan: plan, directory: directory, loop: loop)
      try await startProcess(row) { await probe.readiness(of: server) == .ready }
    }
  }

  func stop() {
    // If the kill fails, the processes are still terminated when this process exits.
    for process in processes.values where (try? process.signal(.kill)) != nil {
      _ = try? process.wait()
    }
  }

  private func configureLoopback() throws {
    var kernel = try NetlinkSocket(.route)
    guard try kernel.addresses(.v4).isEmpty, let index = try kernel.link(named: "lo")?.index else {
      throw CommandError("the network is not isolated", advice: "use 'keelson restore --rehearse'")
    }
    try kernel.sendRequests([NetworkLink.linkUpRequest(index: index)])
    guard let address = plan.membership?.host.address, !address.isLoopback else { return }
    try kernel.sendRequests([
      NetworkLink.addAddressRequest(.v4(address), prefixLength: 32, scope: .global, index: index)
    ])
  }

  private func startProcess(_ row: ProcessTable.Row, until isReady: () async -> Bool) async throws {
    let path = directory.logFile(of: row.name)
    let log = try Files.open(path, [.write, .create])
    var program = ProcessSpecification(row.arguments[0], Array(row.arguments.dropFirst()))
    (program.descriptors, program.deathSignal) = ([nil, log.rawValue, log.rawValue], .kill)
    let process = try Process.spawn(program)
    processes[row.name] = process
    try log.close()
    func processError(_ state: String) -> CommandError {
      let lastLine = (try? Files.read(path))?.text.split(byte: "\n").last ?? ""
      return CommandError("\(row.name) \(state): \(lastLine)")
    }
    _ = try await testRestore.loop.pollUntil(within: .seconds(300), every: .milliseconds(100)) {
      processError("did not become ready")
    } _: { () -> Bool? in
      if let exit = try process.reapIfExited() {
        processes[row.name] = nil
        throw processError("exited with code \(exit.shellCode)")
      }
      return await isReady() ? true : nil
    }
    testRestore.steps.printStep(row.name, "ready in an isolated network")
  }
}
