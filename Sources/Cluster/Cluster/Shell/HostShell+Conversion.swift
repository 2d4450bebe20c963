import Base
import ClusterCore
import CommandKit
import Linux
import StoreClient
import StoreServer

extension HostShell {
  /// Copies a single-host cluster's store for `keelson init --convert`. It retries until the
  /// snapshot includes the last write, because expiring leases may still cause writes for a while.
  func copyStore(to plan: ClusterPlan, from old: ClusterPlan) async throws {
    let (member, key) = (plan.members[0], directory.privateKeyFile("store-encryption"))
    let access = StoreClientFactory(plan: old, directory: directory, loop: loop)
    let snapshot = try await access.withStore([old.endpoints[0]]) { store in
      for _ in 0..<20 {
        let revision = try await store.records().revision
        let stream = store.client.backup()
        let file = try Files.makeSnapshotFile(
          directory.run + "/conversion.db", isEncrypted: Files.exists(key))
        while let chunk = try await stream.next() { try file.write(chunk) }
        let snapshot = try BackupFile(file.procPath)
        try file.close()
        if try await store.records().revision == revision { return snapshot }
      }
      throw CommandError(
        "cannot convert the cluster: a client keeps writing to the store",
        advice: "stop that client, run 'keelson up', then run this command again")
    }
    let keys = try snapshot.restore(
      member, of: plan, in: directory.dataPath(of: member.name),
      keyFile: Files.exists(key) ? key : nil)
    steps.printStep("member \(member.name)", "\(keys) keys copied")
  }
}
