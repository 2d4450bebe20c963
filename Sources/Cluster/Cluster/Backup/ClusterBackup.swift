import Base
import ClusterCore
import CommandKit
import Cryptography
import EtcdAPI
import EventLoop
import JSON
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

  var format: BackupSeries.Format { passphrase == nil ? .archive : .encryptedArchive }
  /// The name of a manual backup for which the user has chosen only a directory or a prefix.
  var defaultName: String { "keelson-" + Machine.wallTime().basicFormat + format.rawValue }

  /// Writes the archive. `addEntries` gets the store's client URLs, and may add volume entries.
  func write(
    to path: String, addEntries: (BackupWriter, [String]) async throws -> Void = { _, _ in }
  ) async throws -> BackupArchive {
    // Only a control plane host can decrypt the private keys of the CAs.
    try plan.requireCAKeys()
    try PartialFile.requireWritable(path, overwrites: overwrites)
    let (endpoint, revision) = try await mostUpToDateMember()
    let manifest = BackupManifest(
      version: ProductVersion.text, created: Machine.wallTime(), cluster: plan.token,
      host: try plan.membership?.host.name ?? Machine.hostName(), directory: directory.path,
      revision: revision)
    let file = try PartialFile(for: path, keepsReserve: keepsReserve)
    let writer = BackupWriter(to: file, manifest: manifest, passphrase: passphrase, steps: steps)
    try writer.beginEntry(BackupFormat.snapshotPath)
    try await access.withStore([endpoint]) { try await $0.readSnapshot(to: writer.write) }
    steps?.printStep("store", "saved revision \(revision) from \(endpoint)")
    // Read the files after the snapshot, so that the host history includes every host in it.
    var omissions: [String] = []
    let files = try directory.withFilesLocked { try clusterFiles(&omissions) }
    for (name, contents) in files.sorted(by: { $0.key < $1.key }) {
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
    var members: [(endpoint: String, revision: Int64, index: UInt64)] = []
    var failure = ""
    for endpoint in endpoints ?? plan.endpoints {
      let client = try access.client([endpoint], timeout: .seconds(2))
      do throws(StoreError) {
        let status = try await client.status()
        members.append((endpoint, status.header?.revision ?? 0, status.raftAppliedIndex))
      } catch {
        failure = error.description
      }
      await client.close()
    }
    // Compare revisions first, because a member with data from before a restore has a lower one.
    guard let newest = members.max(by: { ($0.revision, $0.index) < ($1.revision, $1.index) }) else {
      throw CommandError(
        "cannot back up the cluster: no store member is responding: \(failure)",
        advice: "start the cluster with '\(plan.startCommand)'")
    }
    return (newest.endpoint, newest.revision)
  }

  /// Records a manual or restored backup for `keelson status`. It uses a separate store key, so
  /// that it neither delays the next scheduled backup nor hides the failure of one.
  func recordManualBackup(_ archive: BackupArchive) async {
    // A standalone store must contain only the user's keys.
    guard !plan.isStoreOnly else { return }
    let (host, time) = (plan.hostName, archive.manifest.created)
    var record = HostBackupStatus(host: host, interval: nil, since: time)
    record.lastSuccess = HostBackupStatus.Success(
      time: time, location: archive.name, sizeBytes: Int64(clamping: archive.sizeBytes),
      omittedVolumes: archive.omittedVolumes)
    let put = PutRequest(
      key: Bytes(HostBackupStatus.key(of: host) + "/manual"), value: Bytes(record.json.text()))
    do {
      _ = try await access.withStore(timeout: .seconds(2)) { try await $0.client.put(put) }
    } catch {
      printError(
        "Warning: the backup is complete, but it cannot be recorded in the store: \(error)")
    }
  }

  /// Adds the reason for each unreadable file of a flag to `omissions`.
  private func clusterFiles(_ omissions: inout [String]) throws -> [String: Bytes] {
    var files: [String: Bytes] = [:]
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
          files[name] = try Files.read(path)
        }
      } catch {
        if error != .notFound { throw CommandError("cannot back up \(path): \(error)") }
      }
    }
    files = files.filter { !$0.key.hasPrefix(bytes: FlagReferencedFile.entryPrefix) }
    for file in FlagReferencedFile.all(of: plan) {
      do throws(Errno) {
        files[file.entry] = try Files.read(file.path)
      } catch {
        omissions.append("the file of --\(file.flag): cannot read \(file.path): \(error)")
      }
    }
    if let missing = plan.filesRequiredInBackup.first(where: { files[$0] == nil }) {
      throw CommandError(
        "cannot back up the cluster: \(directory.path)/\(missing) is missing",
        advice: "copy the file from another control plane host or from an earlier backup")
    }
    return files
  }
}

extension HostStore {
  /// Passes on a snapshot of the store, and verifies its checksum.
  func readSnapshot(to write: (Bytes) throws -> Void) async throws {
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
}

extension ClusterPlan {
  /// The files without which a restored cluster would not have its CAs.
  var filesRequiredInBackup: [String] {
    guard membership == nil else { return ["pki/cluster.key", "pki/authorities.json"] }
    return domains.flatMap { ["pki/\($0.caName).crt", "pki/\($0.caName).key"] }
  }
}
