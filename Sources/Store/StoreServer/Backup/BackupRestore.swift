public import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import StoreServerCore

/// `keelson store snapshot restore`: makes one member's data directory out of a backup.
///
/// The directory is built beside its place and renamed when it is whole.
public struct BackupRestore {
  private let values: FlagValues
  private let folder: String

  /// What was made.
  public struct Outcome: Sendable {
    public let folder: String
    public let keys: Int
    /// The backup's revision, and the one at which the member begins.
    public let revisions: (backup: Int64, first: Int64)
    /// Where `--in-place` has put the directory that was there.
    public let former: String?
  }

  /// The names are those of `etcdutl snapshot restore`.
  public static let flags: FlagSet = {
    var flags = FlagSet(command: "keelson store snapshot restore", operands: "FILE")
    flags.declare(
      "data-dir", .text,
      help: "data directory to restore into (default: the --name value followed by .etcd)")
    flags.declare(
      "wal-dir", .text,
      help: "directory for the write-ahead log (default: inside the data directory)")
    StoreConfiguration.declareFounding(&flags)
    StoreConfiguration.declareEncryption(&flags)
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
    var folder = StoreConfiguration.dataDirectory(values)
    while folder.count > 1, folder.hasSuffix(bytes: "/") { folder.removeLast() }
    self.folder = folder
  }

  public func run(from backup: BackupFile) throws(RestoreError) -> Outcome {
    let skipped = values.integer("bump-revision")
    guard (0...1 << 50).contains(skipped) else {
      throw .flags(
        skipped < 0
          ? .negative(flag: "bump-revision") : .tooLarge(flag: "bump-revision", max: 1 << 50))
    }
    let isInPlace = values.boolean("in-place")
    let lock = isInPlace ? try starting { () throws(StartError) in try lockFolder() } : nil
    defer { extendLifetime(lock) }
    let planned = isInPlace ? try keptAffiliation() : try flaggedAffiliation()
    let reader = try backup.reader()
    if !values.boolean("skip-hash-check") { try backup.verifyChecksum() }
    guard reader.hasCertificateRoles || values.isGiven("certificate-roles") else {
      throw .rolesUnknown(backup.path)
    }
    var state = try backup.state(of: reader)
    if values.isGiven("certificate-roles") { state.setCertificateRoles(try roles()) }
    let (keys, revision) = (state.keyCount, state.revision)
    let affiliation = Self.affiliation(planned, hash: try backup.statusHash(of: reader), skipped)
    // A second restore would hand out the revisions of the first again, under the same id.
    if isInPlace, affiliation.identity == planned.identity {
      throw .restoredBefore(folder, skipped: skipped)
    }
    let encryption = try starting { () throws(StartError) in
      try KeyFile.read(values.text("encryption-key-file"))
    }
    if isInPlace { try checkPresentData(encryption, revision: revision, skipped: skipped) }
    let wal = WALDirectory(dataDirectory: folder, path: values.text("wal-dir"))
    try starting { () throws(StartError) in try wal.requireAvailable() }
    let former = try replaceFolder(by: state, affiliation, encryption, skipping: skipped)
    _ = try starting { () throws(StartError) in try wal.attach(Logger("store", minimum: .warn)) }
    return Outcome(
      folder: folder, keys: keys, revisions: (revision, revision + skipped), former: former)
  }

  // MARK: - Whose directory it is to be

  private func lockFolder() throws(StartError) -> LockedDirectory {
    guard Files.exists(folder) else { throw .dataDirectory(folder, .notFound) }
    return try LockedDirectory(folder)
  }

  private func keptAffiliation() throws(RestoreError) -> Affiliation {
    let kept = try starting { () throws(StartError) in try Affiliation.read(in: folder) }
    guard let kept, kept.roster[kept.identity.member] != nil else { throw .noMember(folder) }
    return kept
  }

  private func flaggedAffiliation() throws(RestoreError) -> Affiliation {
    let names = try system { () throws(Errno) in Files.exists(folder) ? try Files.list(folder) : []
    }
    guard names.allSatisfy({ $0 == FormerData.lostAndFound }) else {
      throw .directoryNotEmpty(folder)
    }
    do throws(ConfigurationError) {
      let (cluster, local) = try StoreConfiguration.founding(values)
      return Affiliation(
        identity: MemberIdentity(cluster: cluster.id, member: local.id), roster: cluster.roster)
    } catch {
      throw .flags(error)
    }
  }

