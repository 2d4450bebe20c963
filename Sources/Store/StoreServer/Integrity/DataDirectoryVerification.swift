public import Base
import KVStore
import Linux
import StoreServerCore
import WAL

/// The result of `keelson store verify`, which checks a stopped member's files and changes nothing.
public struct DataDirectoryVerification: Sendable {
  /// One message for each damaged file, with what to do about it.
  public private(set) var damage: [String] = []
  /// The reasons why some or all files could not be checked.
  public private(set) var errors: [String] = []
  /// A description of the directory's contents. Empty if there is damage or an error.
  public private(set) var summary: [String] = []

  public static let flags: FlagSet = {
    var flags = FlagSet(
      command: "keelson store verify", operands: "[DATA_DIR]", environmentPrefixes: ["ETCD_"])
    flags.declare("data-dir", .text, help: "data directory of a stopped member")
    flags.declare(
      "wal-dir", .text, help: "write-ahead log directory, if the member was started with --wal-dir")
    StoreConfiguration.declareEncryptionFlags(&flags)
    return flags
  }()

  /// Verifies the data directory at `path`. Blocks until it is done.
  public init(_ path: String, _ values: FlagValues) {
    do throws(StartError) {
      guard !Files.exists(path + "/member/snap") else { throw .etcdDataDirectory(path) }
      guard ["member", "peers", "checkpoint"].contains(where: { Files.exists("\(path)/\($0)") })
      else {
        errors.append("\(path) is not a member's data directory, or this user cannot read it.")
        return
      }
      let lock = try Self.lockDirectory(path)
      defer { extendLifetime(lock) }
      let encryption = try KeyFile.read(values.text("encryption-key-file"))
      // Lock the WAL directory too, because a copy of a data directory links to the log of the
      // original, whose member may be running.
      let walParent = try Self.walParentDirectory(of: path, values)
      let walLock = try Self.lockDirectory(walParent)
      defer { extendLifetime(walLock) }
      try checkDataDirectory(path, on: ReadOnlyDisk(path, walParent: walParent), encryption)
    } catch .inUse(let directory) {
      errors.append("\(directory) is in use by a running member. Stop the member first.")
    } catch {
      errors.append(error.description)
    }
  }

  private static func lockDirectory(_ path: String) throws(StartError) -> FileDescriptor {
    do throws(Errno) {
      let descriptor = try Files.open(path, [.read, .directory])
      if try descriptor.tryLock(exclusive: false) { return descriptor }
    } catch {
      throw .system(path, error)
    }
    throw .inUse(path)
  }

  /// Returns the directory that contains the member's `wal/`.
  private static func walParentDirectory(of path: String, _ values: FlagValues) throws(StartError)
    -> String
  {
    let isLocal = (try? Files.status(path + "/wal", followLinks: false).kind) == .directory
    guard let id = try WALDirectory.readID(in: path), !isLocal else { return path }
    let linked = (try? Files.linkTarget(path + "/wal")).map(Files.directory(of:))
    guard let parent = values.text("wal-dir").isEmpty ? linked : values.text("wal-dir") else {
      throw .wal("", .flagMissing(data: path, log: nil))
    }
    let found = try WALDirectory.readID(in: parent)
    guard found == id else { throw .wal(parent, found == nil ? .logMissing(data: path) : .foreign) }
    return parent
  }

  private mutating func checkDataDirectory(
    _ path: String, on disk: ReadOnlyDisk, _ encryption: EncryptionAtRest
  ) throws(StartError) {
    let clusterIdentity = try checkIdentity(path, on: disk)
    var memberConfiguration = clusterIdentity.memberConfiguration
    memberConfiguration.encryption = encryption
    let mark = (try? Files.read(path + "/applied")).flatMap(AppliedEntryMark.latest(in:))
    let check = DirectoryCheckResult(memberConfiguration, on: disk, mark: mark) {
      StoreProcess.mapFile(of: $0, in: path)
    }
    // Stored format: a directory of format 1 may have no member list.
    let isAlone = clusterIdentity.memberList.members.count == 1
    for error in check.errors {
      let root = if case .log = error { disk.rootDirectory(of: "wal") } else { path }
      recordError(error, in: root, isAlone: isAlone)
    }
    if Files.exists("\(path)/\(MemberRebuild.marker)") {
      damage.append(
        "\(path) is marked as damaged or outdated. The member will be rebuilt at its next "
          + "start.")
    }
    guard let state = check.state, damage.isEmpty, errors.isEmpty else { return }
    let identity = clusterIdentity.identity
    summary = [
      "\(path) is intact: member \(identity.member) of cluster "
        + "\(String(identity.cluster, radix: 16)), revision \(state.revision), \(state.keys) keys, "
        + "\(check.segmentCount) checkpoint segments, \(check.entryCount) log entries."
    ]
    if check.hasTornWrite {
      summary.append(
        "The write-ahead log ends with an incomplete write, which is discarded at the next start.")
    }
  }

  /// Checks the files `member` and `peers`, and returns the cluster identity that they contain.
  private mutating func checkIdentity(
    _ path: String, on disk: ReadOnlyDisk
  ) throws(StartError) -> ClusterIdentity {
    let stored = Result { () throws(MemberError) in try MemberIdentity.read(from: disk) }
    var fromPeersFile: ClusterIdentity?
    do throws(StartError) { fromPeersFile = try ClusterIdentity.read(in: path) } catch {
      guard case .peersDamaged = error else { throw error }
    }
    let identity = try? stored.get()
    let rewrite = "Start the member to rewrite the file."
    switch stored {
    case .success(nil):
      damage.append(StartError.errorMessage(of: .identityLost(remains: "checkpoint"), path))
    case .failure(.corrupt) where fromPeersFile != nil:
      damage.append("\(path)/member is damaged. \(rewrite)")
    case .failure(let error): recordError(error, in: path, isAlone: false)
    case .success: break
    }
    // Stored format: a directory may lack both `peers` and `log-end`. So `peers` is required only
    // if one of these files exists.
    let expectsPeers = Files.exists(path + "/peers") || Files.exists(path + "/log-end")
    if expectsPeers, fromPeersFile == nil || identity.map({ $0 != fromPeersFile?.identity }) == true
    {
      damage.append("\(path)/peers is damaged or missing." + (identity == nil ? "" : " \(rewrite)"))
    }
    let unknown = MemberIdentity(cluster: 0, member: NodeID(1))
    return fromPeersFile ?? ClusterIdentity(identity: identity ?? unknown, memberList: MemberList())
  }

  private mutating func recordError(_ error: MemberError, in root: String, isAlone: Bool) {
    let text = StartError.errorMessage(of: error, root)
    switch error {
    case .keyMissing, .disk, .log(.disk): return errors.append(text)
    default: break
    }
    let advice =
      switch error.damagedPart {
      case nil: ""
      case _? where isAlone: StartError.adviceWithoutPeers(for: error)
      case .checkpoint?: " Start the member to copy the file from another member."
      case .log?:
        " Start the member to rebuild it under a new ID; the other members must have a quorum."
      }
    damage.append(text + advice)
  }
}
