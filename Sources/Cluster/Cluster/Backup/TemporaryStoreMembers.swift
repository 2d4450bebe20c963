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
  private let access: StoreClientFactory
  /// Prevents the host from starting during the backup. It is unused if the caller has that lock.
  private let lock: HostShell
  private var processes: [Process] = []

  private var path: String { access.directory.run + "/stopped-store" }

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
    access = backup.access
    lock = HostShell(directory, loop: backup.loop)
    if !isLocked { try await lock.run(.lockCommands()) }
    // The host may have started before the lock was taken.
    guard try isHostStopped() else { return nil }
    do {
      try Files.removeTree(path)
      for member in members { try await start(member) }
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
    // If this fails, the members are terminated when this process exits, and the next backup
    // removes the files.
    for process in processes where (try? process.signal(.kill)) != nil { _ = try? process.wait() }
    try? Files.removeTree(path)
  }

  private func start(_ member: ClusterPlan.Member) async throws {
    let data = try copyData(of: member)
    let (client, peer) = try Self.freeURLs()
    let flags = [
      "--data-dir": data, "--listen-client-urls": client, "--advertise-client-urls": client,
      "--listen-peer-urls": peer, "--initial-advertise-peer-urls": peer,
      "--initial-cluster": "\(member.name)=\(peer)", "--listen-node-urls": "https://127.0.0.1:0",
    ]
    let table = ClusterCommandLines(
      access.plan, environment: try HostEnvironment(of: access.plan, in: access.directory)
    ).table
    let original = table[member.name]?.arguments ?? []
    let arguments = zip(original, original.dropFirst()).map { flags[$0] ?? $1 }
    let log = try Files.open(data + ".log", [.write, .create])
    var program = ProcessSpecification("/proc/self/exe", arguments + ["--force-new-cluster"])
    (program.descriptors, program.deathSignal) = ([nil, log.rawValue, log.rawValue], .kill)
    let process = try Process.spawn(program)
    processes.append(process)
    try log.close()
    try await awaitMember(process, at: client, log: data + ".log")
    endpoints.append(client)
  }

  private func copyData(of member: ClusterPlan.Member) throws -> String {
    let (source, target) = (access.directory.dataPath(of: member.name), "\(path)/\(member.name)")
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

  private func awaitMember(_ process: Process, at url: String, log: String) async throws {
    var reason = ""
    func failure() -> CommandError {
      let lastLine = (try? Files.read(log))?.text.split(byte: "\n").last ?? ""
      return CommandError(
        "cannot read the data of the stopped store: \(reason)\n  | \(lastLine)",
        advice:
          "if the store is encrypted, check \(access.directory.privateKeyFile("store-encryption")); "
          + "otherwise take the backup on another host")
    }
    _ = try await access.withStore([url], timeout: .seconds(1)) { store in
      try await access.loop.pollUntil(within: .seconds(120), failure) { () -> Bool? in
        if try process.reapIfExited() != nil {
          processes.removeLast()
          reason = "the store member has exited"
          throw failure()
        }
        do throws(StoreError) {
          _ = try await store.records()
          return true
        } catch {
          reason = error.description
          return nil
        }
      }
    }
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
