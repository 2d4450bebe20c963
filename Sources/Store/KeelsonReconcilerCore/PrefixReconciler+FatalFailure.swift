public import Base
public import EtcdAPI

extension PrefixReconciler {
  /// An error that no retry can fix.
  public enum FatalFailure: Equatable, Sendable, CustomStringConvertible {
    public enum Access: Sendable { case read, write }

    case permissionDenied(Access, prefix: Bytes)
    /// The output prefix already belongs to another input prefix or mode, as recorded in `key`,
    /// and has this number of status keys.
    case boundToOtherPrefix(desired: Bytes, key: Bytes, statusKeys: Int64)
    /// The reconciler with this state prefix has an output prefix that overlaps this one.
    case overlapsOther(state: Bytes)
    /// The store requires a user, or has rejected the password.
    case notAuthenticated(EtcdStatus)
    /// With `runsOnce`: these keys failed or were skipped.
    case notReconciled(keys: [Bytes])
    /// With `runsOnce`: the run was interrupted, or could not start, for this reason.
    case incomplete(String)
    /// Most of the reconciled keys are no longer desired.
    case massDeletion(keys: Int, of: Int)
    /// No replica runs until `key` is deleted.
    case suspended(reason: String, key: Bytes)

    public var description: String {
      switch self {
      case .permissionDenied(let action, let prefix):
        return "permission denied to \(action) \(GoStringFormatting.quoted(prefix)): "
          + "'keelson help own-reconcilers' lists the permissions that a reconciler needs"
      case .notAuthenticated(let status): return "\(status.text): check --user and --password"
      case .overlapsOther(let state):
        return "the --actual prefix overlaps that of another reconciler, so one would delete the "
          + "other's keys: choose a different prefix, or stop that reconciler and delete its "
          + "state under the prefix \(state.text)"
      case .boundToOtherPrefix(let binding, let key, let count):
        let parts = binding.array.split(separator: 0).map { Bytes(Array($0)) }
        let flags =
          parts.prefix(1).map { GoStringFormatting.quoted($0) } + parts.dropFirst().map(\.text)
        return
          "this --actual prefix is already used with --desired \(flags.joined(separator: " ")): "
          + "check your flags. With another prefix, the program runs 'delete' for each reconciled "
          + "key (now \(count)) that the prefix lacks. To change the prefix or the mode anyway, "
          + "stop all replicas of the reconciler and delete the key \(key.text)"
      case .notReconciled(let keys):
        let names = keys.prefix(20).map { GoStringFormatting.quoted($0.prefix(200)) }
        let rest = keys.count > names.count ? ["and \(keys.count - names.count) more"] : []
        return "not reconciled: \((names + rest).joined(separator: ", "))"
      case .incomplete(let reason): return "the reconciler did not run all keys: \(reason)"
      case .massDeletion(let count, let total):
        return "refusing to delete \(count) of \(total) keys: restore them under --desired, or "
          + "start the reconciler with --allow-mass-deletion"
      case .suspended(let reason, let key):
        return "suspended, because \(reason): check or restore the keys under --desired, then "
          + "delete the key \(key.text) and start the reconciler again"
      }
    }
  }
}
