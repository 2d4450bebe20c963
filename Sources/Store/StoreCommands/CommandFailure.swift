public import EtcdAPI

/// The failure of a command: its message for standard error, and its exit code.
public struct CommandFailure: Error, Hashable, Sendable {
  /// etcdctl's exit codes.
  public enum Code: Int32, Sendable {
    case error = 1
    case badConnection = 2
    case invalidInput = 3
    case badFeature = 4
    case interrupted = 5
    case io = 6
    case badArguments = 128
  }

  public let code: Code
  /// The exit status of the process. It is `code`, unless it comes from a program that the command
  /// ran.
  public private(set) var exitStatus: Int32
  /// The message in etcdctl's wording, without the `Error: ` prefix.
  public let message: String
  public let hint: String?

  public init(_ code: Code, _ message: String, hint: String? = nil) {
    self.code = code
    exitStatus = code.rawValue
    self.message = message
    self.hint = hint
  }

  init(exitStatus: Int32, _ message: String) {
    self.init(.error, message)
    self.exitStatus = exitStatus
  }

  public var text: String {
    "Error: \(message)\n" + (hint.map { "\($0)\n" } ?? "")
  }
}

extension CommandFailure {
  public init(_ error: StoreError) {
    switch error {
    case .credentials, .endpoint:
      self.init(.badArguments, error.description)
    case .status, .timedOut, .outcomeUnknown, .compacted, .watchCanceled, .leaseExpired,
      .malformedResponse, .cancelled:
      self.init(.error, error.description, hint: error.hint)
    }
  }
}

extension StoreError {
  fileprivate var hint: String? {
    switch self {
    case .timedOut(let cause?):
      "No store member responded (\(cause)). If the store is not running, start it with "
        + "'keelson up' (a full cluster) or 'keelson store up' (the store only). Otherwise check "
        + "--endpoints and 'keelson status'. For a TLS error, check --cacert, --cert and --key."
    case .timedOut(nil):
      "The request timed out; the store may have no leader. Check 'keelson store endpoint "
        + "status'."
    case .outcomeUnknown:
      "The connection was lost after the request was sent. Read the key to check whether the "
        + "request was applied."
    case .compacted(let oldest) where oldest > 0: "The oldest available revision is \(oldest)."
    case .status(.permissionDenied):
      "The roles of the user or the client certificate do not allow this request. "
        + "Administrative requests require a user with the role root, or a certificate with "
        + "O=root; see 'keelson help roles' and 'keelson help users'."
    case .status(.userNameEmpty): "If authentication is enabled, add --user NAME."
    case .status(.rootUserMissing): "Create it with 'keelson store user add root'."
    case .status(.invalidDowngradeVersion):
      "Keelson cannot convert its data to an older format; restore a backup instead, see "
        + "'keelson help upgrades'."
    case .status(.noSpace):
      "Delete unneeded keys, then run 'keelson store compact' with the revision shown by "
        + "'keelson store endpoint status -w json'. Keelson then clears the alarm automatically; "
        + "on etcd, run 'keelson store alarm disarm'."
    case .status(.notCapable):
      "A member runs an older Keelson version, or has not reported its version yet. Upgrade or "
        + "start that member."
    case .status(.invalidMemberURLs): "A peer URL looks like http://10.0.0.4:2380."
    case .status(.tooManyLearners):
      "Promote or remove a learner (non-voting member), or raise --max-learners."
    case .status(.badLeaderTransferee):
      "Leadership can be transferred only to a voting member that has started."
    case .status(.unhealthy), .status(.notEnoughStartedMembers):
      "The running members would not form a quorum after this change. Remove the unreachable "
        + "members first."
    case .status(.learnerNotReady):
      "Start the learner, and try again when it has caught up with the leader."
    case .status(.compacted), .compacted: "Omit --rev, or specify a newer revision."
    case .status, .watchCanceled, .leaseExpired, .malformedResponse, .endpoint, .credentials,
      .cancelled:
      nil
    }
  }
}
