import Base
import ClusterCore
import CommandKit
import JSON
import Linux

extension RestoreConflict {
  init(in directory: ClusterDirectory) throws {
    self.init(try Files.readJSON(directory.restoreConflictFile))
  }
}

extension ClusterDirectory {
  fileprivate var restoreConflictFile: String { run + "/restore-conflict.json" }

  func updateRestoreConflict(_ change: (inout RestoreConflict) -> Void) throws {
    try withFilesLocked {
      var conflict = try RestoreConflict(in: self)
      change(&conflict)
      try Files.update(restoreConflictFile, to: Bytes(conflict.json.text() + "\n"))
    }
  }

  /// Implements `keelson up --ignore-restore`.
  func ignoreRestoreConflict() throws {
    let host = try ClusterPlan.readExisting(in: self).requireMembership().host
    guard host.roles.isServer else {
      throw InvalidFlagError("--ignore-restore applies only to store and control plane hosts")
    }
    try updateRestoreConflict { $0.ignoreRestore(now: Machine.wallTime()) }
    // Stored format: a host that a restore has stopped may be recorded as removed.
    var history = try HostMembershipHistory(in: self)
    guard history.removed.contains(host.uid) else { return }
    history.forgetRemoval(of: host.uid)
    try history.save(in: self)
  }
}
