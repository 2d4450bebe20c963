public import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import StoreServerCore

/// `keelson store snapshot restore`: creates one member's data directory from a backup.
///
/// The files are built in a staging directory and moved into place when they are complete.
public struct BackupRestore {
  private let values: FlagValues
  private let directory: String

  public struct RestoreSummary: Sendable {
    public let directory: String
    public let keys: Int
    /// The backup's revision, and the revision at which the member starts.
    public let revisions: (backup: Int64, first: Int64)
    /// The directory to which `--in-place` moved the old data.
    public let oldDataDirectory: String?
  }

  /// The flags, named as in `etcdutl snapshot restore`.
  public static let flags: FlagSet = {
    var flags = FlagSet(command: "keelson store snapshot restore", operands: "FILE")
    flags.declare(
      "data-dir", .text,
      help: "data directory to restore into (default: the --name value followed by .etcd)")
    flags.declare(
      "wal-dir", .text,
      help: "directory for the write-ahead log (default: inside the data directory)")
    StoreConfiguration.declareInitialClusterFlags(&flags)
    StoreConfiguration.declareEncryptionFlags(&flags)
    flags.declare(
      "in-place", .boolean,
      help: "overwrite the data of the stopped member in --data-dir, keeping its name and member "
        + "list")
    flags.declare(
      "certificate-roles", .text,
      help: "JSON file of client certificate permissions to use instead of those in the "
        + "snapshot, or \"none\" to restore without certificate-based access control")
    flags.declare(
      "bump-revision", .integer, default: "\(StoreMember.skippedRevisions)",
      help: "number to add to the snapshot's revision, so that clients never see a revision "
        + "number reused; any value other than 0 also discards the key history")
    flags.declare(
      "mark-compacted", .boolean,
      help: "accepted for etcdutl compatibility; the key history is always compacted unless "
        + "--bump-revision is 0")
    flags.declare(
      "skip-hash-check", .boolean,
      help: "do not verify the snapshot's checksum; required to restore a copy of etcd's "
        + "database file (member/snap/db)")
    return flags
  }()

  public init(_ values: FlagValues) {
    self.values = values
    var directory = StoreConfiguration.dataDirectory(values)
    while directory.count > 1, directory.hasSuffix(bytes: "/") { directory.removeLast() }
    self.directory = directory
  }

  public func run(from backup: BackupFile) throws(RestoreError) -> RestoreSummary {
    let skipped = values.integer("bump-revision")
    guard (0...1 << 50).contains(skipped) else {
      throw .flags(
        skipped < 0
          ? .negative(flag: "bump-revision") : .tooLarge(flag: "bump-revision", max: 1 << 50))
    }
    let isInPlace = values.boolean("in-place")
    let lock =
      isInPlace ? try wrappingStartError { () throws(StartError) in try lockDirectory() } : nil
    defer { extendLifetime(lock) }
    let planned = isInPlace ? try storedClusterIdentity() : try clusterIdentityFromFlags()
    let reader = try backup.makeBoltReader()
    if !values.boolean("skip-hash-check") { try backup.verifyChecksum() }
    guard reader.hasCertificateRoles || values.isGiven("certificate-roles") else {
      throw .rolesUnknown(backup.path)
    }
    var state = try backup.restoredKeySpace(of: reader)
    if values.isGiven("certificate-roles") { state.setCertificateRoles(try readCertificateRoles()) }
    let (keys, revision) = (state.keyCount, state.revision)
    let clusterIdentity = Self.restoredClusterIdentity(
      planned, hash: try backup.statusHash(of: reader), skipped)
    // Reject a second restore of the same backup, because it would reuse the revisions of the first
    // under the same cluster ID.
    if isInPlace, clusterIdentity.identity == planned.identity {
      throw .restoredBefore(directory, skipped: skipped)
    }
    let encryption = try wrappingStartError { () throws(StartError) in
      try KeyFile.read(values.text("encryption-key-file"))
    }
    if isInPlace { try checkExistingData(encryption, revision: revision, skipped: skipped) }
    let wal = WALDirectory(dataDirectory: directory, path: values.text("wal-dir"))
    try wrappingStartError { () throws(StartError) in try wal.requireAvailable() }
    let oldDataDirectory = try replaceDirectory(
      by: state, clusterIdentity, encryption, skipping: skipped)
    _ = try wrappingStartError { () throws(StartError) in
      try wal.linkToDataDirectory(Logger("store", minimum: .warn))
    }
    return RestoreSummary(
      directory: directory, keys: keys, revisions: (revision, revision + skipped),
      oldDataDirectory: oldDataDirectory)
  }

  // MARK: - Member identity

  private func lockDirectory() throws(StartError) -> LockedDirectory {
    guard Files.exists(directory) else { throw .dataDirectory(directory, .notFound) }
    return try LockedDirectory(directory)
  }

  private func storedClusterIdentity() throws(RestoreError) -> ClusterIdentity {
    let stored = try wrappingStartError { () throws(StartError) in
      try ClusterIdentity.read(in: directory)
    }
    guard let stored, stored.memberList[stored.identity.member] != nil else {
      throw .noMember(directory)
    }
    return stored
  }

