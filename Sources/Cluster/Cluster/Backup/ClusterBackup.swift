import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import EventLoop
import Linux
import StoreClient

/// Writes a verified backup archive of a running cluster.
struct ClusterBackup {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  var passphrase: BackupPassphrase?
  var overwrites = false
  var steps: StepPrinter?
  /// Whether the backup fails instead of using the `BackupDiskReserve`.
  var keepsReserve = false

  var includesHostData = true
  /// The client URLs of a `TemporaryStoreMembers`, to use instead of the cluster's members.
  var endpoints: [String]?

  var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }

  /// Writes the archive. `addEntries` gets the store's client URLs, and may add volume entries.
  func write(
    to path: String, addEntries: (BackupWriter, [String]) async throws -> Void = { _, _ in }
  ) async throws -> BackupArchive {
    // Only a control plane host can decrypt the private keys of the CAs.
    try plan.requireCAKeys()
    try overwrites ? BackupWriter.requireReplaceable(path) : BackupWriter.requirePathUnused(path)
    let (endpoint, revision) = try await mostUpToDateMember()
    let manifest = BackupManifest(
      version: ProductVersion.text, created: Machine.wallTime(), cluster: plan.token,
      host: try plan.membership?.host.name ?? Machine.hostName(), directory: directory.path,
      revision: revision)
    let writer = try BackupWriter(
      path: path, manifest: manifest, passphrase: passphrase, steps: steps)
    writer.keepsReserve = keepsReserve
    try writer.beginEntry(BackupFormat.snapshotPath)
    try await access.withStore([endpoint]) {
      try await Self.readSnapshot(from: $0.client, write: writer.write)
    }
    steps?.printStep("store", "saved revision \(revision) from \(endpoint)")
    // Read the files after the snapshot, so that the host history includes every host in it.
    var omissions: [String] = []
    for (name, contents) in try directory.withFilesLocked({ try clusterFiles(&omissions) }) {
      try writer.beginEntry(BackupFormat.clusterPrefix + name)
      try writer.write(contents)
    }
    try await addEntries(writer, endpoints == nil ? plan.endpoints : [endpoint])
    if includesHostData {
      try HostDataBackup(plan: plan, directory: directory, steps: steps)
        .write(to: writer, on: Files.directory(of: path), after: omissions)
    }
    return try writer.finish(overwrites: overwrites)
  }

  /// Returns the member that has applied the most entries. This does not require a quorum.
  func mostUpToDateMember() async throws -> (endpoint: String, revision: Int64) {
    var statuses: [(endpoint: String, response: StatusResponse)] = []
    var failure = ""
    for endpoint in endpoints ?? plan.endpoints {
      let client = try access.client([endpoint], timeout: .seconds(2))
      do throws(StoreError) {
        statuses.append((endpoint, try await client.status()))
      } catch {
        failure = error.description
      }
      await client.close()
    }
    // Compare revisions first, because a member with data from before a restore has a lower one.
    func progress(_ status: StatusResponse) -> (Int64, UInt64) {
      (status.header?.revision ?? 0, status.raftAppliedIndex)
    }
    guard let newest = statuses.max(by: { progress($0.response) < progress($1.response) }) else {
      throw CommandError(
        "cannot back up the cluster: no store member is responding: \(failure)",
        advice: "start the cluster with '\(plan.startCommand)'")
    }
    return (newest.endpoint, newest.response.header?.revision ?? 0)
  }

  static func readSnapshot(from client: StoreClient, write: (Bytes) throws -> Void) async throws {
    let (snapshot, digest) = (client.backup(), Digest(.sha256))
    // The checksum is the last message, so a message is hashed only when another one follows.
    var last = Bytes()
    while let chunk = try await snapshot.next() {
      try write(chunk)
      digest.update(last)
      last = chunk
    }
    guard last == digest.finish() else {
      throw CommandError(
        "cannot back up the cluster: the store snapshot does not match its SHA-256 checksum",
        advice: "run the command again")
    }
  }

  /// Adds the reason for each unreadable file of a flag to `omissions`.
  private func clusterFiles(_ omissions: inout [String]) throws -> [(name: String, contents: Bytes)]
  {
    var files: [(name: String, contents: Bytes)] = []
    var pending = BackupFormat.settingsFiles + ["pki", "addons"]
    while let name = pending.popLast() {
      let path = "\(directory.path)/\(name)"
      let depth = name.split(byte: "/").count
      do throws(Errno) {
        if try Files.status(path).kind == .directory {
          let isNeeded =
            depth == 1 || name.hasPrefix(bytes: "addons/") && depth == 2
            || depth < 8 && BackupFormat.includes(clusterFile: name + "/file")
          if isNeeded { pending += try Files.list(path).map { "\(name)/\($0)" } }
        } else if BackupFormat.isValid(path: BackupFormat.clusterPrefix + name) {
          files.append((name, try Files.read(path)))
        }
      } catch {
        if error != .notFound { throw CommandError("cannot back up \(path): \(error)") }
      }
    }
    files.removeAll { $0.name.hasPrefix(bytes: FlagReferencedFile.entryPrefix) }
    for file in FlagReferencedFile.all(of: plan) {
      do throws(Errno) {
        files.append((file.entry, try Files.read(file.path)))
      } catch {
        omissions.append("the file of --\(file.flag): cannot read \(file.path): \(error)")
      }
    }
    let names = Set(files.map(\.name))
    if let missing = plan.filesRequiredInBackup.first(where: { !names.contains($0) }) {
      throw CommandError(
        "cannot back up the cluster: \(directory.path)/\(missing) is missing",
        advice: "copy the file from another control plane host or from an earlier backup")
    }
    return files.sorted { $0.name < $1.name }
  }
}

extension ClusterPlan {
  /// The files without which a restored cluster would not have its CAs.
  var filesRequiredInBackup: [String] {
    guard membership == nil else { return ["pki/cluster.key", "pki/authorities.json"] }
    return domains.flatMap { ["pki/\($0.caName).crt", "pki/\($0.caName).key"] }
  }
}