  /// The cluster's id follows from the backup, the skipped revisions and the members, and from
  /// nothing else. So all that are restored alike agree, and refuse those that are not.
  private static func affiliation(
    _ planned: Affiliation, hash: UInt32, _ skipped: Int64
  ) -> Affiliation {
    let words = [UInt64(hash), UInt64(skipped)] + planned.roster.members.map(\.id)
    let cluster = words.reduce(UInt64(0)) { mixed, word in
      var mixer = PRNG(seed: mixed ^ word)
      return mixer.next()
    }
    return Affiliation(
      identity: MemberIdentity(cluster: cluster | 1, member: planned.identity.member),
      roster: MemberList(version: 1, members: planned.roster.members))
  }

  private func roles() throws(RestoreError) -> CertificateRoles? {
    let path = values.text("certificate-roles")
    if path == "none" { return nil }
    return try starting { () throws(StartError) in try StoreProcess.readRoles(path).roles }
  }

  // MARK: - The directory

  private static let draftName = "restoring"

  /// Refuses to write in the clear what was encrypted, or to come to revisions that were handed
  /// out. A directory that cannot be read tells neither, and may be why one restores.
  private func checkPresentData(
    _ encryption: Encryption, revision: Int64, skipped: Int64
  ) throws(RestoreError) {
    guard let stored = try? Files.read("\(folder)/\(CheckpointSummary.file.text)") else { return }
    let present = CheckpointSummary(stored, encryption: encryption)
    if present.isEncrypted, !values.isGiven("encryption-key-file") { throw .keyFileNeeded(folder) }
    // Half of the bump is left for the revisions that came after the checkpoint.
    guard skipped > 0, let reached = present.revision, reached > revision + skipped / 2 else {
      return
    }
    let step = StoreMember.skippedRevisions
    throw .revisionsInUse(
      folder, reached: reached, enough: (2 * ((reached - revision) / step) + 3) * step)
  }

  private func replaceFolder(
    by state: consuming KeySpace, _ affiliation: Affiliation, _ encryption: Encryption,
    skipping skipped: Int64
  ) throws(RestoreError) -> String? {
    var setup = affiliation.memberConfiguration
    setup.encryption = encryption
    let draft = "\(folder)/\(Self.draftName)"
    let loop = try system { () throws(Errno) in try EventLoop() }
    let disk = try system { () throws(Errno) in
      try Files.removeTree(draft)
      try Files.makeFolders(draft)
      try affiliation.write(in: draft)
      return try DiskThread(root: draft, loop: loop) { _, _ in }
    }
    defer { disk.close() }
    do throws(MemberError) {
      try StoreMember.restore(
        state, as: setup, among: affiliation.roster,
        skippingRevisions: skipped, disk: disk, salt: Machine.randomWord())
    } catch {
      throw .start(description: StartError.member(error, directory: draft).description)
    }
    return try system { () throws(Errno) in
      let former = try FormerData.putAside(in: folder, before: "restore", keeping: Self.draftName)
      try FormerData.move(Files.list(draft), from: draft, to: folder)
      try Files.removeFolder(draft)
      return former
    }
  }

  private func system<Value>(_ body: () throws(Errno) -> Value) throws(RestoreError) -> Value {
    do {
      return try body()
    } catch {
      throw .system(folder, error)
    }
  }

  private func starting<Value>(_ body: () throws(StartError) -> Value) throws(RestoreError) -> Value
  {
    do {
      return try body()
    } catch {
      throw .start(description: error.description)
    }
  }
}

extension Affiliation {
  /// The least that making a directory needs.
  var memberConfiguration: MemberConfiguration {
    let own = MemberConfiguration.InitialMember(id: identity.member, name: "", peerURLs: [])
    var configuration = MemberConfiguration(
      id: identity.member, clusterID: identity.cluster, initialMembers: [own])
    configuration.roster = roster
    return configuration
  }
}
