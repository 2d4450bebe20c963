public import Base
public import JSON
import Objects

/// Returns the contents of a file, or nil if it does not exist.
public typealias FileReader = (String) throws -> Bytes?

/// The configuration that a host has saved. It is enough to run the host while the store is down.
public struct HostFiles: Sendable {
  public private(set) var plan: ClusterPlan?
  public private(set) var environment: HostEnvironment
  public private(set) var history = HostMembershipHistory()
  public private(set) var conflict = RestoreConflict()
  public private(set) var preRestoreServers = PreRestoreServers()
  public private(set) var journal: RestoreJournal?
  /// Whether a restore was interrupted. Its journal may be unreadable.
  public private(set) var isRestoring = false
  /// The key that control plane hosts share.
  public private(set) var clusterKey: String?
  /// The secret by which the cluster recognizes a repeated join.
  private(set) var joinSecret: String?
  /// Whether a member of this host has data.
  public private(set) var hasMemberData = false
  /// Whether a member of a single-host cluster had data at an earlier start.
  private(set) var hadMemberData = false
  /// Whether this version was the last one to run on the host.
  private(set) var hasRunThisVersion = false

  public var directory: ClusterDirectory { environment.directory }

  public init(environment: HostEnvironment) {
    self.environment = environment
  }

  /// `hasData` returns whether a member's data directory has data.
  public init(
    in directory: ClusterDirectory, system: HostSystem, read: FileReader, hasData: (String) -> Bool
  ) throws {
    plan = try ClusterPlan.read(in: directory, with: read)
    environment = try HostEnvironment(of: plan, in: directory, system: system, read: read)
    let journalFile = try read(directory.restoreJournalFile)
    (journal, isRestoring) = (RestoreJournal(journalFile?.json), journalFile != nil)
    joinSecret = try read(directory.joinSecret)?.text
    hadMemberData = try read(directory.storeMarker) != nil
    hasRunThisVersion = try read(directory.versionFile)?.text == system.version + "\n"
    hasMemberData = plan?.members.contains { hasData(directory.dataPath(of: $0.name)) } == true
    guard plan == nil || plan?.membership != nil else { return }
    clusterKey = try read(directory.clusterKey)?.text
    history = HostMembershipHistory(try read(directory.hostHistoryFile)?.json)
    conflict = RestoreConflict(try read(directory.restoreConflictFile)?.json)
    preRestoreServers = PreRestoreServers(try read(directory.preRestoreServersFile)?.json)
  }

  public func requirePlan() throws -> ClusterPlan { try plan.required(in: directory) }

  public func requireClusterKey() throws -> String {
    guard let clusterKey else {
      throw CommandError(
        "\(directory.clusterKey) is missing",
        advice: "copy pki/cluster.key from another control plane host")
    }
    return clusterKey
  }
}

extension Bytes {
  /// Nil if the bytes are not JSON.
  public var json: JSONValue? { try? JSONValue(parsing: self) }
}

// MARK: - Saving

extension HostStep {
  public static func write(_ json: JSONValue, to path: String) -> HostStep {
    .file(.write(path, Bytes(json.text(.indented) + "\n")))
  }

  public static func save(_ plan: ClusterPlan) -> HostStep {
    .decide { [.file(.write($0.directory.clusterFile, plan.encoded)), .file(.readAll)] }
  }

  /// Only the host agent and the commands that stop it write the history, so this takes no lock.
  public static func save(_ history: HostMembershipHistory) -> HostStep {
    .decide { [.write(history.json, to: $0.directory.hostHistoryFile), .file(.readAll)] }
  }

  public static func save(servers: HostList) -> HostStep {
    .decide {
      [.withFilesLocked(.write(servers.json, to: $0.directory.serversFile)), .file(.readAll)]
    }
  }

  static func updateConflict(
    _ change: @escaping @Sendable (inout RestoreConflict, WallTime) -> Void
  ) -> HostStep {
    let update = HostStep.file(.readAll).then { host in
      var conflict = host.files.conflict
      change(&conflict, host.now)
      return .when(
        conflict != host.files.conflict,
        [.write(conflict.json, to: host.directory.restoreConflictFile), .file(.readAll)])
    }
    return .withFilesLocked(update)
  }

  /// Records whether this host has had a cluster, so that the service does not create a new one.
  public static func setClusterCreatedMarker(_ isUsed: Bool) -> HostStep {
    // A user other than root may be unable to write to the parent directory.
    HostStep.decide { host in
      let (marker, path) = (host.directory.clusterCreatedMarker, host.directory.path)
      let text = "This file keeps the keelson service from creating a new cluster in \(path).\n"
      return .file(isUsed ? .write(marker, Bytes(text)) : .remove([marker]))
    }.ignoringErrors
  }
}

// MARK: - Locks

extension HostStep {
  public static func withFilesLocked(_ step: HostStep) -> HostStep {
    [.file(.lock(.files)), step.finally(.file(.unlock(.files)))]
  }

  /// Takes the lock of `keelson up` without waiting, and reads the host's files. It fails after an
  /// interrupted restore, because the store may then be empty or incomplete.
  public static func lockCommands(isRestoring: Bool = false) -> HostStep {
    HostStep.file(.lock(.command)).then { host in
      guard host.locks.contains(.command) else {
        throw CommandError(
          "another keelson command is starting or changing the cluster in \(host.directory.path)",
          advice: "wait for it to finish")
      }
      return .when(
        !isRestoring,
        HostStep.file(.readAll).check {
          if $0.files.isRestoring {
            throw LifecycleError.restoreUnfinished(directory: $0.directory.path)
          }
        })
    }
  }

  static func awaitLock(_ lock: HostLock, within timeout: Duration, orElse expiry: HostStep = [])
    -> HostStep
  {
    file(.lock(lock)).repeating(within: timeout, orElse: expiry) { $0.locks.contains(lock) }
  }

  /// Waits for the current replacement of a process, so that it is not seen as stopped, and delays
  /// the next one until the task ends.
  public static func awaitReplacement(within timeout: Duration) -> HostStep {
    awaitLock(.observation, within: timeout)
  }

  public static func withReplacementLock(_ step: HostStep) -> HostStep {
    let timeout = CommandError(
      "another operation, such as an upgrade, is restarting the components on this host; "
        + "timed out after waiting 5 minutes for it to finish",
      advice: "run the command again later")
    let lock = awaitLock(.replacement, within: .seconds(300), orElse: .fail(timeout))
    return [lock, step.finally(.file(.unlock(.replacement)))]
  }
}

extension String {
  /// The SHA-256 digest in hexadecimal digits.
  var sha256Digits: String { Hex.encode(SHA256.hash(self)) }
}