  private func clusterIdentityFromFlags() throws(RestoreError) -> ClusterIdentity {
    let names = try wrappingErrno { () throws(Errno) in
      Files.exists(directory) ? try Files.list(directory) : []
    }
    guard names.allSatisfy({ $0 == OldDataArchive.lostAndFound }) else {
      throw .directoryNotEmpty(directory)
    }
    do throws(ConfigurationError) {
      let (cluster, local) = try StoreConfiguration.initialCluster(values)
      return ClusterIdentity(
        identity: MemberIdentity(cluster: cluster.id, member: local.id),
        memberList: cluster.memberList)
    } catch {
      throw .flags(error)
    }
  }

  /// Derives the cluster ID only from the backup, the revision bump and the members. Members that
  /// are restored identically therefore agree on it, and reject all others.
  private static func restoredClusterIdentity(
    _ planned: ClusterIdentity, hash: UInt32, _ skipped: Int64
  ) -> ClusterIdentity {
    let inputs = [UInt64(hash), UInt64(skipped)] + planned.memberList.members.map(\.id)
    let cluster = inputs.reduce(UInt64(0)) { mixed, input in
      var mixer = PRNG(seed: mixed ^ input)
      return mixer.next()
    }
    return ClusterIdentity(
      identity: MemberIdentity(cluster: cluster | 1, member: planned.identity.member),
      memberList: MemberList(version: 1, members: planned.memberList.members))
  }

  private func readCertificateRoles() throws(RestoreError) -> CertificateRoles? {
    let path = values.text("certificate-roles")
    if path == "none" { return nil }
    return try wrappingStartError { () throws(StartError) in
      try StoreProcess.readCertificateRoles(path).roles
    }
  }

  // MARK: - The directory

  private static let stagingName = "restoring"

  /// Rejects a restore that would store encrypted data as plaintext, or reuse revisions. An
  /// unreadable directory is accepted, because the damage may be the reason for the restore.
  private func checkExistingData(
    _ encryption: EncryptionAtRest, revision: Int64, skipped: Int64
  ) throws(RestoreError) {
    guard let stored = try? Files.read("\(directory)/\(CheckpointSummary.file.text)") else {
      return
    }
    let existing = CheckpointSummary(stored, encryption: encryption)
    if existing.isEncrypted, !values.isGiven("encryption-key-file") {
      throw .keyFileNeeded(directory)
    }
    // The checkpoint may lag behind the log, so it must be within half of the revision bump.
    guard skipped > 0, let reached = existing.revision, reached > revision + skipped / 2 else {
      return
    }
    let step = StoreMember.skippedRevisions
    throw .revisionsInUse(
      directory, reached: reached, suggestedBump: (2 * ((reached - revision) / step) + 3) * step)
  }

  private func replaceDirectory(
    by state: consuming KeySpace, _ clusterIdentity: ClusterIdentity,
    _ encryption: EncryptionAtRest, skipping skipped: Int64
  ) throws(RestoreError) -> String? {
    var memberConfiguration = clusterIdentity.memberConfiguration
    memberConfiguration.encryption = encryption
    let staging = "\(directory)/\(Self.stagingName)"
    let loop = try wrappingErrno { () throws(Errno) in try EventLoop() }
    let disk = try wrappingErrno { () throws(Errno) in
      try Files.removeTree(staging)
      try Files.makeDirectories(staging)
      try clusterIdentity.write(in: staging)
      return try DiskThread(root: staging, loop: loop) { _, _ in }
    }
    defer { disk.close() }
    do throws(MemberError) {
      try StoreMember.restore(
        state, as: memberConfiguration, among: clusterIdentity.memberList,
        skippingRevisions: skipped, disk: disk, salt: Machine.randomUInt64())
    } catch {
      throw .start(description: StartError.member(error, directory: staging).description)
    }
    return try wrappingErrno { () throws(Errno) in
      let oldDataDirectory = try OldDataArchive.archiveFiles(
        in: directory, before: "restore", keeping: Self.stagingName)
      try OldDataArchive.moveFiles(Files.list(staging), from: staging, to: directory)
      try Files.removeDirectory(staging)
      return oldDataDirectory
    }
  }

  private func wrappingErrno<Value>(_ body: () throws(Errno) -> Value) throws(RestoreError) -> Value
  {
    do { return try body() } catch { throw .system(directory, error) }
  }

  private func wrappingStartError<Value>(_ body: () throws(StartError) -> Value)
    throws(RestoreError) -> Value
  {
    do { return try body() } catch { throw .start(description: error.description) }
  }
}

extension ClusterIdentity {
  /// The minimal configuration that is needed to create a data directory.
  var memberConfiguration: MemberConfiguration {
    let localMember = MemberConfiguration.InitialMember(id: identity.member, name: "", peerURLs: [])
    var configuration = MemberConfiguration(
      id: identity.member, clusterID: identity.cluster, initialMembers: [localMember])
    configuration.memberList = memberList
    return configuration
  }
}
