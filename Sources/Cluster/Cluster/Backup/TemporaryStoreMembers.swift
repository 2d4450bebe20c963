import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore
import StoreClient

/// Temporary store members that serve copies of a stopped host's data for a backup. Each is a
/// single-member cluster on loopback, so it needs neither a quorum nor the host's old address.
final class TemporaryStoreMembers {
  private(set) var endpoints: [String] = []
  /// Prevents the host from starting during the backup, unless the caller has that lock.
  private let shell: HostShell

  private var directory: ClusterDirectory { shell.directory }
  private var path: String { directory.run + "/stopped-store" }

  /// Returns nil unless the host is stopped, has store data, and reaches no running member.
  init?(ifNeededBy backup: ClusterBackup, isLocked: Bool = false) async throws {
    let (plan, directory) = (backup.plan, backup.directory)
    let running = try ClusterProcesses(directory: directory)
    let members = plan.members.filter { directory.memberDataDirectory(of: $0).exists }
    func isHostStopped() throws -> Bool {
      try !running.isSupervised()
        && (members.map(\.name) + plan.nodes).allSatisfy { try running.process($0) == nil }
    }
    guard !members.isEmpty, try isHostStopped() else { return nil }
    var others = backup
    others.endpoints = plan.otherEndpoints
    if (try? await others.mostUpToDateMember()) != nil { return nil }
    shell = HostShell(directory, loop: backup.loop)
    if !isLocked { try await shell.run(.lockCommands()) }
    // The host may have started before the lock was taken.
    guard try isHostStopped() else { return nil }
    do {
      try Files.removeTree(path)
      for member in members { try await start(member, of: plan) }
    } catch {
      stopAndRemoveFiles()
      throw error
    }
    backup.steps?.printStep("store", "the host is stopped; reading a copy of its data")
    if !plan.otherEndpoints.isEmpty {
      printError("Warning: if this host stopped before the others, it lacks their last writes")
    }
  }

  func stopAndRemoveFiles() {
    shell.recovery.killProcesses()
    // If this fails, the next backup removes the files.
    try? Files.removeTree(path)
  }

  private func start(_ member: ClusterPlan.Member, of plan: ClusterPlan) async throws {
    guard var row = try plan.table(in: directory)[member.name] else { return }
    let data = try copyData(of: member)
    let (client, peer) = try Self.freeURLs()
    row.replaceFlags([
      "--data-dir": data, "--listen-client-urls": client, "--advertise-client-urls": client,
      "--listen-peer-urls": peer, "--initial-advertise-peer-urls": peer,
      "--initial-cluster": "\(member.name)=\(peer)", "--listen-node-urls": "https://127.0.0.1:0",
    ])
    row.arguments = ["/proc/self/exe"] + row.arguments.dropFirst() + ["--force-new-cluster"]
    let probe = HostStep.withStore(
      of: plan, at: [client], timeout: .seconds(1), .store(.readRecords))
    let start = HostStep.startTemporary(
      row, log: data + ".log", within: .seconds(120), until: probe)
    let advice =
      "if the store is encrypted, check \(directory.privateKeyFile("store-encryption")); "
      + "otherwise take the backup on another host"
    try await shell.run(
      start.withContext("cannot read the data of the stopped store", advice: advice))
    endpoints.append(client)
  }

  private func copyData(of member: ClusterPlan.Member) throws -> String {
    let (source, target) = (directory.dataPath(of: member.name), "\(path)/\(member.name)")
    try Files.makeDirectories(target)
    // Omit the file `rescued`, because it would make the store ignore --force-new-cluster.
    let names = try Files.list(source).filter {
      MemberDataDirectory.isCurrentDataEntry($0) && $0 != "rescued"
    }
    let cp = ProcessSpecification(
      "/bin/cp", ["--archive", "--reflink=auto"] + names.map { "\(source)/\($0)" } + [target])
    let run = try SubprocessResult(cp, input: Bytes(), timeout: .seconds(3600))
    guard run.hasSucceeded else { throw CommandError("cannot copy \(source): \(run.errorSummary)") }
    return target
  }

  private static func freeURLs() throws -> (String, String) {
    let any = SocketAddress(.loopbackV4, port: 0)
    let first = try Socket.listen(on: any)
    let second = try Socket.listen(on: any)
    return (
      "https://127.0.0.1:\(try first.localAddress().port)",
      "https://127.0.0.1:\(try second.localAddress().port)"
    )
  }
}
