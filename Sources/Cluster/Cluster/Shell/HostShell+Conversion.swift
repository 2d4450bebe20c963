import Base
import ClusterCore
import CommandKit
import Linux
import StoreClient
import StoreServer

/// The copy of a single-host cluster's store for `keelson init --convert`.
extension HostShell {
  func copyStore(to plan: ClusterPlan, from old: ClusterPlan) async throws {
    let keyFile = directory.privateKeyFile("store-encryption")
    let isEncrypted = Files.exists(keyFile)
    let snapshot = try await StoreClientFactory(plan: old, directory: directory, loop: loop)
      .withStore([old.endpoints[0]]) {
        try await currentSnapshot(of: $0, inMemory: isEncrypted)
      }
    let member = plan.members[0]
    let url = member.peerURL(at: try plan.requireMembership().host.address)
    let flags =
      [
        "--data-dir", directory.dataPath(of: member.name), "--name", member.name,
        "--initial-advertise-peer-urls", url, "--initial-cluster", "\(member.name)=\(url)",
        "--initial-cluster-token", plan.token,
      ] + (isEncrypted ? ["--encryption-key-file", keyFile] : [])
    // An interrupted conversion may have left an older copy.
    try Files.removeTree(directory.dataPath(of: member.name))
    let outcome = try BackupRestore(BackupRestore.flags.parse(flags)).run(from: snapshot)
    steps.printStep("member \(member.name)", "\(outcome.keys) keys copied")
  }

  /// Returns a snapshot that includes the store's last write. It retries, because expiring leases
  /// may still cause writes for a while.
  private func currentSnapshot(of store: HostStore, inMemory: Bool) async throws -> BackupFile {
    for _ in 0..<20 {
      let revision = try await store.records().revision
      let snapshot = try await snapshot(of: store.client, inMemory: inMemory)
      if try await store.records().revision == revision { return snapshot }
    }
    throw CommandError(
      "cannot convert the cluster: a client keeps writing to the store",
      advice: "stop that client, run 'keelson up', then run this command again")
  }

  /// The snapshot of an encrypted store must not reach the disk.
  private func snapshot(of client: StoreClient, inMemory: Bool) async throws -> BackupFile {
    let (stream, path) = (client.backup(), directory.run + "/conversion.db")
    var contents = ByteBuffer()
    let file = try Files.open(path, [.read, .write, .create, .truncate], mode: 0o600)
    try Files.remove(path)
    while let chunk = try await stream.next() {
      if inMemory { contents.write(chunk) } else { try file.write(chunk) }
    }
    let source =
      inMemory
      ? try Files.makeSealedExecutable(contents.take(), named: "snapshot") : try file.duplicate()
    let snapshot = try BackupFile(source.procPath)
    try source.close()
    return snapshot
  }
}
