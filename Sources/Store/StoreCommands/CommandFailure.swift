import EtcdAPI

/// Why a command ends without success: what it prints on standard error, and its exit code.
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
  /// The exit status of the process. It is `code`, except after a program that a verb ran.
  public private(set) var exitStatus: Int32
  /// As etcdctl words it, without its `Error: `.
  public let message: String
  /// What the user can do about it.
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

  /// The lines for standard error.
  public var text: String {
    "Error: \(message)\n" + (hint.map { "\($0)\n" } ?? "")
  }
}

extension CommandFailure {
  init(_ error: StoreError) {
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
  /// What the user can do.
  fileprivate var hint: String? {
    switch self {
    case .timedOut(let cause?):
      "No member responded (\(cause)). For a TLS error, check --cacert, --cert and --key. "
        + "Otherwise try other --endpoints or 'keelson status'. 'keelson up' or 'keelson store up' "
        + "starts a stopped store."
    case .timedOut(nil):
      "The member took too long: it may have no leader. Try 'keelson store endpoint status'."
    case .outcomeUnknown:
      "The connection broke after the request was sent: read the key to see whether it was applied."
    case .compacted(let oldest) where oldest > 0: "The oldest revision still kept is \(oldest)."
    case .status(.permissionDenied):
      "The roles of the user or the client certificate do not allow this. Administration needs "
        + "the role root, and a certificate needs O=root; see 'keelson help roles' and "
        + "'keelson help users'."
    case .status(.userNameEmpty): "If authentication is enabled, add --user NAME."
    case .status(.rootUserMissing): "Create it with 'keelson store user add root'."
    case .status(.noSpace):
      "Delete what is not needed, run 'keelson store compact' with the revision that "
        + "'keelson store endpoint status -w json' shows. The alarm then clears by itself; on "
        + "etcd, run 'keelson store alarm disarm'."
    case .status(.notCapable):
      "A member runs an older Keelson, or has not yet said what it runs. Upgrade or start it."
    case .status(.invalidMemberURLs): "A peer URL looks like http://10.0.0.4:2380."
    case .status(.tooManyLearners): "Promote or remove a learner, or raise --max-learners."
    case .status(.badLeaderTransferee): "Only a member that has started and votes can lead."
    case .status(.unhealthy), .status(.notEnoughStartedMembers):
      "The members that answer would be no majority afterwards. Remove the absent ones first."
    case .status(.learnerNotReady): "Start it, and try again when it has caught up."
    case .status(.compacted), .compacted: "Read without --rev, or at a newer revision."
    case .status, .watchCanceled, .leaseExpired, .malformedResponse, .endpoint, .credentials,
      .cancelled:
      nil
    }
  }
}
